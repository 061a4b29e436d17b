package copies

import (
	"testing"
	"time"
)

// TestDiscard: discarded copies are gone at once, whatever their age, and also if they were removed before. Objects
// that other copies share stay.
func TestDiscard(t *testing.T) {
	w := newWorld(t, Config{})
	put := func(offset int, sealed, own string) {
		w.files(map[string]string{"shared": "same", "own": own})
		if _, err := w.Put(t.Context(), w.dir, Manifest{Offset: 1, Sealed: Sealed{Rules: sealed}, Made: time.Now().UTC().Add(time.Duration(offset))}, nil); err != nil {
			t.Fatal(err)
		}
	}
	put(1, "", "removed before")
	if _, err := w.Prune(t.Context(), 0); err != nil {
		t.Fatal(err)
	}
	put(2, "", "clear")
	put(3, "rules", "sealed")
	clear := func(m *Manifest) bool { return m.Sealed.Rules != "rules" }
	pruned, err := w.Discard(t.Context(), clear)
	if err != nil || pruned.Checkpoints != 1 || pruned.Objects != 2 {
		t.Fatalf("%+v, %v", pruned, err)
	}
	left := w.list()
	if len(left) != 1 || len(w.objects("objects")) != 2 || len(w.objects("removed")) != 0 {
		t.Fatalf("%d copies, %d contents and %d memories are left", len(left), len(w.objects("objects")), len(w.objects("removed")))
	}
	if got := w.restored(left[0]); got["own"] != "sealed" || got["shared"] != "same" {
		t.Errorf("the copy that is left gives back %q", got)
	}
	if pruned, err := w.Discard(t.Context(), clear); err != nil || pruned != (Pruned{}) {
		t.Errorf("again: %+v, %v", pruned, err)
	}
}
