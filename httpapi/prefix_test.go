package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/query"
)

func TestPrefixOfAProxy(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.Prefix = "/lanternist" })
	w.docs.OnGet = func(id string) (query.Document, error) {
		if id != "a/b" {
			return query.Document{}, query.ErrNotFound
		}
		return anything(id)
	}
	w.get("/v1/views/orders/a%2Fb").want(t, 200)
	w.get("/lanternist/v1/views/orders/a%2Fb").want(t, 200)
	w.get("/lanternistv1/views/orders/a%2Fb").want(t, 404)
	w.cache.OnRebuild = func(context.Context, projectors.Progress) error { return nil }
	w.search.OnRebuild = w.cache.OnRebuild
	w.do(http.MethodPost, "/v1/views/orders/rebuild", "X-Forwarded-Prefix", "/elsewhere").want(t, 202).header(t, "Location", "/lanternist/v1/views/orders/rebuild")
	described := into[struct{ Servers []struct{ URL string } }](t, w.get("/openapi.json").want(t, 200))
	if len(described.Servers) != 1 || described.Servers[0].URL != "/lanternist" {
		t.Errorf("servers are %+v", described.Servers)
	}
	redirected := httptest.NewRecorder() // by the mux, to the clean path
	w.server.Handler().ServeHTTP(redirected, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1/v1//views", nil))
	if at := redirected.Header().Get("Location"); at != "/lanternist/v1/views" {
		t.Errorf("status %d, redirected to %q", redirected.Code, at)
	}
}

func TestProxyNeedsACredential(t *testing.T) {
	open, guarded := newWorld(t, nil), newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.Token = "secret" })
	for _, header := range []string{"Forwarded", "X-Forwarded-For"} {
		open.do(http.MethodGet, "/v1/views", header, "192.0.2.1").want(t, 421)
		guarded.do(http.MethodGet, "/v1/views", header, "192.0.2.1", "Authorization", "Bearer secret").want(t, 200)
	}
}
