package reads

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

func withStatus(t ticket, status string) ticket {
	t.Status = status
	return t
}

func withNote(t ticket, note string) ticket {
	t.Note = note
	return t
}

func TestLiveDocument(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"), foreign("2"))
	own := w.follow("member", "/1").want("start [1]; put 1")
	forbidden, missing := w.follow("member", "/2").want("start []"), w.follow("member", "/3").want("start []")
	wantSame(t, "the document", string(own.Documents["1"].Body), `{"id":"1","tenant":"acme","status":"open","note":"note 1","revision":3}`)
	wantSame(t, "the position", own.Position, "0/11@"+epoch)
	wantSame(t, "the headers", fmt.Sprint(own.Header["Content-Type"], own.Header["Cache-Control"], own.Header["X-Accel-Buffering"]), "[text/event-stream] [no-store] [no]")

	hidden := adas("1")
	hidden.Secret = "other"
	w.write(hidden, withNote(foreign("2"), "changed"))
	w.write(foreign("1"), adas("2"), adas("3"))
	own.want("remove 1")
	forbidden.want("put 2")
	missing.want("put 3")
	w.write(ticket{ID: "3"})
	missing.want("remove 3")
	w.awaitMetric(`lanternist_live_deliveries_total{event="remove"}`, "2")
	w.awaitMetric("lanternist_live_subscriptions", "3")
	own.Body.Close()
	w.awaitMetric("lanternist_live_subscriptions", "2")
	w.awaitMetric(`lanternist_live_ends_total{reason="client"}`, "1")
}

func TestLiveLists(t *testing.T) {
	t.Parallel()
	for caller, change := range map[string]func(*route.Config){"member": func(*route.Config) {}, "reader": func(*route.Config) {}, "": func(c *route.Config) { c.Access = nil }} {
		w := newLiveWorld(t, followedInMemory, change)
		w.write(adas("1"), withStatus(adas("2"), "done"), foreign("3"))
		open, all := "start [1 3]; put 1; put 3", "start [1 2 3]; put 1; put 2; put 3"
		if caller == "member" {
			open, all = "start [1]; put 1", "start [1 2]; put 1; put 2"
		}
		lookup, filtered := w.follow(caller, "?status=open").want(open), w.follow(caller, "?filter=-(status:done%7Cstatus:none)&filter=revision>2").want(open)
		everything := w.follow(caller, "").want(all)
		w.write(withStatus(adas("1"), "done"), adas("2"))
		lookup.want("remove 1; put 2")
		filtered.want("remove 1; put 2")
		everything.want("put 1; put 2")
	}
}

func TestLiveRefusals(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	cached, _ := compileTickets(t, strings.NewReplacer("view: tickets", "view: cached", "search: {}\n", "").Replace(ticketsYAML))
	must(t, w.server.views.Put(&View{Definition: cached, Cache: w.served.Cache}))
	then, _ := compileTickets(t, strings.Replace(ticketsYAML, "view: tickets", "view: then", 1))
	must(t, w.server.views.Put(&View{Definition: then, Cache: &CacheSink{Documents: &apitest.Documents{}, Projector: &Frozen{view: &asof.View{Name: "then", View: "tickets"}}}}))
	for _, c := range []struct {
		caller, path string
		status       int
		text         string
	}{
		{"", "/1", 401, "Bearer"}, {"inspector", "/1", 403, "read:tickets"}, {"nobody", "/1", 404, "no view"}, {"admin", "/v1/live/gone", 404, "no view"},
		{"member", "?q=note", 422, "cannot search for words"}, {"member", "?status=open&size=3", 422, "no pages"},
		{"member", "?filtr=status:open", 422, `did you mean \"filter\"`}, {"member", "/1?filter=status:open", 422, "unknown query parameter"},
		{"member", "?filter=status:open&status=open", 422, "beside filter="}, {"member", "?status=a&status=b", 422, "one value"},
		{"member", "?filter=revision>now", 422, "revision"}, {"member", `?filter=status:"a`, 422, "query.filter"}, {"admin", "?batch=b1", 422, "batch"},
		{"member", "/1?after=soon", 422, "query.after"}, {"member", "/1?after=0/1@1-1", 410, "epoch"}, {"member", "/1?wait=1h", 422, "at most"},
		{"admin", "/v1/live/cached", 422, "?status=…"}, {"admin", "/v1/live/cached?filter=status:open", 422, "no search section"},
		{"admin", "/v1/live/then/1", 422, "as of a moment"}, {"member", "/v1/live/then/1", 403, "as of a moment"},
	} {
		for _, method := range []string{http.MethodGet, http.MethodPost} {
			if got := w.ask(method, c.caller, c.path).want(t, c.status); !strings.Contains(string(got.body), c.text) {
				t.Errorf("%s %s lacks %q: %s", method, c.path, c.text, got.body)
			}
		}
	}
	for _, query := range []string{"?filter=%s:x", "?%s=x", "?status=open&%s=x"} {
		hidden, unknown := w.ask(http.MethodGet, "member", fmt.Sprintf(query, "secret")).want(t, 422), w.ask(http.MethodGet, "member", fmt.Sprintf(query, "secrex"))
		wantSame(t, query, strings.ReplaceAll(hidden.observed(), "secret", "secrex"), unknown.observed())
	}
	w.ask(http.MethodHead, "member", "/1").want(t, 200).header(t, "Content-Type", "text/event-stream")
	w.awaitMetric("lanternist_live_subscriptions", "0")
	w.awaitPlaces(0)
}

