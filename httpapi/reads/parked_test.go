package reads

import (
	"bytes"
	"cmp"
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views/query"
)

func TestProblemOfAParkedDocumentWithoutAnOlderVersion(t *testing.T) {
	w := newWorld(t, nil)
	w.docs.OnGet = func(string) (query.Document, error) { return query.Document{}, query.ErrNotFound }
	w.cache.Advance(0x100, 99)
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", View: "orders", DocumentID: "42", Offset: 90, Reason: "expression failed"}))
	p := w.get("/v1/views/orders/42?after=0/100").want(t, 503).code(t, "document_failed").problem(t)
	if !strings.Contains(p.Detail, "is a dead letter") || strings.Contains(p.Detail, "refused by the sink") || strings.Contains(p.Detail, "older") {
		t.Error(p.Detail)
	}
}

func TestTimeoutOfAParkedDocumentIsNotLogged(t *testing.T) {
	w := newWorld(t, nil)
	must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", View: "orders", DocumentID: "42", Offset: 90, Reason: "refused"}))
	var log bytes.Buffer
	v, err := w.server.views.Find("orders")
	must(t, err)
	routes, r := documentRoutes{letters: w.letters}, &viewReader{view: v, log: slog.New(slog.NewTextHandler(&log, nil))}
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if _, _, err := routes.failedVersion(ctx, r, "42"); err == nil || log.Len() > 0 {
		t.Errorf("%v; the log has: %s", err, &log)
	}
}

// A start withdraws a document with a later version than that of its letter.
func TestWithdrawnDocumentIsRefused(t *testing.T) {
	for _, deleted := range []event.Offset{0, 89, 98} {
		w := newWorld(t, nil)
		w.docs.OnGet = func(id string) (query.Document, error) {
			return query.Document{ID: id, Version: deleted}, query.ErrNotFound
		}
		w.cache.Advance(0x100, 99)
		must(t, w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", View: "orders", Generation: 1, DocumentID: "42", Offset: 90}))
		for range 2 { // the second time, the letter is discarded
			for _, query := range []string{"", "?after=0/100", "?min_version=77"} {
				w.get("/v1/views/orders/42"+query).want(t, 503).code(t, "document_failed").header(t, "Retry-After", "").header(t, "Lanternist-Outdated", "true")
				w.get("/v1/views/orders/43"+query).want(t, 404)
			}
			w.send("POST", "/v1/views/orders/sync", `{"token": "0/20", "ids": ["43", "42"]}`).want(t, 503).code(t, "document_failed")
			_, err := w.letters.DiscardAll(t.Context(), deadletter.Filter{}, nil, nil)
			must(t, err)
		}
		must(t, w.letters.Resolve(t.Context(), "orders.cache", "42", 99))
		w.get("/v1/views/orders/42").want(t, 404)
	}
}

func TestLetterThatChangesDuringARead(t *testing.T) {
	w := newWorld(t, nil)
	for _, change := range []func() error{
		func() error {
			return w.letters.Park(t.Context(), deadletter.Letter{Projector: "orders.cache", DocumentID: "42", Offset: 90})
		},
		func() error { return w.letters.Resolve(t.Context(), "orders.cache", "42", 99) },
	} {
		w.docs.OnGet = func(string) (query.Document, error) { return query.Document{}, cmp.Or(change(), query.ErrNotFound) }
		w.get("/v1/views/orders/42").want(t, 503).code(t, "document_failed")
	}
}
