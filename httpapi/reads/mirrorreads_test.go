package reads

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/apitest"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

const (
	readFrom      = "Lanternist-Read-From"
	sinkBody      = `{"customer_id":1}`
	composedHash  = "c0ffee0123456789"
	versionedYAML = "view: orders\nfrom: public.orders\nfields: {customer_id: }\nversion: customer_id\ncache: {lookups: [customer_id]}"
)

// mirrorWorld is a world whose view orders can be composed. The sink is at 0/10, and the mirror at 0/20. A composed
// document has the mirror's offset as version of its row; the document "none" does not exist.
type mirrorWorld struct {
	*world
	*apitest.Projector
	mirror *mirror.Mirror
	before atomic.Pointer[func() error] // called before documents are composed; may be nil
	calls  atomic.Int64                 // of Compose
}

func newMirrorWorld(t *testing.T, change func(*route.Config, *ServerParts)) *mirrorWorld {
	t.Helper()
	w := &mirrorWorld{Projector: apitest.NewProjector("orders.cache")}
	w.world = newWorld(t, func(cfg *route.Config, parts *ServerParts) {
		cfg.WaitFor, w.mirror = route.FromMirror, parts.Mirror
		parts.Views[0].Definition, parts.Views[0].Cache.Projector = apitest.Compile(t, versionedYAML), w
		if change != nil {
			change(cfg, parts)
		}
	})
	w.docs.OnGet = func(id string) (query.Document, error) {
		return query.Document{ID: id, Body: []byte(sinkBody), Version: 1}, nil
	}
	w.server.mirrorReads.sinkReads.patience = time.Hour // so that a busy machine does not change where answers come from
	w.Advance(0x10, 1)
	w.apply(0x20, 2)
	return w
}

func (w *mirrorWorld) apply(lsn pglogrepl.LSN, offset event.Offset) {
	must(w.t, w.mirror.Begin().Commit(offset, lsn, true))
}

func (w *mirrorWorld) onCompose(f func() error) { w.before.Store(&f) }

func (w *mirrorWorld) Compose(_ context.Context, ids []string) (projectors.Composed, error) {
	defer w.calls.Add(1)
	if before := w.before.Load(); before != nil {
		if err := (*before)(); err != nil {
			return projectors.Composed{}, err
		}
	}
	at, _ := w.mirror.Progress()
	composed := projectors.Composed{Progress: at, Hash: composedHash, Documents: make([]views.Document, len(ids))}
	for i, id := range ids {
		if id != "none" {
			composed.Documents[i].Body = fmt.Appendf(nil, `{"customer_id":%d}`, uint64(at.Offset))
		}
	}
	return composed, nil
}

// later sends a request in the background.
func (w *mirrorWorld) later(path string) <-chan reply {
	done := make(chan reply, 1)
	go func() { done <- w.get(path) }()
	return done
}

// await waits until a count has a value.
func (w *mirrorWorld) await(what string, want int, count func() int) {
	w.t.Helper()
	devstack.Eventually(w.t, w.server.cfg.MaxWait, func() error {
		if got := count(); got != want {
			return fmt.Errorf("%s: %d, want %d", what, got, want)
		}
		return nil
	})
}

func (w *mirrorWorld) awaitWaiting(n int) {
	w.t.Helper()
	w.await("waiting requests", n, func() int { return w.server.Waiting() })
}

func (w *mirrorWorld) awaitCalls(n int) {
	w.t.Helper()
	w.await("calls of Compose", n, func() int { return int(w.calls.Load()) })
}

func TestReadFromTheMirror(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, nil)
	for _, query := range []string{"after=0/20", "after=0/20&wait=0s", "min_version=2", "min_row_version=2", "after=0/10&min_row_version=2"} {
		r := w.get("/v1/views/orders/7?"+query).want(t, 200).header(t, readFrom, "mirror", "Lanternist-Position", "0/20@"+epoch,
			"Lanternist-Offset", "2", "Lanternist-Version", "2", "ETag", `"2-c0ffee01"`)
		if string(r.body) != `{"customer_id":2}` {
			t.Errorf("%s: %s", query, r.body)
		}
	}
	w.get("/v1/views/orders/7?after=0/20", "If-None-Match", `"2-c0ffee01"`).want(t, 304)
	w.get("/v1/views/orders/none?after=0/20").want(t, 404).header(t, readFrom, "mirror", "Lanternist-Position", "0/20@"+epoch)
	if metrics := string(w.get("/metrics").body); !strings.Contains(metrics, `lanternist_http_mirror_reads_total{outcome="composed"} 7`) {
		t.Errorf("the reads are not counted:\n%s", metrics)
	}

	calls := w.calls.Load()
	for _, query := range []string{"", "after=0/10", "min_version=1", "min_row_version=1"} {
		w.get("/v1/views/orders/7?"+query).want(t, 200).header(t, readFrom, "sink", "Lanternist-Position", "0/10@"+epoch)
	}
	for _, path := range []string{"/7?after=0/20&wait_for=sink", "/7?min_row_version=2&wait_for=sink", "?customer_id=1&after=0/20", "/search?after=0/20", "/7?after=0/21"} {
		w.get("/v1/views/orders"+path+"&wait=30ms").want(t, 504)
	}
	if more := w.calls.Load() - calls; more != 0 {
		t.Errorf("%d reads of the sink have composed documents", more)
	}
	w.get("/v1/views/orders/7?after=0/20&wait_for=both").want(t, 422)
}

