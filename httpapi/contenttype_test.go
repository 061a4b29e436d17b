package httpapi

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestContentType(t *testing.T) {
	w := newWorld(t, nil)
	w.cache.Advance(0x20, 9)
	const body = `{"token":"0/20"}`
	for kind, status := range map[string]int{
		"": 200, "application/json": 200, "application/json; charset=utf-8": 200, "application/vnd.shop+json": 200,
		"application/x-www-form-urlencoded": 415, "text/plain": 415, ";": 415,
	} {
		r := w.send(http.MethodPost, "/v1/views/orders/sync", body, "Content-Type", kind).want(t, status)
		if status == 415 && !strings.Contains(r.problem(t).Detail, "Content-Type: application/json") {
			t.Errorf("%s: %s", kind, r.body)
		}
	}
	w.send(http.MethodPost, "/v1/jobs/nothing", body, "Content-Type", "text/plain").want(t, 404)
}

// A connection that is closed with unread data is reset, and the client loses the rest of the answer.
func TestUnusedBodyIsRead(t *testing.T) {
	w := newWorld(t, nil)
	for size, want := range map[int]int{2: 0, 2 * route.MaxBodyBytes: route.MaxBodyBytes - 1} {
		body, answer := strings.NewReader(strings.Repeat(" ", size)), httptest.NewRecorder()
		request := httptest.NewRequestWithContext(t.Context(), http.MethodPost, "http://localhost"+redrivePath+"?dry_run=true&projector=none", body)
		w.server.Handler().ServeHTTP(answer, request)
		if answer.Code != http.StatusNotFound || body.Len() != want {
			t.Errorf("%d of %d bytes are unread, want %d; the answer is %d %s", body.Len(), size, want, answer.Code, answer.Body)
		}
	}
}
