package httpapi

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// Audit is the audit index, with the projector that writes it.
type Audit struct {
	Index     *audit.Index
	Projector reads.Replayer
}

// The values of source=, which selects where events are read from.
const (
	fromJournal = "journal"
	fromAudit   = "audit"
)

// auditedEvents returns a page from the audit index. It returns nil if the index has no more events. Then it sets
// in.Cursor to where the journal continues.
func (s *eventRoutes) auditedEvents(ctx context.Context, in *eventsInput, feed *feed, limit int) (*eventsOutput, error) {
	if s.audit == nil {
		return nil, route.BadQuery("source", in.Source, "no audit index is configured; set events.audit")
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	written := s.audit.Projector.Status()
	if written.Offset == 0 {
		return nil, route.NewProblem(route.CodeUnavailable, "the position of the audit index is not known yet: %s is %s", written.Projector, written.State).RetryAfter(time.Second)
	}
	q := audit.Query{Filter: feed.filter, Upto: written.Offset, Since: asTime(in.From), Limit: limit}
	past, err := s.auditEnd(ctx, in, &q)
	if err != nil {
		return nil, err
	}
	if in.Cursor != "" || in.From != "" && q.Since.IsZero() {
		if q.After, err = s.eventsCursor(ctx, in); err != nil {
			return nil, err
		}
	}
	page := eventsPage{server: s, feed: feed, limit: limit, next: q.After}
	var events []event.Envelope
	if end := envelopes.Upto(q.Upto); q.After.Place.Offset <= q.Upto && q.After != end {
		if events, page.next, err = s.audit.Index.Read(ctx, q); err != nil {
			return nil, s.auditProblem(ctx, err)
		}
		if feed.consumer != nil {
			events = slices.DeleteFunc(events, func(e event.Envelope) bool { return !feed.translator.Gives(&e, feed.consumer.Wants) })
		}
	}
	ended := len(events) == 0 && page.next.Place.Offset >= q.Upto
	if ended && !past {
		in.Cursor = page.next.String()
		return nil, nil
	}
	body := eventsBody{Events: page.fit(events), Done: ended, Source: fromAudit, Refused: s.letters.Count(written.Projector)}
	return s.eventsPage(body, &page), nil
}

// auditEnd parses to=. It reports whether the value is a time before the journal's oldest event. Then only the index
// has the requested events.
func (s *eventRoutes) auditEnd(ctx context.Context, in *eventsInput, q *audit.Query) (past bool, err error) {
	if in.To == "" {
		return false, nil
	}
	to, err := stream.ParsePosition(in.To)
	if err != nil {
		return false, route.BadQuery("to", in.To, "%v", err)
	}
	span, err := stream.UpTo(ctx, s.journal, to)
	if q.Until = asTime(in.To); errors.Is(err, journal.ErrTrimmed) && !q.Until.IsZero() {
		return true, nil
	}
	if err != nil {
		return false, s.replayProblem(ctx, "to", in.To, err)
	}
	q.Upto = min(q.Upto, span.Last)
	return false, nil
}

// auditProblem returns the problem of an audit index that cannot be read.
func (s *eventRoutes) auditProblem(ctx context.Context, err error) error {
	open, refused := errors.AsType[*sink.OpenError](err)
	switch {
	case refused:
		return route.NewProblem(route.CodeSinkUnavailable, "the audit index has not answered since %s", open.Since.UTC().Format(time.RFC3339)).RetryAfter(open.RetryAfter)
	case errors.Is(ctx.Err(), context.Canceled):
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the audit index did not answer in time").RetryAfter(time.Second)
	case sink.Class(err) == sink.Transient:
		s.log.Debug("audit index not read", "error", err)
		return route.NewProblem(route.CodeSinkUnavailable, "the audit index cannot be read now").RetryAfter(time.Second)
	}
	s.log.Error("audit index not read", "error", err, "hint", sink.Hint(err))
	return route.NewProblem(route.CodeInternalError, "the audit index cannot be read; see the log")
}