func TestReadsWaitForTheSinkByDefault(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, func(cfg *route.Config, _ *ServerParts) { cfg.WaitFor = "" })
	w.get("/v1/views/orders/7?after=0/20&wait=30ms").want(t, 504)
	w.get("/v1/views/orders/7?after=0/20&wait_for=mirror").want(t, 200).header(t, readFrom, "mirror")
}

func TestReadTakesWhatComesFirst(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, nil)
	waiting := w.later("/v1/views/orders/7?after=0/30&wait=30s")
	w.awaitWaiting(1)
	w.apply(0x30, 3)
	(<-waiting).want(t, 200).header(t, readFrom, "mirror", "Lanternist-Version", "3")

	waiting = w.later("/v1/views/orders/7?min_row_version=5&wait=30s")
	w.awaitCalls(2)
	w.apply(0x40, 5)
	(<-waiting).want(t, 200).header(t, readFrom, "mirror", "Lanternist-Version", "5")
	if p := w.get("/v1/views/orders/7?min_row_version=6&wait=30ms").want(t, 504).problem(t); !strings.Contains(p.Detail, "version 6 of its row") {
		t.Errorf("%+v", p)
	}

	waiting = w.later("/v1/views/orders/7?after=0/50&wait=30s")
	w.awaitWaiting(1)
	w.Advance(0x50, 5)
	(<-waiting).want(t, 200).header(t, readFrom, "sink")

	waiting = w.later("/v1/views/orders/7?after=0/60&wait=30s")
	w.awaitWaiting(1)
	w.server.Drain()
	(<-waiting).want(t, 503)
}

func TestReadThatTheMirrorCannotAnswer(t *testing.T) {
	t.Parallel()
	for _, refusal := range []error{views.ErrTooLarge, projectors.ErrNotRunning} {
		w := newMirrorWorld(t, nil)
		w.onCompose(func() error { return refusal })
		waiting := w.later("/v1/views/orders/7?after=0/20&wait=30s")
		w.awaitCalls(1)
		w.apply(0x30, 3)
		w.Advance(0x20, 2)
		(<-waiting).want(t, 200).header(t, readFrom, "sink")
		w.awaitCalls(1)
	}

	w := newMirrorWorld(t, nil)
	w.onCompose(func() error { return projectors.ErrMirrorNotReady })
	waiting := w.later("/v1/views/orders/7?after=0/20&wait=30s")
	w.awaitCalls(1)
	w.before.Store(nil)
	w.apply(0x30, 3)
	(<-waiting).want(t, 200).header(t, readFrom, "mirror", "Lanternist-Version", "3")

	w.onCompose(func() error { return fmt.Errorf("%w: a secret", views.ErrEvaluate) })
	if p := w.get("/v1/views/orders/7?after=0/20").want(t, 503).problem(t); !strings.Contains(p.Detail, "cannot be composed") || strings.Contains(p.Detail, "secret") {
		t.Errorf("%+v", p)
	}
}

func TestReadWhileTheSinkFails(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, nil)
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", View: "orders", DocumentID: "7", Offset: 2, Reason: "refused"}))
	w.Advance(0x20, 2)
	w.get("/v1/views/orders/7?after=0/20&wait_for=sink").want(t, 503)
	w.get("/v1/views/orders/7?after=0/20").want(t, 200).header(t, readFrom, "mirror")
	w.get("/v1/views/orders/7?min_row_version=2").want(t, 200).header(t, readFrom, "mirror")

	w.docs.OnGet = func(string) (query.Document, error) {
		return query.Document{}, &sink.OpenError{Cause: errors.New("no route")}
	}
	w.get("/v1/views/orders/8?after=0/20").want(t, 200).header(t, readFrom, "mirror")
	w.get("/v1/views/orders/8").want(t, 503)
	w.onCompose(func() error { return views.ErrTooLarge })
	if p := w.get("/v1/views/orders/8?after=0/20&wait=30s").want(t, 503).problem(t); !strings.Contains(p.Detail, "the sink of view orders") {
		t.Errorf("%+v", p)
	}
}

