package consumers

import (
	"fmt"
	"testing"
)

func TestRefilter(t *testing.T) {
	w := newWorld(t)
	w.load(w.items, 1, "a")
	w.send() // without a filter, as release 0.5.0 stores it
	finish := func() {
		w.restart()
		w.await(done)
	}
	finish()
	first := w.run.Load().Started
	// change opens the sender as a start does. It checks the state of the run, its earlier filter, and Refiltered.
	change := func(filter, want string) {
		t.Helper()
		w.open()
		w.Select(Selection{Ledger: w.items.QualifiedName(), Filter: filter})
		must(t, w.Refilter(t.Context()))
		r := w.run.Load()
		changed, known := w.Refiltered(r.Started)
		if got := fmt.Sprintf("%s %q %t %t", r.State, w.Earlier(), changed, known); got != want {
			t.Fatalf("filter %s: %s, want %s", filter, got, want)
		}
	}
	change("a", `done "" false false`)
	change("a", `done "" false false`)
	change("b", `running "a" true true`)
	change("b", `running "a" true true`)
	if changed, known := w.Refiltered(first); !changed || known {
		t.Errorf("the rows of an earlier run have %t %t, want true false", changed, known)
	}
	change("a", `running "" true false`)
	must(t, w.Cancel(t.Context()))
	must(t, w.Start(t.Context(), nil))
	change("a", `running "" true false`)
	finish()
	change("a", `done "" true false`)
	must(t, w.Start(t.Context(), nil))
	change("a", `running "" false false`)
}
