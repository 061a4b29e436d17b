package relay

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/documents"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/suggest"
)

// Translator makes envelopes of the journal's events: a *domain.Translator, or the *documents.Feed of a view.
type Translator interface {
	AppendWithRecovered(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error)
	CandidatesWith(wants func(eventType string) bool, recovered bool) func(*event.Event) bool
}

// maxDocumentBytes bounds the documents of one call of Handle, unless it has only one.
const maxDocumentBytes = 32 << 20

// readDocuments reads the documents of the events that are added next, if the relay has a view.
func (r *Relay) readDocuments(ctx context.Context, events []event.Event) (err error) {
	feed, hasView := r.cfg.Translator.(*documents.Feed)
	if !hasView {
		return nil
	}
	size := 0
	for i := range events {
		size += feed.Size(&events[i])
	}
	if size > maxDocumentBytes && len(events) > 1 { // the projector then offers them in halves
		return projectors.Permanentf("%d documents have %d bytes", len(events), size)
	}
	r.batch.documents, err = feed.Await(ctx, events)
	return err
}

// translate sets the envelopes of an event of the present call.
func (r *Relay) translate(ctx context.Context, index int, ev *event.Event) (err error) {
	if r.envelopes = r.envelopes[:0]; r.batch.documents == nil {
		r.envelopes, err = r.cfg.Translator.AppendWithRecovered(ctx, r.envelopes, ev)
		return err
	}
	result := r.batch.documents[index]
	if result.Envelope != nil {
		r.envelopes = append(r.envelopes, *result.Envelope)
	}
	if result.Err != nil {
		return projectors.Permanentf("%w", result.Err)
	}
	return nil
}

// changeOfDocument is ChangeOf for an event of a ledger.
func changeOfDocument(ev *event.Event, e *event.Envelope) Change {
	switch {
	case isGap(e):
		return Change{}
	case strings.HasSuffix(e.Type, documents.Removed):
		return Change{op: event.Delete, table: ev.Schema.Name, row: e.Subject}
	}
	return Change{op: event.Insert, table: ev.Schema.Name, row: e.Subject}
}

// Split returns the selection of a route, and a route that selects everything. A documents.Feed selects by itself, because
// a document that is no longer selected must be removed.
func (r *Route) Split() (selects func(*event.Envelope) (bool, error), rest *Route) {
	return func(e *event.Envelope) (bool, error) { return r.selects(&variables{envelope: e}) },
		&Route{key: r.key, headers: r.headers, topic: r.topic}
}

// CheckForView refuses rules that cannot work for the events of a view. fields are those at the top of its documents.
func (r Rules) CheckForView(fields []string) (problems []string) {
	for setting, program := range r.programs() {
		ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
			if e.Kind() != ast.SelectKind || e.AsSelect().IsTestOnly() {
				return
			}
			name, of := e.AsSelect().FieldName(), e.AsSelect().Operand()
			switch {
			case isDocument(e) && (setting == "key" || setting == "topic"):
				problems = append(problems, setting+" reads data.document, which a removal does not have; use data.id")
			case of.AsIdent() == "data" && !slices.Contains([]string{"id", "version", "document"}, name):
				problems = append(problems, fmt.Sprintf("%s reads data.%s; the fields of a document are below data.document", setting, name))
			case isDocument(of) && !slices.Contains(fields, name) && !testsMember(program.Tree(), name):
				problems = append(problems, fmt.Sprintf("%s reads the field %q, which the view does not have%s", setting, name,
					cmp.Or(suggest.Hint(name, fields), "; correct the name, or test it with has()")))
			}
		}))
	}
	return slices.Compact(problems)
}

func isDocument(e ast.Expr) bool {
	return e.Kind() == ast.SelectKind && e.AsSelect().FieldName() == "document" && e.AsSelect().Operand().AsIdent() == "data"
}

// testsMember reports whether an expression calls has for a member with a name.
func testsMember(tree ast.Expr, name string) (found bool) {
	ast.PostOrderVisit(tree, ast.NewExprVisitor(func(e ast.Expr) {
		found = found || e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly() && e.AsSelect().FieldName() == name
	}))
	return found
}
