package sinktest

import (
	"testing"

	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// UpgradeFilled checks that the store's generation 1 lacks the present layout, and replaces it by a copy.
func UpgradeFilled(t *testing.T, view *views.View, store sink.Store) {
	t.Helper()
	if has, err := store.HasLayout(t.Context(), 1); has || err != nil {
		t.Fatalf("the earlier generation has the present layout: %t, %v", has, err)
	}
	for range 2 { // the second call finds nothing to do
		if err := projectors.UpgradeFilled(t.Context(), projectors.Config{}, view, store); err != nil {
			t.Fatal(err)
		}
	}
	if infos, err := store.Generations(t.Context()); err != nil || len(infos) != 1 || infos[0].Number != 2 || infos[0].IsEarlier() {
		t.Fatalf("generations after the copy: %+v, %v", infos, err)
	}
}
