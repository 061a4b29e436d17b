package cloud

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"

	"cloud.google.com/go/storage"
	"github.com/googleapis/gax-go/v2"
	gocloud "gocloud.dev/blob"
	"gocloud.dev/blob/gcsblob"
	"golang.org/x/oauth2/google"
	"google.golang.org/api/googleapi"
	"google.golang.org/api/option"

	"github.com/lanternist/lanternist/internal/cloudauth"
	"github.com/lanternist/lanternist/internal/outgoing"
)

// googleScope allows everything that the account may do.
const googleScope = "https://www.googleapis.com/auth/cloud-platform"

var googleParameters = map[string]check{
	"anonymous": boolean, "universe_domain": nil,
	"access_id": nil, // "-" means anonymous
	"zonal": func(value string) string {
		if isTrue(value) {
			return "is refused: zonal buckets (Rapid Storage) are not supported; use a regional bucket"
		}
		return boolean(value)
	},
	"grpc": boolean, "private_key_path": nil, // these have no effect
}

// connectGoogle uses Application Default Credentials. If STORAGE_EMULATOR_HOST is set, requests go there without them.
func connectGoogle(ctx context.Context, u *url.URL, transport *http.Transport) (*gocloud.Bucket, error) {
	query := u.Query()
	universe, emulated := query.Get("universe_domain"), os.Getenv("STORAGE_EMULATOR_HOST") != ""
	signing := &googleTransport{next: transport}
	if !emulated && !isTrue(query.Get("anonymous")) && query.Get("access_id") != "-" {
		found, err := google.FindDefaultCredentialsWithParams(cloudauth.GoogleContext(ctx), google.CredentialsParams{Scopes: []string{googleScope}, UniverseDomain: universe})
		if err != nil {
			return nil, err
		}
		if universe, err = found.GetUniverseDomain(); err != nil {
			return nil, err
		}
		signing.signer = cloudauth.NewGoogleSigner(found.TokenSource)
	}
	// WithoutAuthentication keeps the library from looking for credentials again.
	options := []option.ClientOption{option.WithHTTPClient(clientOver(signing)), option.WithoutAuthentication(), storage.WithJSONReads()}
	if !emulated {
		options = append(options, option.WithEndpoint("https://storage."+cmp.Or(universe, "googleapis.com")+"/storage/v1/"))
	}
	client, err := storage.NewClient(ctx, options...)
	if err != nil {
		return nil, err
	}
	client.SetRetry(storage.WithPolicy(storage.RetryAlways), storage.WithMaxAttempts(attempts),
		storage.WithBackoff(gax.Backoff{Initial: retryDelayMin, Max: retryDelayMax}))
	return gcsblob.OpenBucket(ctx, nil, u.Host, &gcsblob.Options{Client: client})
}

// googleTransport restores the keys of requests, and authenticates them.
type googleTransport struct {
	next   http.RoundTripper
	signer *cloudauth.GoogleSigner // nil for anonymous requests
}

func (t *googleTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	restoreKeys(r.URL, "%2F")
	if t.signer != nil {
		if err := t.signer.Sign(r, nil); err != nil {
			return nil, errors.Join(err, cmp.Or[io.Closer](r.Body, http.NoBody).Close())
		}
	}
	return t.next.RoundTrip(r)
}

// nameGoogleUpload restores the key of an upload. restoreKeys cannot, because the name is in the request's body.
func nameGoogleUpload(bucket *gocloud.Bucket, as func(any) bool, key string, exclusive bool) {
	var client *storage.Client
	var object **storage.ObjectHandle
	if !bucket.As(&client) || !as(&object) {
		return
	}
	*object = client.Bucket((*object).BucketName()).Object(key)
	if exclusive {
		*object = (*object).If(storage.Conditions{DoesNotExist: true})
	}
}

// googleRefusal returns the answer of Google in an error, or nil.
func googleRefusal(err error) *outgoing.StatusError {
	answer, ok := errors.AsType[*googleapi.Error](err)
	switch {
	case ok:
		refusal := &outgoing.StatusError{Status: answer.Code, Message: cmp.Or(answer.Message, answer.Body[:min(len(answer.Body), 1000)])}
		if len(answer.Errors) > 0 {
			refusal.Code = answer.Errors[0].Reason
		}
		return refusal
	case errors.Is(err, storage.ErrObjectNotExist):
		return &outgoing.StatusError{Status: http.StatusNotFound}
	}
	return nil
}
