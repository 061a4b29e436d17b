package sinkreader

import (
	"strconv"
	"testing"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/internal/testing/testplan"
	"github.com/lanternist/lanternist/projectors"
)

func TestListsMarkOutdatedDocuments(t *testing.T) {
	w := newWorld(t, false)
	w.apply(withLookup)
	w.build(sinks.Postgres, withLookup, projectors.Info{Number: 1}, "new")
	w.await("orders?status=new", 200, `"new"}}]}`)
	store, err := deadletter.Open(t.Context(), w.store)
	must(t, err)
	must(t, store.Park(t.Context(), deadletter.Letter{Projector: "orders.postgres", Generation: 1, DocumentID: "1", Offset: 50}))
	w.await("orders?status=new", 200, `"outdated":true`, `"dead_letters":1`)
	w.await("orders/search", 200, `"outdated":true`, `"dead_letters":1`)
	w.await("orders/1", 200, "Lanternist-Outdated")
	if _, complete, err := deadletter.ReadUnwritten(t.Context(), w.store, "orders.postgres", 0); complete || err != nil {
		t.Errorf("more letters than the limit: complete %t, %v", complete, err)
	}
	must(t, store.Resolve(t.Context(), "orders.postgres", "1", 50))
	w.await("orders?status=new", 200, `"new"}}]}`)
}

func TestTooManyLettersLeaveListsToTheHolder(t *testing.T) {
	testplan.Subject(t, "limits")
	w := newWorld(t, false)
	w.apply(withLookup)
	w.build(sinks.Postgres, withLookup, projectors.Info{Number: 1}, "new")
	store, err := deadletter.Open(t.Context(), w.store)
	must(t, err)
	for id := range 1001 {
		if id == 1000 {
			w.await("orders/search", 200, `"dead_letters":1000`)
		}
		must(t, store.Park(t.Context(), deadletter.Letter{Projector: "orders.postgres", Generation: 1, DocumentID: strconv.Itoa(id), Offset: 50}))
	}
	w.await("orders/search", 503, "are dead letters")
}
