package executor

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

func TestLogHasNoAnswerOfAService(t *testing.T) {
	const personal = "ann@example.com"
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { http.Error(w, personal, http.StatusForbidden) }))
	defer server.Close()
	r := newRig(t, `{process: p, start: begun, key: data.order_id, steps: [{one: {http: {service: s, post: "'/'"}, undo: none}}]}`)
	var log strings.Builder
	r.x.log = slog.New(slog.NewTextHandler(&log, nil))

	one := &call{Key: "k", HTTP: &process.HTTPRequest{Method: http.MethodPost, Path: "/"}}
	o := newClient(Service{URL: server.URL, Timeout: time.Minute, IdempotencyHeader: "Request-Id"}).send(t.Context(), one)
	r.must(r.x.finish(t.Context(), one, o))
	stuck := &plan{of: &instance{at: &process.Instance{}}, after: &process.Instance{Status: process.Stuck, Reason: o.reason}}
	(&Decider{x: r.x, process: r.definitions[0]}).stored(stuck)

	text := log.String()
	if !strings.Contains(o.reason, personal) || strings.Contains(text, personal) || !strings.Contains(text, "403 Forbidden") || !strings.Contains(text, "instance stuck") {
		t.Errorf("the reason is %q, and the log has:\n%s", o.reason, text)
	}
}
