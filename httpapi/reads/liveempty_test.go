package reads

import (
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
)

func TestLiveEmptiesWhilePaused(t *testing.T) {
	t.Parallel()
	w := newClaimsWorld(t)
	w.Reported.Paused = []string{marker} // only the wait for a token reads it
	stream := w.follow("ada", "?status=open").want("start [1]; put 1")
	w.unobservable.Store(true)
	w.promote()
	stream.want("end")
	w.ask(http.MethodGet, "ada", "?status=open").want(t, 503)

	w.member(event.Update, "ada", "", "0")
	for _, path := range []string{"/1", "?status=open", "?sort=id&limit=5", w.ticketFor("ada", "/1")} {
		w.follow("ada", path).want("start []", "problem 503; end")
	}
	w.follow("ada", "/1?after=0/200&wait=0s").want("start []", "problem 504; end")
	_, rest, _ := strings.Cut(string(w.ask(http.MethodGet, "ada", "/1").want(t, 200).body), "\nid: ")
	last, rest, _ := strings.Cut(rest, "\n")
	if at, _ := w.Watermark(); !strings.Contains(rest, w.server.cfg.TokenAt(at.LSN)) || strings.Contains(rest, marker) {
		t.Errorf("want the view's position, and no reason: %s", rest)
	}
	w.ask(http.MethodGet, "ada", "/1", "Last-Event-ID", last).want(t, 503)

	w.member(event.Update, "ada", "acme", "0")
	w.unobservable.Store(false)
	w.follow("ada", "/1", "Last-Event-ID", last).want("start [1]; put 1")
}
