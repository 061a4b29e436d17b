package projectors

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"pgregory.net/rapid"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

// history has the state of every document after every commit. With it, a test can find a document that is older than
// the watermark read before it.
type history struct {
	mu     sync.Mutex
	tokens []pglogrepl.LSN
	states []map[string]string
}

func (h *history) add(token pglogrepl.LSN, state map[string]string) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.tokens, h.states = append(h.tokens, token), append(h.states, state)
}

// stale reports whether a body, read after a watermark, matches no state from that watermark on.
func (h *history) stale(mark pglogrepl.LSN, id, body string) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	from, found := slices.BinarySearch(h.tokens, mark)
	if !found {
		from--
	}
	for _, state := range h.states[max(from, 0):] {
		if state[id] == body {
			return false
		}
	}
	return true
}

// No document is older than the watermark read before it, and in the end all are correct. Rows are changed, moved,
// removed and truncated meanwhile; the runner is killed, and its sink fails.
func TestNoDocumentIsOlderThanTheWatermark(t *testing.T) {
	testplan.Subject(t, "views/documents")
	t.Run("joined", func(t *testing.T) { testNoDocumentIsOlder(t, compile(t, customerView), (*rowSet).documents) })
	t.Run("by row", func(t *testing.T) { testNoDocumentIsOlder(t, compile(t, plainOrderView), (*rowSet).plain) })
}

func testNoDocumentIsOlder(t *testing.T, view *views.View, documents func(*rowSet) map[string]string) {
	rapid.Check(t, func(rt *rapid.T) {
		s, sink, past := newSource(t, view), newMemory(), &history{}
		rows := newRowSet()
		commit := func(transactions int, draw func() []change) pglogrepl.LSN {
			batch := make([][]change, transactions)
			for i := range batch {
				batch[i] = draw()
				// The state is recorded before the watermark can reach it.
				rows.apply(batch[i])
				past.add(pglogrepl.LSN(s.lsn.Load()+16*uint64(i+1)), documents(rows))
			}
			return s.commitBatch(batch...)
		}
		commit(1, func() []change {
			return []change{insert(customers, "1", "a"), insert(customers, "2", "b"), insert(customers, "3", "c")}
		})
		small := func(c *Config) {
			c.PieceDocuments, c.CheckpointEvents, c.RoundKeys = rapid.IntRange(1, 2).Draw(rt, "piece"), rapid.IntRange(1, 5).Draw(rt, "checkpoint events"), 2
			c.Workers = rapid.IntRange(1, 4).Draw(rt, "workers")
			c.Memory = NewMemory(1 << 20) // no room for more keys
			c.StallMax = rapid.SampledFrom([]time.Duration{1, time.Minute}).Draw(rt, "stall max")
		}
		var r *Runner
		var watched sync.Mutex
		watch := func() {
			watched.Lock()
			now := r
			watched.Unlock()
			mark, _ := now.Watermark()
			if mark.LSN == 0 {
				return
			}
			for id := range 3 {
				id := fmt.Sprint(id + 1)
				if body := sink.document(id); past.stale(mark.LSN, id, body) {
					t.Errorf("watermark %s, document %s is %q", mark.LSN, id, body)
				}
			}
		}
		// Each cycle ends with a gap without faults. The gap grows, because a stalled round is repeated as a whole, and
		// would never end if it had more calls than a fixed gap.
		faults := rapid.SliceOfN(rapid.IntRange(0, 7), 20, 20).Draw(rt, "faults")
		n, gap := 0, 8
		fault := func(kind int, text, operation string) error {
			sink.mu.Lock()
			defer sink.mu.Unlock()
			if n++; n == len(faults)+gap {
				n, gap = 0, gap+1
			}
			if n < len(faults) && faults[n] == kind {
				return fmt.Errorf("%s: %s", operation, text)
			}
			return nil
		}
		sink.before = func(operation string) error { return fault(0, "not done", operation) }
		sink.after = func(operation string) error {
			watch()
			return fault(1, "outcome unknown", operation)
		}
		restart := func(stop func() error) func() error {
			if stop != nil {
				_ = stop()
			}
			watched.Lock()
			r = s.runner(view, sink, small)
			watched.Unlock()
			return s.run(r)
		}
		stop := restart(nil)
		defer func() {
			_ = stop()
			s.close()
		}()
		for range rapid.IntRange(1, 25).Draw(rt, "commits") {
			transactions := rapid.SampledFrom([]int{1, 1, 1, 1, 2, 3}).Draw(rt, "transactions")
			token := commit(transactions, func() []change { return rows.draw(rt) })
			switch rapid.IntRange(0, 9).Draw(rt, "then") {
			case 0:
				stop = restart(stop)
			case 1, 2:
				s.reach(r, token)
				watch()
			case 3:
				s.mirror.Advance(pglogrepl.LSN(s.lsn.Add(8)))
			}
		}
		s.reach(r, pglogrepl.LSN(s.lsn.Load()))
		watch()
		want := s.documents(view)
		wantDocuments(t, sink, want)
		for id, body := range documents(rows) {
			if want[id] != body {
				t.Errorf("the test's own model has %s for document %s, the mirror %s", body, id, want[id])
			}
		}
		if t.Failed() {
			rt.FailNow()
		}
	})
}

