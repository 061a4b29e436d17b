package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/test/devstack"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// leader is a fake FeedSource. Its method Ask advances it to the requested position.
type leader struct {
	mu      sync.Mutex
	at      LeaderPosition
	changed chan struct{}
}

func (l *leader) Position() (LeaderPosition, <-chan struct{}) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.at, l.changed
}

func (l *leader) Ask(until pglogrepl.LSN) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.at.LSN = max(l.at.LSN, until)
	close(l.changed)
	l.changed = make(chan struct{})
}

func serve(t *testing.T, l FeedSource) *httptest.Server {
	s := httptest.NewServer(FeedHandler(func() FeedSource { return l }))
	t.Cleanup(s.Close)
	return s
}

func TestClientFollowsTheLeader(t *testing.T) {
	first := serve(t, &leader{at: LeaderPosition{Sequence: 1}, changed: make(chan struct{})})
	second := serve(t, &leader{at: LeaderPosition{Sequence: 2}, changed: make(chan struct{})})
	var address atomic.Pointer[string]
	address.Store(new(""))
	c := NewFeedClient(func() string { return *address.Load() }, first.Client(), slog.New(slog.DiscardHandler))
	ctx, stop := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(ctx) })
	defer running.Wait()
	defer stop()
	want := func(url string, want LeaderPosition, wantLive bool) {
		t.Helper()
		address.Store(&url)
		devstack.Eventually(t, time.Minute, func() error {
			if got, _, live := c.Last(); got != want || live != wantLive {
				return fmt.Errorf("got %+v, live is %t", got, live)
			}
			return nil
		})
	}
	c.Ask(10) // before there is a leader
	want(first.URL, LeaderPosition{Sequence: 1, LSN: 10}, true)
	want(serve(t, nil).URL, LeaderPosition{Sequence: 1, LSN: 10}, false)
	c.Ask(20)
	want(second.URL, LeaderPosition{Sequence: 2, LSN: 20}, true)
}

func TestHandlerRefuses(t *testing.T) {
	for _, c := range []struct {
		method, body string
		status       int
	}{
		{http.MethodGet, "", http.StatusMethodNotAllowed},
		{http.MethodPost, "[", http.StatusBadRequest},
		{http.MethodPost, strings.Repeat(" ", maxMessage) + "{}", http.StatusBadRequest},
		{http.MethodPost, "{}", http.StatusServiceUnavailable},
	} {
		w := httptest.NewRecorder()
		FeedHandler(func() FeedSource { return nil }).ServeHTTP(w, httptest.NewRequest(c.method, FeedPath, strings.NewReader(c.body)))
		if w.Code != c.status {
			t.Errorf("%s %.10q: status %d, want %d", c.method, c.body, w.Code, c.status)
		}
	}
}
