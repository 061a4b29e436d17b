package consumers

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

const worldPatience = 20 * time.Second

var (
	quiet   = slog.New(slog.DiscardHandler)
	source  = event.Source{SystemID: "1", Database: "shop"}
	errDown = errors.New("the receiver is down")
)

func must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// world has real stores, a table items (id, value), and a projector whose handler records what it gets.
type world struct {
	*Sender
	t        *testing.T
	stores   SenderParts
	registry *schemas.Registry
	letters  *deadletter.Store
	items    *row.Schema
	lsn      pglogrepl.LSN
	rows     int // of a chunk
	stream   *stream.Projector
	stop     func()

	mu       sync.Mutex
	captured map[uint32]Table
	answer   func(events []event.Event) error // may be nil
	got      []event.Event
	attempts int
}

func newWorld(t *testing.T) *world {
	w, dir := &world{t: t, rows: 2, captured: map[uint32]Table{}, stop: func() {}}, t.TempDir()
	store, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	must(t, err)
	t.Cleanup(func() { must(t, store.Close()) })
	w.registry, err = schemas.Open(t.Context(), store)
	must(t, err)
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{SegmentSize: 1 << 20}, quiet)
	must(t, err)
	j, err := journal.Open(t.Context(), engine, w.registry, journal.Config{}, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, j.Close()) })
	m, err := mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror"), Erasable: true}, w.registry, quiet)
	must(t, err)
	t.Cleanup(func() { must(t, m.Close()) })
	must(t, m.Begin().Commit(j.Head().Offset, 0, true)) // as ingest does with a new mirror
	t.Cleanup(func() { w.stop() })
	w.stores = SenderParts{Mirror: m, Journal: j, Control: store, Tables: func() []Table {
		w.mu.Lock()
		defer w.mu.Unlock()
		return slices.Collect(maps.Values(w.captured))
	}}
	w.items = w.define(101, "items")
	w.open()
	return w
}

func (w *world) locked(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

func column(number int16, name string) row.Column {
	return row.Column{Name: name, Number: number, Type: row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}}
}

// define captures a table, or gives it a new definition.
func (w *world) define(oid uint32, name string, more ...row.Column) *row.Schema {
	columns := append([]row.Column{column(1, "id"), column(2, "value")}, more...)
	s, err := w.registry.Register(w.t.Context(), &row.Schema{
		OID: oid, Namespace: "public", Name: name, Key: []int{0}, Identity: 'd', Columns: columns, Width: int16(len(columns)),
	})
	must(w.t, err)
	w.locked(func() { w.captured[oid] = Table{Schema: s} })
	return s
}

func rowOf(id int, value string) row.Row { return row.Of(new(strconv.Itoa(id)), &value) }

// load loads a table with the ids from 1 to n, all with one value.
func (w *world) load(s *row.Schema, n int, value string) {
	var rows []row.Row
	for id := 1; id <= n; id++ {
		rows = append(rows, rowOf(id, value))
	}
	m := w.stores.Mirror
	w.lsn += 100
	must(w.t, m.StartLoad(s, []mirror.LoadRange{{}}))
	must(w.t, m.Load(s.OID, s, w.lsn, rows))
	must(w.t, m.FinishRange(s.OID, 0, w.lsn, int64(n)))
	m.Advance(w.lsn)
	must(w.t, m.FinishLoad(w.t.Context(), s.OID))
}

// appendOnly appends a transaction to the journal. The mirror has it when apply is called.
func (w *world) appendOnly(events ...event.Event) (apply func()) {
	w.lsn += 100
	part := journal.Part{Complete: true, Events: events,
		XID: uint32(w.lsn), CommitLSN: w.lsn, EndLSN: w.lsn + 10, CommitTime: time.Now()}
	batch := w.stores.Mirror.Begin()
	for i := range events {
		events[i].Ordinal, events[i].Transaction = uint32(i), &part.Transaction
		must(w.t, batch.Apply(&events[i]))
	}
	offset, err := w.stores.Journal.Append(w.t.Context(), []journal.Part{part})
	must(w.t, err)
	return func() { must(w.t, batch.Commit(offset, part.EndLSN, true)) }
}

