package views

import (
	"errors"
	"log/slog"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
)

// rowCounter counts the rows that a mirror reads, because it asks for the definition of each.
type rowCounter struct {
	world *world
	rows  atomic.Int64
}

func (c *rowCounter) Schema(id uint32) (*row.Schema, bool) {
	c.rows.Add(1)
	return c.world.Schema(id)
}

// countingWorld returns a world in which orders is loaded, and the counter of its reads.
func countingWorld(t *testing.T, v *View) (*world, *rowCounter) {
	w := newWorld(t)
	counter := &rowCounter{world: w}
	m, err := mirror.Open(mirror.Config{Dir: t.TempDir()}, counter, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	w.mirror = m
	t.Cleanup(func() {
		if err := m.Close(); err != nil {
			t.Error(err)
		}
	})
	if err := errors.Join(m.EnsureIndexes(t.Context(), v.Indexes()), m.StartLoad(orders, nil), m.FinishLoad(t.Context(), orders.OID)); err != nil {
		t.Fatal(err)
	}
	return w, counter
}

// A change in a large group reads a few rows: to apply it, to find its documents, and to compose them.
func TestLargeGroupsReadFewRows(t *testing.T) {
	const rows, mostReads = 5000, 12
	v := compileViews(t, groupViews)[0]
	w, counter := countingWorld(t, v)
	var events []*event.Event
	for n := range 2 * rows {
		r := sale(n, "1", "paid")
		if n >= rows {
			delete(r, "customer_id")
		}
		events = append(events, w.insert("orders", r))
	}
	w.commit(events...)
	known, unknown := "2026-03-29:1", "2026-03-29:%N"
	if w.compose(v, known); counter.rows.Load() < rows {
		t.Fatalf("a scan of %d rows was counted as %d", rows, counter.rows.Load())
	}
	w.compose(v, unknown)
	for more := true; more; { // the scans have requested summaries
		var err error
		if more, err = w.mirror.FillSummary(); err != nil {
			t.Fatal(err)
		}
	}
	update := func(id int, r record) *event.Event { return w.update("orders", textKey(strconv.Itoa(id)), r) }
	for _, c := range []struct {
		name   string
		change func() *event.Event
		ids    []string
	}{
		{"one more order", func() *event.Event { return w.insert("orders", sale(2*rows, "1", "paid")) }, []string{known}},
		{"a deletion", func() *event.Event { return w.remove("orders", textKey("0")) }, []string{known}},
		{"a draft", func() *event.Event { return update(rows, record{"status": "draft"}) }, []string{unknown}},
		{"a move to null", func() *event.Event { return update(1, record{"customer_id": "NULL"}) }, []string{unknown, known}},
		{"a move to the next day", func() *event.Event { return update(2, record{"created_at": "2026-03-29 22:00:00+00"}) }, []string{known, "2026-03-30:1"}},
		{"a customer", func() *event.Event { return w.insert("customers", record{"id": "1", "name": "Ada"}) }, []string{known, "2026-03-30:1"}},
	} {
		counter.rows.Store(0)
		ids, all := w.affected(v, w.commit(c.change()))
		if all || !slices.Equal(ids, c.ids) {
			t.Errorf("%s affects %q (all: %t), want %q", c.name, ids, all, c.ids)
		}
		want := expectedGroups(w, v.Name())
		for _, id := range ids {
			if got := w.compose(v, id); got != want[id] {
				t.Errorf("after %s, %s is %s, want %s", c.name, id, got, want[id])
			}
		}
		if n := counter.rows.Load(); n > mostReads {
			t.Errorf("%s reads %d rows, want at most %d", c.name, n, mostReads)
		}
	}
}
