package reads

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/views/query"
)

type historyInput struct {
	View      string `path:"view" doc:"Name of the view."`
	ID        string `path:"id" doc:"Id of the document."`
	From      string `query:"from" format:"moment" maxLength:"96" doc:"Only changes after this moment: a time with its zone, by the source's clock, or a position. Default: as far back as is known." example:"2026-01-31T12:00:00Z"`
	To        string `query:"to" format:"moment" maxLength:"96" doc:"Only changes up to this moment. Default: now."`
	Limit     int    `query:"limit" minimum:"0" doc:"The maximum number of changes to return. 0 or none: the server's page size."`
	Cursor    string `query:"cursor" format:"cursor" maxLength:"20" doc:"The cursor that the previous page returned. The parameters from and to must be the same as for that page."`
	Documents bool   `query:"documents" doc:"Also return the whole document after each change."`
}

type historyOutput struct {
	Body wire.DocumentHistory
}

type diffInput struct {
	View string `path:"view" doc:"Name of the view."`
	ID   string `path:"id" doc:"Id of the document."`
	From string `query:"from" format:"moment" required:"true" maxLength:"96" doc:"The first moment: a time with its zone, by the source's clock, or a position." example:"2026-01-31T12:00:00Z"`
	To   string `query:"to" format:"moment" minLength:"1" maxLength:"96" doc:"The second moment. Default: now."`
}

type diffOutput struct {
	Body wire.DocumentDiff
}

// fieldChangesMax is how many changed fields are listed at most.
const fieldChangesMax = 1000

func (s *documentRoutes) registerHistory(api huma.API) {
	changes := route.Get("get-history", "/v1/views/{view}/{id}/history", "documents", "List the changes of a document", 404, 409, 410, 501, 503)
	changes.Middlewares = append(changes.Middlewares, keepPrivate)
	huma.Register(api, changes, s.getHistory)
	diff := route.Get("get-diff", "/v1/views/{view}/{id}/diff", "documents", "Compare a document at two moments", 404, 409, 410, 501, 503)
	diff.Middlewares = append(diff.Middlewares, keepPrivate)
	huma.Register(api, diff, s.getDiff)
}

// readPast is readView for the earlier states of one document. It calls read only if the caller may read them.
// It changes id to the spelling that the document has.
func readPast[T any](ctx context.Context, s *documentRoutes, view string, id *string, read func(*viewReader, *history.Service) (*T, error)) (*T, error) {
	return readView(ctx, s.views, view, func(r *viewReader) (_ *T, err error) {
		if *id, err = r.shownID(ctx, *id); err != nil {
			return nil, err
		}
		past, err := r.past(ctx, *id, s.history)
		if err != nil {
			return nil, err
		}
		return read(r, past)
	})
}

// moment parses a moment. It returns nil for an empty text.
func moment(name, text string) (*asof.Moment, error) {
	if text == "" {
		return nil, nil
	}
	m, err := asof.ParseMoment(text)
	if err != nil {
		return nil, route.BadQuery(name, text, "%v", err)
	}
	return &m, nil
}

// getPastDocument answers as_of=.
func (s *documentRoutes) getPastDocument(ctx context.Context, in *getInput) (*getOutput, error) {
	return readPast(ctx, s, in.View, &in.ID, func(r *viewReader, h *history.Service) (*getOutput, error) { return s.documentAsOf(ctx, r, h, in) })
}

