package folds

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/testplan"
)

const orders = `
fold: orders
category: order
columns: {status: text, total: "numeric(12,2)", items: integer, paid_at: timestamptz, note: text}
on:
  order.placed: {status: "'placed'", total: data.total, items: "0"}
  order.grown:
    total: "(state.total == null ? 0.0 : state.total) + double(data.by)"
    items: "(state.items == null ? 0 : state.items) + 1"
  order.paid:   {status: "'paid'", paid_at: event.recorded_at}
  order.noted:  {note: "data.text.upperAscii()"}
  order.gone:   {delete: true}
`

// changedOrders is another fold of the same events.
const changedOrders = `
fold: orders
category: order
columns: {status: text, events: jsonb}
on:
  order.placed: {status: "'new'", events: "[event.type]"}
  order.paid:   {status: "'done'", events: "state.events == null ? [event.type] : state.events + [event.type]"}
`

// TestFollowsTheEventStore compares folds with a replay of all events of the source. It does so while several
// connections append, change and delete, and after the mirror has lost what the journal has. It also does so with
// another definition, after the fold was not declared for a while, and while the event store is loaded again.
func TestFollowsTheEventStore(t *testing.T) {
	w := newWorld(t)
	seed := testplan.Seed(t)
	w.traffic(seed, 40) // is loaded
	w.start(orders)
	w.traffic(seed+1, 40) // comes while that is built
	if rows := w.compare(); rows == 0 {
		t.Fatal("there are no rows")
	}
	w.traffic(seed+2, 40)
	w.stop()

	// A crash between the journal's append and the mirror's commit: the mirror is older than the journal.
	older := filepath.Join(t.TempDir(), "mirror")
	w.check(os.CopyFS(older, os.DirFS(filepath.Join(w.dir, "mirror"))))
	w.start(orders)
	w.traffic(seed+3, 40)
	w.compare()
	w.stop()
	w.check(os.RemoveAll(filepath.Join(w.dir, "mirror")), os.Rename(older, filepath.Join(w.dir, "mirror")))
	w.start(orders)
	w.compare()
	w.stop()

	w.start(changedOrders)
	w.traffic(seed+4, 30)
	w.compare()
	w.stop()

	w.start("")
	w.traffic(seed+5, 30)
	w.reach()
	w.stop()
	w.start(changedOrders)
	w.compare()
	w.check(w.tables.Reload(w.t.Context(), w.cfg.Tables)) // while more comes
	w.traffic(seed+6, 30)
	w.compare()
	w.db.Exec("TRUNCATE lanternist.events")
	if rows := w.compare(); rows != 0 {
		t.Errorf("%d rows after a TRUNCATE", rows)
	}
	w.stop()
}

// traffic appends, changes and deletes events from several connections.
func (w *world) traffic(seed uint64, steps int) {
	w.t.Helper()
	var writers sync.WaitGroup
	for writer := range 3 {
		random := rand.New(rand.NewPCG(seed, uint64(writer)))
		conn, err := pgx.Connect(w.t.Context(), w.db.URL())
		w.check(err)
		defer conn.Close(w.t.Context())
		writers.Go(func() {
			for range steps {
				stream := fmt.Sprintf("order-%d", random.IntN(20))
				if random.IntN(10) == 0 {
					stream = "cart-1"
				}
				sql, args := "SELECT lanternist.append($1, -1, $2)", []any{stream, someEvents(random)}
				switch random.IntN(25) {
				case 0:
					sql, args = "DELETE FROM lanternist.events WHERE stream = $1", args[:1]
				case 1:
					sql, args = `UPDATE lanternist.events SET data = '{"total": 1.50, "by": 3, "text": "erased"}' WHERE stream = $1`, args[:1]
				}
				if _, err := conn.Exec(w.t.Context(), sql, args...); err != nil {
					w.t.Errorf("%s: %v", sql, err)
				}
			}
		})
	}
	writers.Wait()
}

// someEvents returns one or more events, now and then more than a batch has room for.
func someEvents(random *rand.Rand) string {
	all := []string{
		`{"type": "order.placed", "data": {"total": 12.50}}`, `{"type": "order.grown", "data": {"by": 0.1}}`, `{"type": "order.grown", "data": {"by": 2}}`,
		`{"type": "order.paid"}`, `{"type": "order.noted", "data": {"text": "hello"}}`, `{"type": "order.seen"}`,
	}
	switch random.IntN(40) {
	case 0:
		return `[{"type": "order.gone"}]`
	case 1:
		return `[{"type": "order.noted", "data": {"text": 7}}]` // cannot be applied
	}
	n := 1 + random.IntN(3)
	if random.IntN(40) == 0 {
		n = 300
	}
	text := ""
	for range n {
		text += "," + all[random.IntN(len(all))]
	}
	return "[" + text[1:] + "]"
}
