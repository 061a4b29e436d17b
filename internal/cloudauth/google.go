package cloudauth

import (
	"context"
	"net/http"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"

	"github.com/lanternist/lanternist/internal/outgoing"
)

// This file authenticates requests to Google Cloud. It adds the time limits that package oauth2 lacks: that package
// requests tokens without a timeout, and without the context of the caller.

// googleTimeout limits each request for a token.
const googleTimeout = 15 * time.Second

// GoogleContext returns the context for creating a source of tokens. It never ends, because the source keeps it, and it limits
// the time of the source's requests.
func GoogleContext(ctx context.Context) context.Context {
	// Tokens are requested rarely, and nothing could close the idle connections of this client.
	client := outgoing.Options{Timeout: googleTimeout, NoKeepAlive: true, Redirect: outgoing.FollowRedirects}.Client()
	return context.WithValue(context.WithoutCancel(ctx), oauth2.HTTPClient, client)
}

// GoogleSigner adds tokens to requests. It is safe for concurrent use.
type GoogleSigner struct {
	source oauth2.TokenSource
	calls  singleflight.Group // otherwise each waiting caller would repeat a request that has timed out
}

// NewGoogleSigner returns the signer for a source that was created with GoogleContext.
func NewGoogleSigner(source oauth2.TokenSource) *GoogleSigner { return &GoogleSigner{source: source} }

// Sign authenticates a request. It returns when the request's context ends, even if no token has arrived.
func (s *GoogleSigner) Sign(r *http.Request, _ []byte) error {
	select {
	case result := <-s.calls.DoChan("", func() (any, error) { return s.source.Token() }):
		if result.Err != nil {
			return result.Err
		}
		result.Val.(*oauth2.Token).SetAuthHeader(r)
		return nil
	case <-r.Context().Done():
		return context.Cause(r.Context())
	}
}