func (s *documentRoutes) documentAsOf(ctx context.Context, r *viewReader, h *history.Service, in *getInput) (*getOutput, error) {
	v := r.view
	if in.After != "" || in.MinVersion != "" || in.MinRow != 0 {
		return nil, route.BadQuery("as_of", in.AsOf, "after=, min_version= and min_row_version= cannot be used together with as_of=")
	}
	m, err := moment("as_of", in.AsOf)
	if err != nil {
		return nil, err
	}
	selection, err := r.selection(in.Fields)
	if err != nil {
		return nil, err
	}
	past, err := h.At(ctx, v.Definition, in.ID, *m)
	if err != nil {
		return nil, s.historyProblem(ctx, r, in.ID, "as_of", in.AsOf, err)
	}
	pos := position{lsn: past.LSN, epoch: s.cfg.Epoch, offset: past.Offset, at: past.CommitTime, asOf: m.String()}
	if m.LSN == 0 {
		pos.at = m.Time
	}
	switch {
	case past.Failure != "":
		return nil, pos.problem(route.CodeConflict, "as of %s document %q of view %s could not be composed, and no sink had it: %s", m, in.ID, v.Name(), past.Failure)
	case past.Body == nil:
		return nil, pos.problem(route.CodeDocumentNotFound, "as of %s view %s had no document %q", m, v.Name(), in.ID)
	}
	out := &getOutput{
		Status: http.StatusOK, ContentType: "application/json", ETag: r.etag(document{Version: past.Offset, Definition: v.Definition.Hash()}),
		Version: strconv.FormatUint(uint64(past.Offset), 10), PositionHeaders: pos.headers(), Body: past.Body,
	}
	return out.finish(selection, in.IfNoneMatch), nil
}

func (s *documentRoutes) getHistory(ctx context.Context, in *historyInput) (*historyOutput, error) {
	return readPast(ctx, s, in.View, &in.ID, func(r *viewReader, h *history.Service) (*historyOutput, error) { return s.listChanges(ctx, r, h, in) })
}

func (s *documentRoutes) listChanges(ctx context.Context, r *viewReader, h *history.Service, in *historyInput) (*historyOutput, error) {
	v := r.view
	span, err := s.rangeOf(in)
	if err != nil {
		return nil, err
	}
	page, err := h.Changes(ctx, v.Definition, in.ID, span)
	if err != nil {
		return nil, s.historyProblem(ctx, r, in.ID, "to", in.To, err)
	}
	if len(page.Changes) == 0 && page.Next == 0 && span == (history.Range{Limit: span.Limit}) && !r.restricted() {
		end := "its row does not exist, or a where excludes it; `lanternist preview` says which. " + page.EndSummary
		if err := s.unknownDocument(ctx, v, in.ID, end); err != nil {
			return nil, err
		}
	}
	body := wire.DocumentHistory{View: v.Name(), ID: in.ID, Changes: []wire.DocumentChange{}, End: page.End, EndSummary: page.EndSummary}
	for i := range page.Changes {
		body.Changes = append(body.Changes, s.documentChange(&page.Changes[i], in.Documents))
	}
	if page.Next != 0 {
		body.Cursor = strconv.FormatUint(uint64(page.Next), 10)
	}
	return &historyOutput{Body: r.shownHistory(body)}, nil
}

// rangeOf returns the changes that a request asks for. Its error is a Problem.
func (s *documentRoutes) rangeOf(in *historyInput) (r history.Range, err error) {
	if r.Limit, err = s.cfg.ReadLimit(in.Limit); err != nil {
		return r, err
	}
	if r.From, err = moment("from", in.From); err != nil {
		return r, err
	}
	if r.To, err = moment("to", in.To); err != nil {
		return r, err
	}
	if in.Cursor != "" {
		until, err := strconv.ParseUint(in.Cursor, 10, 63)
		if err != nil || until == 0 {
			return r, route.BadQuery("cursor", in.Cursor, "not a cursor of a history")
		}
		r.Until = event.Offset(until)
	}
	return r, nil
}

// unknownDocument returns the problem of a document that does not exist and has no known change. It returns nil if the
// document exists or is a dead letter, or if that is not known.
func (s *documentRoutes) unknownDocument(ctx context.Context, v *View, id, end string) error {
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	projector, read := v.reader()
	_, readErr := read(ctx, id)
	_, parked, lettersErr := s.letters.Failed(ctx, projector.Status().Projector, id)
	if absent := errors.Is(readErr, query.ErrNotFound) && lettersErr == nil && !parked; !absent {
		return nil
	}
	return route.NewProblem(route.CodeDocumentNotFound, "view %s has no document %q, and no earlier version of it is known: %s", v.Name(), id, end)
}

