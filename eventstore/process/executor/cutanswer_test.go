package executor

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/eventstore/process"
)

func TestStatusCountsWithoutItsBody(t *testing.T) {
	for name, c := range map[string]struct {
		status      int
		keep, state string
		want        process.Status
		requests    int32
	}{
		"an unused answer": {http.StatusOK, "", "completed", process.Completed, 1},
		"a needed answer":  {http.StatusOK, "keep: {charge: answer.id}", "charge", process.Stuck, 2},
		"a refusal":        {http.StatusPaymentRequired, "", "undone", process.Undone, 1},
	} {
		t.Run(name, func(t *testing.T) {
			var requests atomic.Int32
			service := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if requests.Add(1); strings.HasSuffix(r.URL.Path, "/charges") {
					w.Header().Set("Content-Length", "100")
					w.WriteHeader(c.status)
					io.WriteString(w, `{"id":`)
				}
			}))
			defer service.Close()
			r := newRig(t, `process: p
start: begun
key: data.order_id
columns: {charge: text}
steps:
  - charge:
      http: {service: payments, post: "'/charges'"}
      undo: {http: {service: payments, post: "'/refunds'"}}
      retry: {attempts: 2}
      `+c.keep)
			r.services["payments"] = Service{URL: service.URL, Timeout: time.Minute}
			r.crash()
			r.send(1, "begun")
			r.Exec("UPDATE lanternist.pending SET due = now() WHERE kind = 'call'")
			r.settle()
			if r.is("1", c.state, c.want); requests.Load() != c.requests {
				t.Errorf("%d requests, want %d", requests.Load(), c.requests)
			}
		})
	}
}