func (w *liveWorld) awaitPlaces(want int) {
	w.t.Helper()
	devstack.Eventually(w.t, livePatience, func() error {
		if got := w.server.liveQueries.places.count(); got != want {
			return fmt.Errorf("%d places are taken, want %d", got, want)
		}
		return nil
	})
}

func TestLiveFailuresAreConcealed(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.served.Cache.Documents.(*apitest.Documents).OnGet = func(string) (query.Document, error) { return query.Document{}, errors.New(marker) }
	wantSame(t, "a failed sink", w.ask(http.MethodGet, "member", "/1").want(t, 503).code(t, "unavailable").problem(t).Detail, "view tickets cannot be read now")
	w.Reported.Generation, w.Reported.Error = 0, marker
	wantSame(t, "a failed build", w.ask(http.MethodGet, "member", "/1").want(t, 503).code(t, "unavailable").problem(t).Detail, "view tickets cannot be read now")
	if got := w.ask(http.MethodGet, "admin", "/1").want(t, 503); !strings.Contains(string(got.body), marker) {
		t.Errorf("an operator gets %s", got.body)
	}
}

func TestLiveResultHasALimit(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	var rows []ticket
	for i := range 1000 {
		rows = append(rows, adas(strconv.Itoa(i)), foreign("f"+strconv.Itoa(i)))
	}
	w.write(rows...)
	paths := []string{"?status=open", "?filter=status:open"}
	var clients []*liveClient
	for _, path := range paths {
		c := w.follow("member", path)
		if c.next(); len(c.Documents) != 1000 {
			t.Fatalf("%s has %d documents", path, len(c.Documents))
		}
		clients = append(clients, c)
	}
	w.write(adas("more"))
	for i, c := range clients {
		c.want("problem 422; end")
		w.ask(http.MethodGet, "member", paths[i]).want(t, 422)
		w.follow("", w.ticketFor("member", paths[i])).want("problem 422; end")
	}
}

// The other tests use HTTP/1.1, where a stream takes its connection from the server.
func TestLiveOverHTTP2(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"))
	server := httptest.NewUnstartedServer(w.server.Handler())
	server.EnableHTTP2 = true
	server.StartTLS()
	t.Cleanup(server.Close)
	plain, streams := w.http, w.streams
	w.http, w.streams = server, server.Client().Transport
	c := w.follow("member", "?status=open")
	w.http, w.streams = plain, streams
	wantSame(t, "the protocol", c.Proto, "HTTP/2.0")
	c.want("start [1]; put 1")
	w.write(adas("2"), foreign("3"))
	c.want("put 2")
	w.apply(t, ticketRules, func(callers ticketCallers) { delete(callers, "member") })
	c.want("problem 401; end")
}

func TestLiveFramingSurvivesLineEnds(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	const id = "a\n\nevent: remove\r\"/"
	body := "{\"status\":\r\n\"open\",\n\n\"note\": \"a\\nb\"}"
	w.writeDocuments(views.Document{ID: id, Body: []byte(body)})
	c := w.follow("reader", "/a%0A%0Aevent:%20remove%0D%22%2F").want("start [" + id + "]; put " + id)
	wantSame(t, "the document", string(c.Documents[id].Body), `{"status":  "open",  "note": "a\nb"}`)
	stored, err := w.served.Cache.Documents.Get(t.Context(), id)
	must(t, err)
	wantSame(t, "the shared body", string(stored.Body), body)
}