func (s *documentRoutes) documentChange(c *history.Change, document bool) wire.DocumentChange {
	d := wire.DocumentChange{
		Time: c.CommitTime.UTC(), Position: s.cfg.TokenAt(c.EndLSN), XID: c.XID, Offset: c.Offset, Events: append([]string{}, c.Types...),
		Change: "updated", Error: c.After.Failure,
	}
	if c.Context != nil {
		said := event.ParseContext(c.Context)
		d.CorrelationID, d.CausationID, d.TraceParent, d.Metadata = said.CorrelationID, said.CausationID, said.TraceParent, said.Metadata
	}
	switch {
	case c.After.Failure != "":
		d.Change = "failed"
	case c.Before.Body == nil && c.Before.Failure == "":
		d.Change = "created"
	case c.After.Body == nil:
		d.Change = "deleted"
	}
	d.Fields, d.More = fieldChanges(c.Before.Body, c.After.Body)
	if document {
		d.Document = orNull(c.After.Body)
	}
	return d
}

func (s *documentRoutes) getDiff(ctx context.Context, in *diffInput) (*diffOutput, error) {
	return readPast(ctx, s, in.View, &in.ID, func(r *viewReader, h *history.Service) (*diffOutput, error) { return s.compareStates(ctx, r, h, in) })
}

func (s *documentRoutes) compareStates(ctx context.Context, r *viewReader, h *history.Service, in *diffInput) (*diffOutput, error) {
	v := r.view
	from, err := moment("from", in.From)
	if err != nil {
		return nil, err
	}
	if from == nil {
		return nil, route.BadQuery("from", in.From, "want a time or a position")
	}
	to, err := moment("to", in.To)
	if err != nil {
		return nil, err
	}
	was, is, err := h.Between(ctx, v.Definition, in.ID, *from, to)
	if err != nil {
		return nil, s.historyProblem(ctx, r, in.ID, "from", in.From, err)
	}
	for _, past := range []*history.Past{was, is} {
		if past.Failure != "" {
			return nil, route.NewProblem(route.CodeConflict, "document %q of view %s could not be composed at %s, and no sink had it: %s", in.ID, v.Name(), past.LSN, past.Failure)
		}
	}
	out := &diffOutput{Body: wire.DocumentDiff{View: v.Name(), ID: in.ID, Was: orNull(was.Body), Is: orNull(is.Body)}}
	out.Body.Fields, out.Body.More = fieldChanges(was.Body, is.Body)
	return out, nil
}

func orNull(body []byte) json.RawMessage {
	if body == nil {
		return json.RawMessage("null")
	}
	return body
}

// fieldChanges lists the fields that differ between two documents. If one of the documents does not exist, these are
// all fields of the other.
func fieldChanges(was, is []byte) (changes []wire.FieldChange, more bool) {
	none := []byte("{}")
	if was == nil {
		was = none
	}
	if is == nil {
		is = none
	}
	fields := jsonscan.DiffUpTo(fieldChangesMax+1, was, is)
	if more = len(fields) > fieldChangesMax; more {
		fields = fields[:fieldChangesMax]
	}
	changes = make([]wire.FieldChange, len(fields))
	for i, f := range fields {
		changes[i] = wire.FieldChange{Path: f.Path, Was: f.Got, Is: f.Want}
	}
	return changes, more
}

// historyProblem returns the problem for a failed read of history. name and value identify the request's parameter.
func (s *documentRoutes) historyProblem(ctx context.Context, r *viewReader, id, name, value string, err error) error {
	v, err := r.view, r.concealPast(err)
	switch {
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case errors.Is(err, history.ErrBusy):
		return route.NewProblem(route.CodeOverloaded, "%v", err).RetryAfter(5 * time.Second)
	case errors.Is(err, history.ErrID) && r.restricted():
		return route.NewProblem(route.CodeDocumentNotFound, "view %s has no document %q", v.Name(), id)
	case errors.Is(err, history.ErrID):
		return route.NewProblem(route.CodeDocumentNotFound, "view %s has no document with such an id: %v", v.Name(), err)
	case errors.Is(err, asof.ErrUnavailable), errors.Is(err, history.ErrTooFar):
		return route.NewProblem(route.CodeHistoryUnavailable, "%v", err)
	case errors.Is(err, asof.ErrFuture), errors.Is(err, history.ErrOrder):
		return route.BadQuery(name, value, "%v", err)
	}
	s.log.Warn("earlier document not read", "view", v.Name(), name, value, "error", err)
	return route.NewProblem(route.CodeUnavailable, "journal or archive cannot be read now; see the log").RetryAfter(time.Second)
}
