package reads

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
)

// past returns the service from which the caller may read the earlier states of one document. For a restricted caller,
// every state passes admit, and the document must be visible now. The mirror decides that, because a node of a cluster
// cannot tell from Redis that a document is missing. Its error is a Problem.
func (r *viewReader) past(ctx context.Context, id string, service *history.Service) (*history.Service, error) {
	switch f := r.view.Frozen(); {
	case r.restricted() && !r.grant.History():
		return nil, route.NewProblem(route.CodeForbidden, "the caller's rule for view %s lacks history: true, so it grants no earlier states", r.name())
	case f != nil:
		return nil, f.refusal("read as of another moment")
	case service == nil:
		return nil, route.NewProblem(route.CodeNotConfigured, "this server cannot read documents as of earlier moments")
	}
	gone, err := r.goneTenants(r.projector())
	if err != nil {
		return nil, err
	}
	if gone.has(id) {
		return nil, route.NewProblem(route.CodeDocumentNotFound, "view %s has no document %q", r.name(), id)
	}
	if err := r.checkMirror(ctx); err != nil {
		return nil, err
	}
	if !r.restricted() {
		return service, nil
	}
	return service.Restricted(r.admit), nil
}

// shownHistory returns what the caller may see of a page. A transaction also changes other documents, so a restricted
// caller gets only its time and its place. The reason why a history ends names tables, and may depend on hidden fields.
func (r *viewReader) shownHistory(page wire.DocumentHistory) wire.DocumentHistory {
	if !r.restricted() {
		return page
	}
	shown := wire.DocumentHistory{View: page.View, ID: page.ID, Changes: make([]wire.DocumentChange, len(page.Changes)), Cursor: page.Cursor}
	for i, c := range page.Changes {
		shown.Changes[i] = wire.DocumentChange{
			Time: c.Time, Position: c.Position, Offset: c.Offset, Change: c.Change, Fields: c.Fields, More: c.More, Document: c.Document,
		}
	}
	if page.End != "" {
		shown.End, shown.EndSummary = "older changes are not known", "Older changes are not known."
	}
	return shown
}

// concealPast returns an error of package history without its details, if the caller is restricted. These name tables
// and commands, and count the events of others. conceal handles the errors that remain.
func (r *viewReader) concealPast(err error) error {
	if !r.restricted() {
		return err
	}
	if errors.Is(err, history.ErrTooFar) {
		return asof.ErrUnavailable
	}
	for _, bare := range []error{history.ErrOrder, asof.ErrUnavailable, asof.ErrFuture} {
		if errors.Is(err, bare) {
			return bare
		}
	}
	return err
}
