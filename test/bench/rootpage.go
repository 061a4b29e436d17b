package main

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
)

// withRootPage returns a URL of Elasticsearch that answers GET /, from which Python's client reads the version. The
// small distribution for tests lacks that page. For it, withRootPage starts a proxy, which stop ends.
func (r *round) withRootPage(ctx context.Context) (address string, stop func(), err error) {
	server := r.stack.Elasticsearch()
	if _, code, err := get(ctx, server); err != nil || code == http.StatusOK {
		return server, func() {}, err
	}
	version, err := elasticsearchVersion(ctx, server)
	if err != nil {
		return "", nil, fmt.Errorf("version of Elasticsearch: %w", err)
	}
	target, err := url.Parse(server)
	if err != nil {
		return "", nil, fmt.Errorf("url of Elasticsearch: %w", err)
	}
	forward := httputil.NewSingleHostReverseProxy(target)
	forward.Transport, forward.ErrorLog = client.Transport, slog.NewLogLogger(slog.NewTextHandler(r.log, nil), slog.LevelWarn)
	routes := http.NewServeMux()
	routes.Handle("/", forward)
	routes.HandleFunc("GET /{$}", func(w http.ResponseWriter, _ *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("X-Elastic-Product", "Elasticsearch")
		fmt.Fprintf(w, `{"version":{"number":%q}}`, version)
	})
	proxy := httptest.NewServer(routes)
	return proxy.URL, proxy.Close, nil
}
