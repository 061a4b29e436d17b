package mirror

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/internal/row"
)

// newestRegistry has the definitions of one table.
type newestRegistry struct{ registry }

func (r *newestRegistry) Latest(uint32) (*row.Schema, bool) { return r.Schema(uint32(len(r.byID))) }

func (r *newestRegistry) numbered(columns ...string) *row.Schema {
	s := r.define(1, "orders", columns...)
	for i := range s.Columns {
		s.Width++
		s.Columns[i].Number = s.Width
	}
	return s
}

func TestIndexOfAnotherColumnIsNotUsed(t *testing.T) {
	r := &newestRegistry{}
	m, err := Open(Config{Dir: t.TempDir()}, r, slog.New(slog.DiscardHandler))
	must(t, err)
	defer m.Close()
	before, byName := r.numbered("id", "a", "b"), Index{OID: 1, Columns: []string{"a"}}
	loadAll(t, m, before)
	must(t, m.EnsureIndexes(t.Context(), []Index{byName}))
	commit(t, m, 1, insert(before, 10, "1", "x", "y"), insert(before, 10, "2", "y", "x"))

	swapped := r.numbered("id", "b", "a")
	s := snapshot(t, m)
	defer s.Close()
	none := func([]byte) error { return nil }
	for _, ix := range []Index{byName, byName.In(swapped)} {
		for _, err := range []error{s.LookupKeys(ix, keyOf("x"), none), s.Groups(ix, nil, none)} {
			if !errors.Is(err, ErrNoIndex) {
				t.Errorf("columns %v: got %v, want ErrNoIndex", ix.Identities, err)
			}
		}
	}

	must(t, m.EnsureIndexes(t.Context(), []Index{byName.In(before), byName.In(swapped)}))
	got := slices.Concat(lookup(t, m, byName.In(before), "x"), lookup(t, m, byName.In(swapped), "x"), lookup(t, m, byName, "x"))
	if want := []string{`"1"`, `"2"`, `"2"`}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func (w *summarized) isRight(ix Index) bool {
	s := snapshot(w.t, w.Mirror)
	defer s.Close()
	right, err := s.CheckIndex(w.t.Context(), ix)
	must(w.t, err)
	return right
}

func TestDamagedIndexIsFoundAndRebuilt(t *testing.T) {
	for _, nulls := range []bool{false, true} {
		w := openSummarized(t, Config{})
		ix := Index{OID: 1, Columns: []string{"tag"}, Nulls: nulls}
		must(t, w.EnsureIndexes(t.Context(), []Index{ix}))
		w.apply(w.put("s", 1, "a", "x"), w.put("s", 2, null, "x"))
		entry := func(tag, id string) []byte {
			return spaceKey(spaceIndex, w.find(w.declared.Load(), ix).ID, keyOf(tag, "s", id))
		}
		for name, damage := range map[string]func() error{
			"missing": func() error { return w.db.Delete(entry("a", "1"), nil) },
			"extra":   func() error { return w.db.Set(entry("a", "9"), nil, nil) },
			"moved": func() error {
				return errors.Join(w.db.Delete(entry("a", "1"), nil), w.db.Set(entry("b", "1"), nil, nil))
			},
		} {
			if must(t, damage()); w.isRight(ix) {
				t.Errorf("nulls %t: the %s entry is not found", nulls, name)
			}
			ctx, cancel := context.WithCancel(t.Context())
			err := w.build(ctx, func() ([]*index, error) { cancel(); return w.declareAgain(ix) }, nil)
			if !errors.Is(err, context.Canceled) {
				t.Fatalf("interrupted rebuild: %v", err)
			}
			lookup(t, w.Mirror, ix, "a") // readers still have an index
			must(t, w.RebuildIndex(t.Context(), ix))
			if n := len(w.declared.Load().Indexes); !w.isRight(ix) || n != 1 {
				t.Errorf("nulls %t: the %s entry is not repaired, or %d indexes are left", nulls, name, n)
			}
		}
	}
}

func TestDamagedSummaryIsFound(t *testing.T) {
	w := openSummarized(t, Config{})
	w.index()
	w.shopOf("a", 50)
	for _, spec := range []*SummarySpec{w.byShop, w.byTag} {
		inHead := func(change func(*head)) func([]byte) error {
			return func(prefix []byte) error {
				h, err := readHead(w.db, spec, prefix)
				change(&h)
				return errors.Join(err, w.db.Set(headKey(prefix), h.encode(), nil))
			}
		}
		for name, damage := range map[string]func(prefix []byte) error{
			"nothing":    func([]byte) error { return nil },
			"total":      inHead(func(h *head) { h.totals = []byte{2} }),
			"first rows": inHead(func(h *head) { h.orders[0].first = h.orders[0].first[1:] }),
			"head":       func(p []byte) error { return w.db.Set(headKey(p), []byte{1}, nil) },
			"order":      func(p []byte) error { return w.db.Set(append(orderPrefix(p, 0), 'z'), nil, nil) },
			"distinct":   func(p []byte) error { return w.db.Set(distinctKey(p, 0, "0000001"), []byte{4}, nil) },
		} {
			must(t, w.DropSummaries(1))
			w.fill(spec, "a")
			must(t, damage(w.summaries.all()[spec.Signature].prefix(keyOf("a"))))
			s := snapshot(t, w.Mirror)
			right, err := s.CheckSummaries(t.Context(), spec)
			if must(t, errors.Join(err, s.Close())); right != (name == "nothing") {
				t.Errorf("by %s, with %s damaged: right is %t", spec.Signature, name, right)
			}
		}
	}
}
