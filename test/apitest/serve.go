package apitest

import (
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/lanternist/lanternist/test/openapitest"
)

// Serve serves a handler until the test ends. The server's client checks every answer against the OpenAPI document.
func Serve(t *testing.T, handler http.Handler, document *openapitest.Document, prefix string) *httptest.Server {
	server := httptest.NewServer(handler)
	client := server.Client()
	direct := client.Transport
	client.Transport = &openapitest.Transport{Next: direct, Document: document, Prefix: prefix, Report: t.Error}
	t.Cleanup(func() {
		client.Transport = direct // Close closes its idle connections
		server.Close()
	})
	return server
}
