package projectors

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// An erasure relies on the tables of a letter, so they must include the joined ones.
func TestLetterHasTheTablesOfItsView(t *testing.T) {
	view := compile(t, orderView)
	s, store := newSource(t, view), newMemory()
	r := s.runner(view, store)
	s.run(r)
	s.reach(r, s.commit(insert(orders, "1", "1", "new")))
	store.script(nil, func(d views.Document) error {
		if strings.Contains(string(d.Body), "poison") {
			return sink.Permanentf("mapping conflict")
		}
		return nil
	})
	s.reach(r, s.commit(update(orders, "1", "1", "poison")))
	if got := onlyLetter(t, s, r).Tables; !slices.Contains(got, orders.OID) || !slices.Contains(got, customers.OID) {
		t.Errorf("the letter has the tables %v, want %d and %d among them", got, orders.OID, customers.OID)
	}
}
