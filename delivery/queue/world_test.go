package queue

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"go.uber.org/goleak"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/test/relaytest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

var quiet = slog.New(slog.DiscardHandler)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

var errCrash = errors.New("crashed")

// crashingStore writes one key at a time, as JetStream does, and fails after a number of writes.
type crashingStore struct {
	control.Store
	writes int // that still succeed; negative for all
}

func (s *crashingStore) Put(ctx context.Context, key string, value []byte) error {
	if s.writes == 0 {
		return errCrash
	}
	s.writes--
	return s.Store.Put(ctx, key, value)
}

func (s *crashingStore) Delete(ctx context.Context, key string) error {
	if s.writes == 0 {
		return errCrash
	}
	s.writes--
	return s.Store.Delete(ctx, key)
}

// world is a queue with real stores, and a clock that the test sets.
type world struct {
	*Queue
	t       *testing.T
	config  Config
	stores  Parts
	now     time.Time
	written []event.Event // they have the ids e1, e2 and so on
}

func newWorld(t *testing.T, cfg Config, rules relay.Rules) *world {
	w, dir := &world{t: t, config: cfg, now: time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)}, t.TempDir()
	store, err := control.OpenPebble(filepath.Join(dir, "control"), quiet)
	must(t, err)
	t.Cleanup(func() { store.Close() })
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, quiet)
	must(t, err)
	j, err := journal.Open(t.Context(), engine, relaytest.Tables{}, journal.Config{CacheBytes: 1, Retention: journal.Retention{Age: 1}}, quiet)
	must(t, err)
	t.Cleanup(func() { j.Close() })
	j.Retain("projector", 0)
	translator, err := envelopes.New(envelopes.Config{}, event.Source{SystemID: "1", Database: "shop"}, j)
	must(t, err)
	w.selectTypes(nil)
	w.config.Route, err = relay.NewRoute(rules)
	must(t, err)
	w.config.Translator = translator
	w.stores = Parts{Journal: j, Schemas: relaytest.Tables{}, Control: store, Now: func() time.Time { return w.now }}
	w.restart()
	return w
}

// restart drops everything that is only in memory.
func (w *world) restart() {
	var err error
	w.stores.Letters, err = deadletter.Open(w.t.Context(), w.stores.Control)
	must(w.t, err)
	w.Queue, err = Open(w.t.Context(), w.config, w.stores, quiet)
	must(w.t, err)
}

// write appends a transaction to the journal. Each event is a subject, optionally followed by a space and its data.
func (w *world) write(events ...string) []event.Event {
	n := len(w.written) + 1
	var all []event.Event
	for i, text := range events {
		subject, data, found := strings.Cut(text, " ")
		if !found {
			data = "{}"
		}
		content := fmt.Appendf(nil, `{"event_id":"e%d","type":"job.added","subject":%q,"data":%s}`, n+i, subject, data)
		all = append(all, event.Event{Op: event.Message, Prefix: envelopes.MessagePrefix, Ordinal: uint32(i), Content: content})
	}
	return w.commit(all)
}

// commit appends a transaction to the journal, and returns its events as they are read.
func (w *world) commit(events []event.Event) []event.Event {
	n := len(w.written) + 1
	part := journal.Part{Complete: true, Events: events,
		XID: uint32(n), CommitLSN: pglogrepl.LSN(n * 1000), EndLSN: pglogrepl.LSN(n*1000 + 50), CommitTime: w.now}
	j := w.stores.Journal
	_, err := j.Append(w.t.Context(), []journal.Part{part})
	must(w.t, err)
	batch, err := j.Read(w.t.Context(), j.Head().Offset.Sequence())
	must(w.t, err)
	w.written = append(w.written, batch.Parts[0].Events...)
	return batch.Parts[0].Events
}

func (w *world) publish(events ...string) { must(w.t, w.Handle(w.t.Context(), w.write(events...))) }

func (w *world) idOf(d Delivery) string {
	var e struct {
		ID string `json:"event_id"`
	}
	must(w.t, json.Unmarshal(d.Event, &e))
	return e.ID
}

// pull leases all available messages, compares the ids of their events, and returns their leases.
func (w *world) pull(want string) (leases []string) {
	w.t.Helper()
	deliveries, err := w.Pull(w.t.Context(), 100, 0)
	must(w.t, err)
	var got []string
	for _, d := range deliveries {
		got, leases = append(got, w.idOf(d)), append(leases, d.LeaseID)
	}
	if strings.Join(got, " ") != want {
		w.t.Fatalf("pulled %v, want %s", got, want)
	}
	return leases
}

func (w *world) accepted(refused []RefusedLease, err error) {
	w.t.Helper()
	if err != nil || len(refused) > 0 {
		w.t.Fatalf("refused %v, error %v", refused, err)
	}
}

func (w *world) letters() (all []deadletter.Letter) {
	must(w.t, w.stores.Letters.List(w.t.Context(), deadletter.Filter{}, func(l deadletter.Letter) error {
		all = append(all, l)
		return nil
	}))
	return all
}

// maintain does the work of Run once.
func (w *world) maintain() error {
	ctx := w.t.Context()
	return errors.Join(w.update(ctx, w.retain), w.update(ctx, w.copyHeld), w.update(ctx, w.retain))
}

// wantEmpty fails if the control store has anything of the queue but its cursor.
func (w *world) wantEmpty() {
	w.t.Helper()
	must(w.t, control.ListKeys(w.t.Context(), w.stores.Control, "queues/", func(key string) error {
		if key != "queues/work/cursor" {
			return fmt.Errorf("%s is left", key)
		}
		return nil
	}))
	if left := w.letters(); len(left) > 0 {
		w.t.Fatalf("dead letters are left: %+v", left)
	}
}

// selectTypes sets the consumer for the next start.
func (w *world) selectTypes(types map[string]int) {
	registry, err := contracts.Load(contracts.Config{})
	must(w.t, err)
	set, err := consumers.New(map[string]consumers.Config{"work": {Types: types}}, registry)
	must(w.t, err)
	w.config.Consumer, err = set.Get("work")
	must(w.t, err)
}
