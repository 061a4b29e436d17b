package sinktest

import (
	"errors"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

// relabel tests Store.Relabel.
func relabel(t *testing.T, s Sink) {
	store := s.Store
	g, first, second := promoted(t, s, 1), Order(1, "a", "before"), Order(2, "a", "after")
	put(t, g, 1, first)
	want, err := s.Store.Generations(t.Context())
	must(t, err)
	want[0].Hash, want[0].Binding, want[0].Definition, want[0].Epoch = "other", "binding", "text", "8-3"
	for range 2 {
		must(t, store.Relabel(t.Context(), s.Store, want[0]))
	}
	if got, err := s.Store.Generations(t.Context()); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %+v, %v; want %+v", got, err, want)
	}
	put(t, g, 2, second)
	s.want(t, "1", string(first.Body))
	s.want(t, "2", string(second.Body))
	if err := store.Relabel(t.Context(), s.Store, sink.Info{Number: 2}); !errors.Is(err, sink.ErrLost) {
		t.Errorf("a generation that does not exist: %v", err)
	}
	if !store.Fits(s.Store) {
		t.Error("the store does not fit itself")
	}
}

// idsWithPrefix tests a generation that is a sink.PrefixLister. Any other one passes.
func idsWithPrefix(t *testing.T, s Sink) {
	g := promoted(t, s, 1)
	lister, ok := g.(sink.PrefixLister)
	if !ok {
		return
	}
	d := Order(1, "a", "")
	for _, d.ID = range []string{"a:1", "b:", "b:é", "b1:1", "b_:1", "c:1"} {
		put(t, g, 1, d)
	}
	var got []string
	must(t, lister.IDsWithPrefix(t.Context(), "b:", func(id string) error {
		got = append(got, id)
		return nil
	}))
	if slices.Sort(got); !slices.Equal(got, []string{"b:", "b:é"}) {
		t.Errorf("got %q", got)
	}
}
