package audit

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/privacy"
)

var ann = privacy.Subject{Kind: "customer", ID: "42"}

// forget destroys the key of a subject, as package erasure does.
func (w *world) forget(who privacy.Subject) {
	w.t.Helper()
	key, found, err := w.keys.Find(who.Name())
	must(w.t, err)
	if !found {
		w.t.Fatalf("%s has no key", who)
	}
	_, err = w.keys.DestroyAgain(key.Ref)
	must(w.t, err)
	w.Journal.Forget()
}

// After an erasure the index has the events that the journal has, and no data of the subject. This includes events that
// rules made of several rows, replays, and events that were read before the erasure. The data of others is there.
func TestErasure(t *testing.T) {
	w := newWorld(t, Config{})
	const hers, his = "ann-secret", "bob-secret"
	w.commit("2026-11-01T00:00:00Z", insert(customers, 42, "DE", hers+"-1"), insert(customers, 43, "DE", his+"-1"))
	w.commit("2026-12-01T00:00:00Z", update(customers, values(42, "DE", hers+"-1"), values(42, "FR", hers+"-2")),
		update(customers, values(43, "DE", his+"-1"), values(43, "FR", his+"-2")))
	w.commit("2026-12-02T00:00:00Z", insert(orders, 1, 42, "1", nil), insert(parcels, 7, 1, 42, hers+"-3"))
	w.commit("2026-12-02T00:00:00Z", insert(orders, 2, 43, "2", nil), insert(parcels, 8, 2, 43, his+"-3"))
	w.commit("2026-12-03T00:00:00Z", update(parcels, values(7, 1, 42, hers+"-4"), values(7, 1, 43, his+"-4"))) // it changes hands
	w.run()
	everything := func() string {
		must(t, w.refresh(t.Context()))
		return w.raw(http.MethodPost, "/"+w.pattern()+"/_search", map[string]any{"size": 1000})
	}
	if before := everything(); strings.Count(before, hers) < 5 {
		t.Fatalf("before the erasure there is\n%s", before)
	}
	found, err := w.Find(t.Context(), ann)
	if err != nil || fmt.Sprint(found.Counts) != "[{events 6}]" {
		t.Errorf("before the erasure there is %+v, %v", found, err)
	}

	var underway []event.Event // read before the erasure, and written after it
	for at := w.Journal.First(); at <= w.Journal.Head().Offset.Sequence(); at++ {
		b, err := w.Journal.Read(t.Context(), at)
		must(t, err)
		for _, p := range b.Parts {
			underway = append(underway, p.Events...)
		}
	}
	w.forget(ann)
	erased, err := w.Erase(t.Context(), ann)
	if err != nil || fmt.Sprint(erased.Counts) != "[{events 6}]" {
		t.Errorf("erased %+v, %v", erased, err)
	}
	check := func(when string) {
		t.Helper()
		if after := everything(); strings.Contains(after, hers) || !strings.Contains(after, his+"-1") || !strings.Contains(after, his+"-3") || !strings.Contains(after, his+"-4") {
			t.Errorf("%s there is\n%s", when, after)
		}
		if got, want := w.found(Query{}), w.journaled(); !slices.Equal(got, want) {
			t.Errorf("%s: got\n%s\nwant\n%s", when, strings.Join(got, "\n"), strings.Join(want, "\n"))
		}
	}
	check("after the erasure")
	must(t, w.Handle(t.Context(), underway))
	check("after what was on its way")
	_, err = w.projector.Replay(t.Context(), projectors.ReplayRange{}, nil)
	must(t, err)
	check("after a replay")
	if found, err = w.Find(t.Context(), ann); err != nil || fmt.Sprint(found.Counts) != "[{events 0}]" {
		t.Errorf("after the erasure there is %+v, %v", found, err)
	}
}
