package httpapi

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestLobbyHoldsRequestsForTheNextServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		answering := func(status int) http.Handler {
			return http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
		}
		l := &Lobby{starting: answering(503), http: &http.Server{ReadHeaderTimeout: lobbyWait}, ended: t.Context()}
		ask := func(path string) chan int {
			status := make(chan int, 1)
			go func() {
				w := httptest.NewRecorder()
				l.serve(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, nil))
				status <- w.Code
			}()
			synctest.Wait()
			return status
		}
		if status := <-ask("/v1/status"); status != 503 {
			t.Errorf("status %d, although no server has begun", status)
		}
		held := ask("/v1/status")
		if health := ask(route.HealthPath); len(held) != 0 || len(health) != 1 {
			t.Errorf("%d answers for the status and %d for the health, want 0 and 1", len(held), len(health))
		}
		l.set(&Server{cfg: &route.Config{}, handler: answering(200), handlers: newHandlerGroup(t.Context())})
		if status := <-held; status != 200 {
			t.Errorf("status %d after the server has begun", status)
		}
	})
}

func TestLobbyRepeatsAReadThatAServerLeaves(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := &Lobby{http: &http.Server{ReadHeaderTimeout: lobbyWait}, ended: t.Context()}
		begin := func(handler http.HandlerFunc) {
			l.set(&Server{cfg: &route.Config{}, handler: handler, handlers: newHandlerGroup(t.Context())})
		}
		begin(func(w http.ResponseWriter, r *http.Request) {
			route.LeaveToNextServer(r.Context())
			route.Refuse(w, http.StatusServiceUnavailable, time.Second, "the sink has lost documents")
		})
		w := httptest.NewRecorder()
		go l.serve(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, "/v1/views/orders/1", nil))
		synctest.Wait()
		begin(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "{}") })
		synctest.Wait()
		if w.Code != http.StatusOK || w.Body.String() != "{}" || w.Header().Get("Retry-After") != "" {
			t.Errorf("status %d with %v and %s", w.Code, w.Header(), w.Body)
		}
	})
}

func TestLobbyCutsOffAClientThatDoesNotRead(t *testing.T) {
	end, cut := context.WithCancel(t.Context())
	defer cut()
	failed := make(chan error, 1)
	endless := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var err error
		for block := strings.Repeat("x", 1<<20); err == nil; {
			_, err = fmt.Fprint(w, block)
		}
		failed <- err
	})
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { serveUntil(end, endless, w, r) }))
	defer server.Close()
	req, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL, nil)
	must(t, err)
	res, err := server.Client().Do(req)
	must(t, err)
	defer res.Body.Close()
	cut()
	writing := <-failed
	if _, reading := io.Copy(io.Discard, res.Body); reading == nil {
		t.Errorf("the client has a whole answer, although the handler got: %v", writing)
	}
}
