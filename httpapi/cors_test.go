package httpapi

import (
	"context"
	"encoding/json"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
)

const (
	listed = "https://app.example.com"
	other  = "https://other.example"
)

// asks returns the headers of a request that a browser sends for a page, and more.
func asks(origin string, more ...string) []string {
	return append([]string{"Origin", origin, "Sec-Fetch-Site", "cross-site"}, more...)
}

func TestPagesOfListedOrigins(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.Token, cfg.CORS = "s3cret", []string{listed} })
	w.docs.OnGet = anything
	w.cache.OnRebuild = func(context.Context, projectors.Progress) error { return nil }
	w.search.OnRebuild = w.cache.OnRebuild
	const rebuild = "/v1/views/orders/rebuild"
	preflight := []string{"Access-Control-Request-Method", "POST", "Access-Control-Request-Headers", "authorization,content-type"}
	token := []string{"Authorization", "Bearer s3cret"}

	r := w.do(http.MethodOptions, rebuild, asks(listed, preflight...)...).want(t, 204) // browsers send no token here
	r.header(t, "Access-Control-Allow-Origin", listed, "Vary", "Origin", "Access-Control-Max-Age", "7200")
	if methods, headers := r.Header.Get("Access-Control-Allow-Methods"), r.Header.Get("Access-Control-Allow-Headers"); !strings.Contains(methods, "POST") ||
		!strings.Contains(headers, "Authorization") || !strings.Contains(headers, "Content-Type") {
		t.Errorf("may send %q with %q", methods, headers)
	}
	w.do(http.MethodPost, rebuild, asks(listed, token...)...).want(t, 202).header(t, "Access-Control-Allow-Origin", listed)
	r = w.get("/v1/views/orders/1", asks(listed, token...)...).want(t, 200).header(t, "Access-Control-Allow-Origin", listed)
	if exposed := strings.Split(r.Header.Get("Access-Control-Expose-Headers"), ", "); !slices.Contains(exposed, "ETag") || !slices.Contains(exposed, "Lanternist-Position") || !slices.Contains(exposed, "Lanternist-Read-From") {
		t.Errorf("may read %q", exposed)
	}
	w.get("/v1/views/orders/1", asks(listed)...).want(t, 401).header(t, "Access-Control-Allow-Origin", listed) // so that the page can tell why

	w.do(http.MethodOptions, rebuild, asks(other, preflight...)...).want(t, 401).header(t, "Access-Control-Allow-Origin", "")
	w.do(http.MethodPost, rebuild, asks(other, token...)...).want(t, 403).header(t, "Access-Control-Allow-Origin", "")
	w.get("/v1/views/orders/1", asks(other, token...)...).want(t, 200).header(t, "Access-Control-Allow-Origin", "", "Vary", "Origin")
}

func TestPagesOfAPatternSendTheirHeaders(t *testing.T) {
	const tenant = "https://acme.app.example"
	w := newWorld(t, func(cfg *route.Config, _ *Parts) {
		cfg.Token, cfg.CORS = "s3cret", []string{other}
		cfg.Origins = func() []string { return []string{"https://*.app.example", "*"} }
	})
	r := w.do(http.MethodOptions, "/v1/views/orders/1", asks(tenant, "Access-Control-Request-Method", "GET", "Access-Control-Request-Headers", "cache-control,traceparent")...)
	if got := r.want(t, 204).Header.Get("Access-Control-Allow-Headers"); !strings.Contains(got, "cache-control,traceparent") {
		t.Errorf("a page may send %s", got)
	}
	w.do(http.MethodPost, "/v1/views/orders/sync", asks(tenant)...).want(t, 401).header(t, "Access-Control-Allow-Origin", tenant)
	w.do(http.MethodPost, "/v1/views/orders/sync", asks(other)...).want(t, 403).header(t, "Access-Control-Allow-Origin", "")
}

func TestPagesFollowEvents(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.CORS = []string{listed} })
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, w.http.URL+"/v1/events/stream", nil)
	must(t, err)
	req.Header.Set("Origin", listed)
	resp, err := w.http.Client().Do(req)
	must(t, err)
	defer resp.Body.Close()
	if got := resp.Header.Get("Access-Control-Allow-Origin"); resp.StatusCode != http.StatusOK || got != listed || resp.Header.Get("Content-Type") != "text/event-stream" {
		t.Errorf("status %d, readable by %q", resp.StatusCode, got)
	}
}

// TestPagesOfAllOriginsOnlyRead: "*" names no origin, so requests that change something stay refused.
func TestPagesOfAllOriginsOnlyRead(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.CORS = []string{"*"} })
	w.docs.OnGet = anything
	w.get("/v1/views/orders/1", asks(other)...).want(t, 200).header(t, "Access-Control-Allow-Origin", "*")
	w.do(http.MethodOptions, "/v1/views/orders/1", asks(other, "Access-Control-Request-Method", "GET")...).want(t, 204).header(t, "Access-Control-Allow-Methods", "GET, HEAD")
	w.do(http.MethodPost, "/v1/views/orders/rebuild", asks(other)...).want(t, 403)
}

// TestPagesMayUseEveryMethodAndHeader compares the lists of methods and headers with those that the API describes.
func TestPagesMayUseEveryMethodAndHeader(t *testing.T) {
	w := newWorld(t, func(cfg *route.Config, _ *Parts) { cfg.CORS = []string{listed} })
	var api struct {
		Paths map[string]map[string]struct {
			Parameters []struct{ Name, In string }
			Responses  map[string]struct{ Headers map[string]json.RawMessage }
		}
	}
	must(t, json.Unmarshal(w.get("/openapi.json").want(t, 200).body, &api))
	requestHeaders := strings.Split(w.do(http.MethodOptions, "/v1/views", asks(listed, "Access-Control-Request-Method", "GET")...).Header.Get("Access-Control-Allow-Headers"), ", ")
	responseHeaders := strings.Split(w.get("/v1/views", asks(listed)...).Header.Get("Access-Control-Expose-Headers"), ", ")
	sent, read := 0, 0
	for path, methods := range api.Paths {
		for method, op := range methods {
			method = strings.ToUpper(method)
			allowed := w.do(http.MethodOptions, path, asks(listed, "Access-Control-Request-Method", method)...).Header.Get("Access-Control-Allow-Methods")
			if !slices.Contains(strings.Split(allowed, ", "), method) {
				t.Errorf("%s: pages may not send %s, only %s", path, method, allowed)
			}
			for _, p := range op.Parameters {
				if p.In != "header" {
					continue
				}
				if sent++; !slices.ContainsFunc(requestHeaders, func(name string) bool { return strings.EqualFold(name, p.Name) }) {
					t.Errorf("%s: pages may not send %s", path, p.Name)
				}
			}
			for _, response := range op.Responses {
				for name := range response.Headers {
					if read++; name != "Content-Type" && !slices.Contains(responseHeaders, name) { // browsers always let pages read the type
						t.Errorf("%s: pages may not read %s", path, name)
					}
				}
			}
		}
	}
	if sent == 0 || read == 0 {
		t.Errorf("%d headers of requests and %d of answers are described", sent, read)
	}
}
