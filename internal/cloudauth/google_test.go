package cloudauth

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"golang.org/x/oauth2"
)

// silentEndpoint accepts requests and never answers.
type silentEndpoint struct{ requests atomic.Int32 }

func (e *silentEndpoint) RoundTrip(r *http.Request) (*http.Response, error) {
	e.requests.Add(1)
	<-r.Context().Done()
	return nil, r.Context().Err()
}

func TestSilentTokenEndpoint(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, endpoint := GoogleContext(t.Context()), &silentEndpoint{}
		ctx.Value(oauth2.HTTPClient).(*http.Client).Transport = endpoint
		login := oauth2.Config{Endpoint: oauth2.Endpoint{TokenURL: "http://tokens.invalid", AuthStyle: oauth2.AuthStyleInParams}}
		signer := NewGoogleSigner(login.TokenSource(ctx, &oauth2.Token{RefreshToken: "refresh"}))
		sign := func(ctx context.Context) error {
			return signer.Sign(httptest.NewRequestWithContext(ctx, http.MethodGet, "/", nil), nil)
		}
		stopped, stop := context.WithCancel(t.Context())
		stop()
		if err := sign(stopped); !errors.Is(err, context.Canceled) {
			t.Errorf("after the context has ended: %v", err)
		}
		if err := sign(t.Context()); !errors.Is(err, context.DeadlineExceeded) || endpoint.requests.Load() != 1 {
			t.Errorf("%v after %d requests", err, endpoint.requests.Load())
		}
	})
}
