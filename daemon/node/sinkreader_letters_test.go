package node

import (
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/views"
)

func TestListsMarkOutdatedDocuments(t *testing.T) {
	w := newWorld(t, false)
	w.apply(withLookup)
	w.build(sinks.Postgres, withLookup, sink.Info{Number: 1}, "new")
	w.await("orders?status=new", 200, `"new"}}]}`)
	store, err := deadletter.Open(t.Context(), w.store)
	must(t, err)
	must(t, store.Park(t.Context(), deadletter.Letter{Projector: "orders.postgres", Generation: 1, DocumentID: "1", Offset: 50}))
	w.await("orders?status=new", 200, `"outdated":true`, `"dead_letters":1`)
	w.await("orders/search", 200, `"outdated":true`, `"dead_letters":1`)
	w.await("orders/1", 503, "document_failed")
	if _, complete, err := deadletter.ReadUnwritten(t.Context(), w.store, "orders.postgres", 0); complete || err != nil {
		t.Errorf("more letters than the limit: complete %t, %v", complete, err)
	}
	must(t, store.Resolve(t.Context(), "orders.postgres", "1", 50))
	w.await("orders?status=new", 200, `"new"}}]}`)
}

func TestTooManyLettersLeaveListsToTheHolder(t *testing.T) {
	testplan.Subject(t, "faults/limits")
	w := newWorld(t, false)
	w.apply(withLookup)
	w.build(sinks.Postgres, withLookup, sink.Info{Number: 1}, "new")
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

// The reader has read the letters with the checkpoint, and the withdrawal is newer.
func TestWithdrawnDocumentIsNeverMissing(t *testing.T) {
	for _, target := range []string{sinks.Postgres, sinks.Cache} {
		t.Run(target, func(t *testing.T) {
			w := newWorld(t, target == sinks.Cache)
			w.apply(plain)
			g := w.build(target, plain, sink.Info{Number: 1}, "new")
			store, err := deadletter.Open(t.Context(), w.store)
			must(t, err)
			w.await("orders/1", 200)
			must(t, store.Park(t.Context(), deadletter.Letter{Projector: "orders." + target, Generation: 1, DocumentID: "1", Offset: 101}))
			_, err = g.Write(t.Context(), 100, []views.Document{{ID: "1"}, {ID: "2"}})
			must(t, err)
			answer := httptest.NewRecorder()
			ctx := access.NewContext(t.Context(), &access.Principal{Scopes: []access.Scope{access.Read}})
			w.reader.ServeHTTP(answer, httptest.NewRequestWithContext(ctx, http.MethodGet, "/v1/views/orders/1", nil))
			if !strings.Contains(answer.Body.String(), "document_failed") {
				t.Errorf("got %d %s", answer.Code, answer.Body)
			}
			w.await("orders/2", 404)
		})
	}
}