// rowSet is a model of the tables, and composes documents in its own way.
type rowSet struct {
	customers map[string]string    // name
	orders    map[string][2]string // customer, status
	items     map[[2]string]string // sku
	serial    int
}

func newRowSet() *rowSet {
	return &rowSet{customers: map[string]string{}, orders: map[string][2]string{}, items: map[[2]string]string{}}
}

func (m *rowSet) draw(rt *rapid.T) (changes []change) {
	next := func() string { m.serial++; return fmt.Sprint("v", m.serial) }
	one := func(label string) string { return fmt.Sprint(rapid.IntRange(1, 3).Draw(rt, label)) }
	shadow := m.clone()
	for range rapid.IntRange(1, 3).Draw(rt, "changes") {
		var c change
		customer, order, line := one("customer"), one("order"), one("line")
		switch rapid.IntRange(0, 9).Draw(rt, "kind") {
		case 0:
			c = insert(customers, customer, next())
			if _, ok := shadow.customers[customer]; ok {
				c = update(customers, customer, next())
			}
		case 1:
			if _, ok := shadow.customers[customer]; !ok {
				continue
			}
			c = remove(customers, customer)
		case 2, 3, 4:
			c = insert(orders, order, customer, next())
			if _, ok := shadow.orders[order]; ok {
				c = update(orders, order, customer, next())
			}
		case 5:
			if _, ok := shadow.orders[order]; !ok {
				continue
			}
			c = remove(orders, order)
		case 6, 7:
			c = insert(items, order, line, next())
			if _, ok := shadow.items[[2]string{order, line}]; ok {
				c = update(items, order, line, next())
			}
		case 8:
			if _, ok := shadow.items[[2]string{order, line}]; !ok {
				continue
			}
			c = remove(items, order, line)
		case 9:
			if rapid.IntRange(0, 3).Draw(rt, "rarely") > 0 {
				continue
			}
			c = truncate(rapid.SampledFrom([]*row.Schema{customers, orders, items}).Draw(rt, "table"))
		}
		shadow.apply([]change{c})
		changes = append(changes, c)
	}
	if len(changes) == 0 {
		changes = append(changes, insert(unrelated, next()))
	}
	return changes
}

func (m *rowSet) clone() *rowSet {
	c := newRowSet()
	maps.Copy(c.customers, m.customers)
	maps.Copy(c.orders, m.orders)
	maps.Copy(c.items, m.items)
	return c
}

func (m *rowSet) apply(changes []change) {
	for _, c := range changes {
		values := c.after
		if values == nil {
			values = c.before
		}
		v := func(i int) string { return string(values.Column(i).Text) }
		gone := c.op == event.Delete
		switch {
		case c.op == event.Truncate && c.schema == customers:
			clear(m.customers)
		case c.op == event.Truncate && c.schema == orders:
			clear(m.orders)
		case c.op == event.Truncate && c.schema == items:
			clear(m.items)
		case c.schema == customers && gone:
			delete(m.customers, v(0))
		case c.schema == customers:
			m.customers[v(0)] = v(1)
		case c.schema == orders && gone:
			delete(m.orders, v(0))
		case c.schema == orders:
			m.orders[v(0)] = [2]string{v(1), v(2)}
		case c.schema == items && gone:
			delete(m.items, [2]string{v(0), v(1)})
		case c.schema == items:
			m.items[[2]string{v(0), v(1)}] = v(2)
		}
	}
}

// plain returns the documents of plainOrderView.
func (m *rowSet) plain() map[string]string {
	found := map[string]string{}
	for id, o := range m.orders {
		found[id] = fmt.Sprintf(`{"id":%q,"customer":%q,"status":%q}`, id, o[0], o[1])
	}
	return found
}

// documents returns the documents of customerView.
func (m *rowSet) documents() map[string]string {
	found := map[string]string{}
	for id, name := range m.customers {
		body, comma := fmt.Sprintf(`{"id":%q,"name":%q,"orders":[`, id, name), ""
		for _, order := range []string{"1", "2", "3"} {
			o, ok := m.orders[order]
			if !ok || o[0] != id {
				continue
			}
			body += fmt.Sprintf(`%s{"id":%q,"status":%q,"items":[`, comma, order, o[1])
			comma = ""
			for _, line := range []string{"1", "2", "3"} {
				if sku, ok := m.items[[2]string{order, line}]; ok {
					body += fmt.Sprintf(`%s{"line":%q,"sku":%q}`, comma, line, sku)
					comma = ","
				}
			}
			body += "]}"
			comma = ","
		}
		found[id] = body + "]}"
	}
	return found
}
