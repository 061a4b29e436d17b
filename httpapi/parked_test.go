package httpapi

import (
	"bytes"
	"context"
	"log/slog"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/internal/query"
)

func TestProblemOfAParkedDocumentWithoutAnOlderVersion(t *testing.T) {
	w := newWorld(t, nil)
	w.docs.get = func(string) (query.Document, error) { return query.Document{}, query.ErrNotFound }
	w.cache.advance(0x100, 99)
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
	routes := documentRoutes{letters: w.letters, log: slog.New(slog.NewTextHandler(&log, nil))}
	v, err := w.server.views.find("orders")
	must(t, err)
	ctx, cancel := context.WithTimeout(t.Context(), 0)
	defer cancel()
	if err := routes.refuseParked(ctx, v, w.cache, "42", document{}, position{}); err == nil || log.Len() > 0 {
		t.Errorf("%v; the log has: %s", err, &log)
	}
}
