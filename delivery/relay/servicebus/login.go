package servicebus

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/lanternist/lanternist/internal/cloudauth"
)

// validity is how long a signature can be used. It allows for clocks that differ.
const validity = 15 * time.Minute

// sharedKey is the key of a shared access policy.
type sharedKey struct{ policy, key string }

// readKey reads POLICY:KEY or a connection string. No error contains a part of the secret.
func readKey(secret string) (*sharedKey, error) {
	if policy, key, ok := strings.Cut(secret, ":"); ok && policy != "" && key != "" && !strings.Contains(policy, "=") {
		return &sharedKey{policy, key}, nil
	}
	values := map[string]string{}
	for part := range strings.SplitSeq(secret, ";") {
		name, value, _ := strings.Cut(part, "=")
		values[strings.TrimSpace(name)] = value
	}
	k := &sharedKey{values["SharedAccessKeyName"], values["SharedAccessKey"]}
	if k.policy == "" || k.key == "" {
		return nil, errors.New("the secret is neither POLICY:KEY nor a connection string with SharedAccessKeyName and SharedAccessKey")
	}
	return k, nil
}

// token returns a shared access signature for a resource. The key is used as it is written, not decoded from Base64.
func (k *sharedKey) token(resource string, expires time.Time) string {
	resource = url.QueryEscape(resource)
	mac := hmac.New(sha256.New, []byte(k.key))
	fmt.Fprintf(mac, "%s\n%d", resource, expires.Unix())
	return fmt.Sprintf("SharedAccessSignature sr=%s&sig=%s&se=%d&skn=%s", resource,
		url.QueryEscape(base64.StdEncoding.EncodeToString(mac.Sum(nil))), expires.Unix(), url.QueryEscape(k.policy))
}

// login chooses how requests are authenticated.
func (t *target) login() error {
	if t.key != nil {
		t.rest.Sign = func(r *http.Request, _ []byte) error {
			// The policy may belong to the queue, so the signature is for the queue only.
			entity := strings.TrimSuffix(strings.TrimPrefix(r.URL.Path, t.endpoint.Path), "/messages")
			r.Header.Set("Authorization", t.key.token(t.namespace+entity, time.Now().Add(validity)))
			return nil
		}
		return nil
	}
	credential, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return err
	}
	t.useTokens(credential)
	return nil
}

// useTokens authenticates requests with the tokens of a credential.
func (t *target) useTokens(credential azcore.TokenCredential) {
	t.tokens = cloudauth.NewAzureTokens(credential, "https://servicebus.azure.net/.default")
	t.rest.Sign = func(r *http.Request, _ []byte) error {
		token, err := t.tokens.Get(r.Context())
		if err != nil {
			return err
		}
		r.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}