func TestReadWhileTheSinkHangs(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, nil)
	reads, proceed := w.server.mirrorReads.sinkReads, make(chan struct{})
	reads.patience, reads.places = time.Millisecond, make(chan struct{}, 2)
	defer reads.stop()
	answer := w.docs.OnGet
	w.docs.OnGet = func(id string) (query.Document, error) {
		<-proceed
		return answer(id)
	}
	w.onCompose(func() error { return views.ErrTooLarge })
	large := w.later("/v1/views/orders/7?after=0/10")
	w.awaitCalls(1)
	w.before.Store(nil)
	for range 3 { // more than may hang
		w.get("/v1/views/orders/8?after=0/10").want(t, 200).header(t, readFrom, "mirror")
	}
	close(proceed)
	(<-large).want(t, 200).header(t, readFrom, "sink")
}

func TestComposingIsBounded(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, func(cfg *route.Config, _ *ServerParts) { cfg.MaxComposing, cfg.MaxWaiters = 1, 3 })
	entered, proceed := make(chan struct{}, 3), make(chan struct{})
	w.onCompose(func() error {
		entered <- struct{}{}
		<-proceed
		return nil
	})
	first := w.later("/v1/views/orders/7?after=0/20&wait=30s")
	<-entered
	second, third := w.later("/v1/views/orders/7?after=0/20&wait=30s"), w.later("/v1/views/orders/7?after=0/18&wait=30s")
	w.awaitWaiting(3)
	w.get("/v1/views/orders/7?after=0/20").want(t, 503)
	w.Advance(0x18, 1)
	(<-third).want(t, 200).header(t, readFrom, "sink")
	if len(entered) != 0 {
		t.Error("two requests compose at once")
	}
	close(proceed)
	(<-first).want(t, 200).header(t, readFrom, "mirror")
	(<-second).want(t, 200).header(t, readFrom, "mirror")
}

func TestSyncFromTheMirror(t *testing.T) {
	t.Parallel()
	w := newMirrorWorld(t, nil)
	sync := func(body string) reply {
		return w.send(http.MethodPost, "/v1/views/orders/sync", body, "Content-Type", "application/json")
	}
	r := sync(`{"token": "0/20", "ids": ["8", "none", "7"], "wait_for": "mirror"}`).want(t, 200).header(t, readFrom, "mirror")
	got := into[syncAnswer](t, r)
	if len(got.Documents) != 2 || got.Documents[0].ID != "8" || got.Documents[1].Version != 2 || len(got.Missing) != 1 || got.Position != "0/20@"+epoch {
		t.Errorf("%s", r.body)
	}
	sync(`{"token": "0/20", "wait": "30ms", "wait_for": "mirror"}`).want(t, 504)
	sync(`{"token": "0/20", "wait": "30ms", "wait_for": "sink", "ids": ["7"]}`).want(t, 504)
	sync(`{"token": "0/20", "wait": "30ms", "ids": ["7"]}`).want(t, 504) // whatever http.wait_for is
	sync(`{"token": "0/20", "wait_for": "both"}`).want(t, 422)
	if p := sync(`{"token": "x", "ids": ["7"]}`).want(t, 422).problem(t); p.Errors[0].Location != "body.token" {
		t.Errorf("%+v", p.Errors[0])
	}
	w.awaitCalls(1) // one snapshot for all ids
}

func TestAppendAndReadFromTheMirror(t *testing.T) {
	t.Parallel()
	store := newEventStore(t)
	w := newMirrorWorld(t, func(_ *route.Config, parts *ServerParts) { parts.EventStore = store })
	w.apply(1<<60, 3)
	const events = `{"events": [{"type": "order.placed"}]}`
	if r := w.post("/v1/streams/order-7?project=orders", events).want(t, 200).header(t, readFrom, "mirror"); !strings.Contains(string(r.body), `{"customer_id":3}`) {
		t.Errorf("%s", r.body)
	}
	w.post("/v1/streams/order-7?project=orders&wait_for=sink&wait=30ms", events).want(t, 202).header(t, readFrom, "")
	w.post("/v1/streams/order-7?project=orders&wait_for=both", events).want(t, 422)
}