func TestLiveResumption(t *testing.T) {
	t.Parallel()
	const path, all = "?status=open", "start [1 2]; put 1; put 2"
	w := newLiveWorld(t, followedInMemory)
	w.write(adas("1"), adas("2"), adas("3"))
	w.write(foreign("4"))
	former := w.follow("member", path).want("start [1 2 3]; put 1; put 2; put 3").Result
	last := former.LastEventID
	w.write(withNote(adas("2"), "new"), ticket{ID: "3"})
	resume := func(caller, path, id string) string {
		c := w.follow(caller, path, "Last-Event-ID", id)
		defer c.Body.Close()
		c.Result = former
		c.Reconnect()
		return c.next()
	}
	wantSame(t, "resumed", resume("member", path+"&after=0/11", last), "start [1 2]; put 2")
	wantSame(t, "with a ticket", resume("", w.ticketFor("member", path), last), "start [1 2]; put 2")
	_, hash, _ := strings.Cut(last, ".")
	for _, garbage := range []string{"12", ".", "x." + hash, "-1." + hash, "99999." + hash, last + "0", strings.Repeat("9", 5000) + "." + hash} {
		wantSame(t, garbage, resume("member", path, garbage), all)
	}
	wantSame(t, "another grant", resume("guest", path, last), all)
	wantSame(t, "another query", resume("member", "?filter=status:open", last), all)
	w.promote()
	wantSame(t, "another generation", resume("member", path, last), all)
}

func TestLiveResumesOnlyWithinAnEpoch(t *testing.T) {
	t.Parallel()
	hashAt := func(epoch string) string {
		w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.Epoch = epoch })
		_, hash, _ := strings.Cut(w.follow("member", "/1").want("start []").LastEventID, ".")
		return hash
	}
	if first, again, next := hashAt("7-1"), hashAt("7-1"), hashAt("7-2"); first != again || first == next {
		t.Errorf("event ids end with %s and %s in one epoch, and with %s in the next", first, again, next)
	}
}

func TestLiveWaitsForItsToken(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	w.ask(http.MethodGet, "member", "/1?after=0/11&wait=0s").want(t, 504)
	w.source.OnRequest = sync.OnceFunc(func() { w.write(adas("1")) })
	w.follow("member", "/1?after=0/11&wait=30s").want("start [1]; put 1")
}

func TestLiveHeartbeat(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.StreamHeartbeat = time.Millisecond })
	c := w.follow("member", "/1").want("start []", "", "")
	w.write(foreign("1"))
	for c.Position != "0/11@"+epoch {
		c.want("")
	}
}

func TestLiveEndsWithoutAProblem(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory)
	c := w.follow("member", "/1").want("start []")
	w.promote()
	e, err := c.events.Next()
	must(t, err)
	if pause, err := strconv.Atoi(string(e.Retry)); err != nil || pause > 1100 {
		t.Errorf("the only client pauses for %q ms", e.Retry)
	}
	c.want("end")
	c = w.follow("member", "/1").want("start []")
	w.server.Drain()
	c.want("end")
	w.ask(http.MethodGet, "member", "/1").want(t, 503)
	w.awaitMetric(`lanternist_live_ends_total{reason="view"}`, "1")
	w.awaitMetric(`lanternist_live_ends_total{reason="stopping"}`, "1")
}

// A client that does not read is disconnected after StreamStall, or when its backlog is too large.
func TestLiveClientThatDoesNotRead(t *testing.T) {
	t.Parallel()
	for name, stall := range map[string]time.Duration{"stall": 10 * time.Millisecond, "backlog": time.Hour} {
		t.Run(name, func(t *testing.T) {
			w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.StreamStall = stall })
			server, usual := newLenientServer(t, w.server.Handler()), w.http
			w.http = server.Server
			w.follow("member", "?status=open").want("start []")
			w.http = usual
			server.enforce.Store(true)
			round := 0
			devstack.Eventually(t, livePatience, func() error {
				if w.metric(`lanternist_live_ends_total{reason="slow"}`) == "1" {
					return nil
				}
				round++ // one document never is a backlog
				w.write(withNote(adas(map[string]string{"stall": "1", "backlog": strconv.Itoa(round % 4)}[name]), strconv.Itoa(round)+strings.Repeat("x", 1<<20)))
				return errors.New("the stream is open")
			})
			w.awaitPlaces(0)
		})
	}
}
