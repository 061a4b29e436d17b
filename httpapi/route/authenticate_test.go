package route

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/test/accesstest"
)

func TestStreamOutlivesOtherChanges(t *testing.T) {
	var keys accesstest.Keys
	cfg := Config{Token: accesstest.Secret + accesstest.Token, Access: &keys}
	checked := make(chan struct{})
	report := func(*access.Principal) error { checked <- struct{}{}; return nil }
	keys.Edit(report)
	r := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/status/stream", nil)
	r.Header.Set("Authorization", accesstest.Authorization("monitor"))
	ctx, stop := NewGate(&cfg, quiet, nil).whilePermitted(r, parseNeed("monitor"))
	defer stop()
	for i := range 3 {
		if i > 0 {
			keys.Edit(report)
		}
		select {
		case <-checked:
		case <-ctx.Done():
			t.Fatal("the stream has ended")
		}
	}
}
