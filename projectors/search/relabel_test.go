package search

import (
	"errors"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// The field that orders ids keeps the first hash in its name: for this process, for another one, and in a rebuild.
func TestSearchAfterRelabel(t *testing.T) {
	const sections = "search: {}\naccess: prepared"
	c, old, next := client(t), notesView(t, sections), notesView(t, sections+"\nwhere: doc.note != ''")
	first := c.Store(old)
	g, err := first.Create(t.Context(), sink.Info{Number: 1, Hash: old.Hash()})
	if err := errors.Join(err, first.Promote(t.Context(), 1)); err != nil {
		t.Fatal(err)
	}
	put(t, g, 1, doc("1", `{"tenant":"acme"}`), doc("2", `{"tenant":"acme"}`))
	pages := []query.Query{{After: 1, Size: 1}, ofAcme(query.Query{After: 1, Size: 1})}
	for i := range pages {
		pages[i].Cursor = found(t, first, pages[i]).Cursor
	}
	s := first.Redefined(next)
	if !s.Fits(first) || c.Store(notesView(t, "search: {}")).Fits(first) {
		t.Error("only the store with the same mapping must fit")
	}
	other := clientOf(t, c.cfg).Store(next)
	relabeled := s.Relabel(t.Context(), first, sink.Info{Number: 1, Hash: next.Hash()})
	if _, err := other.Generations(t.Context()); err != nil || relabeled != nil {
		t.Fatal(err, relabeled)
	}
	for _, q := range pages {
		if got := ids(found(t, s, q).Hits); !slices.Equal(got, []string{"2"}) {
			t.Errorf("second page: %v", got)
		}
	}
	if got := found(t, other, ofAcme(query.Query{})).Total; got != 2 {
		t.Errorf("another process finds %d documents", got)
	}
	live(t, s, 2)
	found(t, other, ofAcme(query.Query{}))
}
