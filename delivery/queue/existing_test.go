package queue

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

var existingTable = &row.Schema{
	ID: 1, Version: 1, OID: 101, Namespace: "public", Name: "jobs", Key: []int{0},
	Columns: []row.Column{{Name: "id", Type: row.Type{Name: "integer", Class: row.Int}}},
}

type existingSchemas struct{}

func (existingSchemas) Schema(uint32) (*row.Schema, bool) { return existingTable, true }

func newExistingWorld(t *testing.T, cfg Config, rules relay.Rules) *world {
	w := newWorld(t, cfg, rules)
	w.stores.Schemas = existingSchemas{}
	w.restart()
	return w
}

// existingRows returns the rows 1 to n at the end of the journal, and their ids.
func (w *world) existingRows(n int) (events []event.Event, ids []string) {
	for id := 1; id <= n; id++ {
		ev := event.Event{
			Op: event.Existing, Offset: w.stores.Journal.Head().Offset, Schema: existingTable, After: row.Of(new(strconv.Itoa(id))),
			Transaction: &event.Transaction{CommitLSN: 7, CommitTime: w.now},
		}
		events, ids = append(events, ev), append(ids, string(ev.AppendID(nil, event.Source{SystemID: "1"})))
	}
	return events, ids
}

func TestExistingRowsAreOrderedWithChanges(t *testing.T) {
	w := newExistingWorld(t, Config{}, relay.Rules{Key: "'all'", When: "subject != 'public.jobs/2'"})
	w.publish("a")
	rows, ids := w.existingRows(3)
	must(t, w.Handle(t.Context(), rows))
	w.publish("a")
	w.restart()
	w.accepted(w.Ack(t.Context(), w.pull("e1 "+ids[0]+" "+ids[2]+" e2")))
	must(t, w.stores.Control.List(t.Context(), keysOf("work").pieces(), func(key string, _ []byte) error {
		return fmt.Errorf("%s is left", key)
	}))
}

func TestExistingRowsWaitForRoomAndAreNotAddedTwice(t *testing.T) {
	w := newExistingWorld(t, Config{MaxMessages: 2}, relay.Rules{})
	rows, ids := w.existingRows(3)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- w.Handle(ctx, rows) }()
	devstack.Eventually(t, 30*time.Second, func() error {
		if stats := w.Stats(); stats.Waiting != 2 {
			return fmt.Errorf("%+v", stats)
		}
		return nil
	})
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Fatalf("a full queue took all rows: %v", err)
	}
	w.config.MaxMessages = 10
	w.restart()
	must(t, w.Handle(t.Context(), rows))
	w.pull(strings.Join(ids, " "))
}

func TestACrashWhileExistingRowsAreAddedLosesNone(t *testing.T) {
	for writes, crashed := 0, true; crashed; writes++ {
		w := newExistingWorld(t, Config{}, relay.Rules{})
		store := &crashingStore{Store: w.stores.Control, writes: -1}
		w.stores.Control = store
		w.restart()
		rows, ids := w.existingRows(2)
		store.writes = writes
		crashed = errors.Is(w.Handle(t.Context(), rows), errCrash)
		store.writes = -1
		w.restart()
		must(t, w.Handle(t.Context(), rows))
		w.pull(strings.Join(ids, " "))
	}
}
