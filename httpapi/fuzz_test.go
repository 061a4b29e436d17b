package httpapi

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

// FuzzBodies checks that a body causes no server error and no large refusal. TestMutatedBodies in e2e also has the
// routes that need a source.
func FuzzBodies(f *testing.F) {
	paths := []string{"/v1/views/orders/sync", "/v1/live", "/v1/preview"}
	f.Add(uint8(0), `{"token": "0/1", "ids": ["1"], "wait": "1ms", "wait_for": "mirror"}`)
	f.Add(uint8(1), `{"queries": [{"key": "a", "path": "/v1/live/orders/1"}]}`)
	f.Add(uint8(2), `{"yaml": "{view: v, from: orders, fields: [nothing], search: {}}", "members": true}`)
	f.Fuzz(func(t *testing.T, pattern uint8, body string) {
		w := newWorld(t, func(_ *route.Config, parts *Parts) { parts.Designer = ordersDesigner{} })
		ctx, cancel := context.WithTimeout(t.Context(), 200*time.Millisecond) // ends streams and waits
		defer cancel()
		answer, path := httptest.NewRecorder(), paths[int(pattern)%len(paths)]
		w.server.Handler().ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodPost, w.http.URL+path, strings.NewReader(body)))
		if answer.Code == http.StatusInternalServerError || answer.Code >= http.StatusBadRequest && answer.Body.Len() > 32<<10+6*len(body) {
			t.Errorf("%s: %d with %d bytes: %.500s", path, answer.Code, answer.Body.Len(), answer.Body)
		}
	})
}
