package azure

import (
	"context"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/lanternist/lanternist/internal/blob"
	"github.com/lanternist/lanternist/internal/blob/rest"
	"github.com/lanternist/lanternist/internal/cloudauth"
)

func init() { blob.Register("azblob", open, validate) }

func validate(u *url.URL) error {
	_, err := options{}.parse(u)
	return err
}

// open returns the store of a URL's container. It sends no request yet.
func open(_ context.Context, u *url.URL) (blob.Store, error) {
	o, err := environment(os.Getenv).with(u)
	if err != nil {
		return nil, err
	}
	service := o.service()
	if o.connection != "" {
		if service, o, err = o.connect(); err != nil {
			return nil, err
		}
	}
	s := &store{container: service.JoinPath(u.Host, "/")}
	s.client = rest.Client{HTTP: rest.NewHTTP(), Decode: decode}
	switch {
	case o.key != "":
		key, err := base64.StdEncoding.DecodeString(o.key)
		if err != nil {
			return nil, fmt.Errorf("the key of storage account %s is not Base64", o.account)
		}
		s.client.Sign = sharedKey{o.account, key}.sign
	case o.sas != "":
		if s.sas, err = url.ParseQuery(o.sas); err != nil {
			return nil, errors.New("the shared access signature is not a list of name=value, separated by &")
		}
		s.client.Sign = dated
	default:
		credential, err := azidentity.NewDefaultAzureCredential(nil)
		if err != nil {
			return nil, err
		}
		if s.client.Sign, err = bearer(credential, service); err != nil {
			return nil, err
		}
	}
	return s, nil
}

// bearer authenticates requests with the tokens of a credential.
func bearer(credential azcore.TokenCredential, service *url.URL) (func(*http.Request, []byte) error, error) {
	if service.Scheme != "https" {
		return nil, fmt.Errorf("%s is not authenticated with a token, which anyone on the way could read; use https", service.Redacted())
	}
	tokens := cloudauth.NewAzureTokens(credential, "https://storage.azure.com/.default")
	return func(r *http.Request, _ []byte) error {
		token, err := tokens.Get(r.Context())
		if err != nil {
			return err
		}
		r.Header.Set("Authorization", "Bearer "+token)
		return dated(r, nil)
	}, nil
}
