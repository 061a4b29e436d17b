package projectors

import (
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// numberedOrderView cannot compose the orders whose status is no number.
const numberedOrderView = `
view: order
from: public.orders
fields: {id: , number: {cel: "int(row.status)"}}
search: {}
`

// refuseIDs makes a sink refuse documents for good.
func refuseIDs(store *memory, ids string) {
	store.script(nil, func(d views.Document) error {
		if strings.Contains(ids, d.ID) {
			return sink.Permanentf("mapping conflict")
		}
		return nil
	})
}

func wantMissing(t *testing.T, r *Runner, err error, missing int64, reason, command string) {
	t.Helper()
	refusal, ok := errors.AsType[*MissingError](err)
	if !ok || refusal.Missing != missing || !strings.Contains(refusal.Reason, reason) || !strings.HasSuffix(sink.Hint(err), command) {
		t.Fatalf("%v, with the hint %q", err, sink.Hint(err))
	}
	if got := r.Status().Refused; got != refusal {
		t.Errorf("the status has %+v", got)
	}
}

// The draft cannot be composed either, but readers do not see it now.
func TestUncomposableDocumentsStopAPromotion(t *testing.T) {
	old, changed := compile(t, orderView), compile(t, numberedOrderView)
	s, sink := newSource(t, old), newMemory()
	r := s.runner(old, sink)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "7"), insert(orders, "2", "1", "new"), insert(orders, "3", "1", "paid"), insert(orders, "4", "1", "draft")))
	following(t, r)
	next := Definition{View: changed, Store: sink}
	wantMissing(t, r, r.Redefine(t.Context(), next, nil), 2, "field number", "apply --allow-missing")
	if _, numbers := sink.held(); len(numbers) != 1 || s.letters.Count("order.memory-g2") != 0 {
		t.Errorf("generations %v, and %d letters of the refused one", numbers, s.letters.Count("order.memory-g2"))
	}
	s.reach(r, s.commit(update(orders, "1", "1", "8")))
	wantDocuments(t, sink, s.documents(old))

	check(t, r.Redefine(AllowMissing(t.Context()), next, nil))
	if status := r.Status(); status.Parked != 3 || status.Refused != nil || len(sink.documents()) != 1 {
		t.Errorf("%d documents, %+v", len(sink.documents()), status)
	}
	check(t, r.Rebuild(t.Context(), nil)) // the live generation lacks the same documents
}

func TestRefusedDocumentsStopARebuildAndARollback(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new"), insert(orders, "2", "1", "new")))
	following(t, r)
	refuseIDs(sink, "2")
	wantMissing(t, r, r.Rebuild(t.Context(), nil), 1, "mapping conflict", "rebuild --allow-missing order")
	check(t, r.Rebuild(AllowMissing(t.Context()), nil))
	refuseIDs(sink, "")
	check(t, r.Rebuild(t.Context(), nil))
	wantMissing(t, r, r.Rollback(t.Context(), nil), 1, "mapping conflict", "--rollback --allow-missing order")
	wantDocuments(t, sink, s.documents(view))
	check(t, r.Rollback(AllowMissing(t.Context()), nil))
}

// The live generation cannot be followed. Readers keep it, and the runner waits for a person.
func TestRefusedRepairIsNotRepeated(t *testing.T) {
	view := compile(t, orderView)
	s, sink := newSource(t, view), newMemory()
	r := s.runner(view, sink)
	stop := s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new"), insert(orders, "2", "1", "new")))
	_ = stop()
	refuseIDs(sink, "2")
	live, _ := sink.held()
	live.checkpoint.JournalID = "other"
	r = s.runner(view, sink)
	s.run(r)
	eventually(t, "pending", func() bool { return r.Status().State == StatePending })
	if r.ForgetRefusal(); r.Status().Refused == nil || r.Outdated() {
		t.Errorf("%+v", r.Status())
	}
	wantDocuments(t, sink, s.documents(view))
	eventually(t, "a rebuild", func() bool { return r.Rebuild(AllowMissing(t.Context()), nil) == nil })
	s.reach(r, s.commit(update(orders, "1", "1", "paid")))
}