func (w *world) commit(events ...event.Event) { w.appendOnly(events...)() }

func (w *world) update(id int, value string) event.Event {
	return event.Event{Op: event.Update, Schema: w.items, After: rowOf(id, value)}
}

// open stops the projector, and drops everything that is only in memory.
func (w *world) open() {
	w.stop()
	var err error
	w.letters, err = deadletter.Open(w.t.Context(), w.stores.Control)
	must(w.t, err)
	w.Sender, err = OpenSender(w.t.Context(), SenderConfig{
		Consumer: "copy", Projector: "relay.copy", Selection: Selection{Wants: func(string) bool { return true }}, ChunkRows: w.rows,
	}, w.stores, quiet)
	must(w.t, err)
}

// restart runs a new projector.
func (w *world) restart() {
	w.open()
	p, err := stream.New(stream.Config{
		Name: "relay.copy", Source: source, Existing: w.Sender, OnRefusal: stream.Hold, MaxAttempts: 1,
		Backoff: backoff.Config{Min: time.Millisecond, Max: time.Millisecond},
	}, stream.HandlerFunc(w.handle), stream.Parts{Journal: w.stores.Journal, Control: w.stores.Control, Letters: w.letters, Schemas: w.registry}, quiet)
	must(w.t, err)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() {
		if err := p.Run(ctx); !errors.Is(err, context.Canceled) {
			w.t.Errorf("the projector stopped: %v", err)
		}
	})
	w.stream, w.stop = p, func() {
		cancel()
		running.Wait()
	}
}

func (w *world) handle(_ context.Context, events []event.Event) error {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.attempts++
	if w.answer != nil {
		if err := w.answer(events); err != nil {
			return err
		}
	}
	w.got = append(w.got, events...)
	return nil
}

// answerWith sets the handler's answer for each event whose text begins with a prefix. A nil error accepts all.
func (w *world) answerWith(prefix string, err error) {
	w.locked(func() {
		w.answer = func(events []event.Event) error {
			if slices.ContainsFunc(events, func(ev event.Event) bool { return strings.HasPrefix(show(&ev), prefix) }) {
				return err
			}
			return nil
		}
	})
}

// show returns an event as "existing 1=a".
func show(ev *event.Event) string {
	return fmt.Sprintf("%s %s=%s", ev.Op, ev.After.Column(0).Text, ev.After.Column(1).Text)
}

func (w *world) received() (events []event.Event) {
	w.locked(func() { events = slices.Clone(w.got) })
	return events
}

// expect waits until exactly these events were received since the last call, and returns them.
func (w *world) expect(want string) (events []event.Event) {
	w.t.Helper()
	devstack.Eventually(w.t, worldPatience, func() error {
		var got []string
		events = w.received()
		for i := range events {
			got = append(got, show(&events[i]))
		}
		if strings.Join(got, ", ") != want {
			return fmt.Errorf("received %q, want %s", got, want)
		}
		return nil
	})
	w.locked(func() { w.got = w.got[len(events):] })
	return events
}

// await waits until the status, in JSON, has a text.
func (w *world) await(text string) {
	w.t.Helper()
	devstack.Eventually(w.t, worldPatience, func() error {
		status, _ := w.Status()
		encoded, err := json.Marshal(status)
		if err == nil && !strings.Contains(string(encoded), text) {
			err = fmt.Errorf("the status lacks %s: %s", text, encoded)
		}
		return err
	})
}

const done = `"relay.copy","state":"done"`

// awaitRetry waits until the handler was called twice more, so that it is being offered the same events again.
func (w *world) awaitRetry() {
	w.t.Helper()
	var before, now int
	w.locked(func() { before = w.attempts })
	devstack.Eventually(w.t, worldPatience, func() error {
		if w.locked(func() { now = w.attempts }); now < before+2 {
			return errors.New("the handler is not called")
		}
		return nil
	})
}

func (w *world) parked() (all []deadletter.Letter) {
	must(w.t, w.letters.List(w.t.Context(), deadletter.Filter{}, func(l deadletter.Letter) error {
		all = append(all, l)
		return nil
	}))
	return all
}

func (w *world) send(tables ...string) { must(w.t, w.Start(w.t.Context(), tables)) }
