package reads

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestStoppingServerLeavesAFailedRead(t *testing.T) {
	stopped, stop := context.WithCancel(t.Context())
	stop()
	request := httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/views/orders/1", nil)
	answered := route.ServeLeavable(httptest.NewRecorder(), request, "", false, func(_ http.ResponseWriter, r *http.Request) {
		reader := &viewReader{view: &View{}, views: &Views{cfg: &route.Config{ReadTimeout: time.Minute}, ending: stopped}, began: time.Now()}
		if reader.awaitRepeat(r.Context(), route.NewProblem(route.CodeUnavailable, "lost").PassesWithin(reopenPatience), time.Now()) {
			t.Error("a server that stops repeats the read itself")
		}
	})
	if answered {
		t.Error("the read is not left to the next server")
	}
}
