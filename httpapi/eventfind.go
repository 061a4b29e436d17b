package httpapi

import (
	"context"
	"errors"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/journal"
)

// eventQuery selects the event to search for: the first one with the id, or else the first one that passes the filter.
type eventQuery struct {
	id     string
	filter envelopes.Filter
}

// is reports whether an event is the one to search for.
func (w *eventQuery) is(e *event.Envelope) bool {
	if w.id != "" {
		return e.ID == w.id
	}
	return e.Type != event.Type(event.Gap, nil) // gaps pass every filter
}

// committed returns the commit position of an event's transaction, if the event's id contains it. The ids of changes
// do; see event.Event.AppendID.
func committed(id string) (pglogrepl.LSN, bool) {
	parts := strings.Split(id, "-")
	if len(parts) < 3 || len(parts[1]) != 16 {
		return 0, false
	}
	lsn, err := strconv.ParseUint(parts[1], 16, 64)
	return pglogrepl.LSN(lsn), err == nil && strings.ToLower(parts[1]) == parts[1]
}

// searchWindow is how far back a search begins if the event's id does not have a position.
const searchWindow = time.Minute

// findFrom returns the offset after which to search for an event. That is the place that its id names, or else
// searchWindow before a moment.
func (s *eventRoutes) findFrom(ctx context.Context, id string, moment time.Time) (event.Offset, error) {
	if lsn, ok := committed(id); ok {
		return s.journal.SeekLSN(ctx, lsn)
	}
	return s.back(ctx, moment)
}

// back returns the offset just before the first event that committed at or after moment minus searchWindow. If the
// journal no longer reaches back that far, it returns the offset before the oldest event.
func (s *eventRoutes) back(ctx context.Context, moment time.Time) (event.Offset, error) {
	after, err := s.journal.SeekTime(ctx, moment.Add(-searchWindow))
	if errors.Is(err, journal.ErrTrimmed) {
		return event.NewOffset(s.journal.First(), 0) - 1, nil
	}
	return after, err
}

var (
	// errNotFound means that the event is not in the span, and will not be.
	errNotFound = errors.New("there is no such event")
	// errNotYet means that the search reached the journal's end, and the event did not arrive in time.
	errNotYet = errors.New("there is no such event yet")
)

// isNotFound reports whether a search came to the end of its span without an event.
func isNotFound(err error) bool { return errors.Is(err, errNotFound) || errors.Is(err, errNotYet) }

// find searches a span for an event. At the journal's end it waits for the event until the given time; the zero time
// does not wait.
func (s *eventRoutes) find(ctx context.Context, want eventQuery, span stream.Span, until time.Time) (event.Envelope, error) {
	lsn, placed := committed(want.id)
	if !placed {
		want.filter.ID = want.id
	}
	page := eventsPage{server: s, feed: &feed{Reader: envelopes.NewReader(s.translator, s.journal, span, want.filter)}, until: until}
	for {
		envelopes, err := page.feed.Read(ctx, stream.Bounds{Events: streamReadEvents, Bytes: streamReadBytes, Batches: scanBatches})
		if errors.Is(err, io.EOF) {
			return event.Envelope{}, errNotFound
		}
		if err != nil {
			return event.Envelope{}, err
		}
		for i := range envelopes {
			if want.is(&envelopes[i]) {
				return envelopes[i], nil
			}
			if placed && envelopes[i].Transaction.LSN > lsn {
				return event.Envelope{}, errNotFound
			}
		}
		if len(envelopes) == 0 && page.feed.At() >= s.journal.Head().Offset && !page.wait(ctx) {
			return event.Envelope{}, errNotYet
		}
		if ctx.Err() != nil {
			return event.Envelope{}, context.Cause(ctx)
		}
	}
}

// findOlder searches for an id before an offset, in growing steps back to the journal's beginning. It gives up after
// chainTime. It returns the offset after which everything was searched.
func (s *eventRoutes) findOlder(ctx context.Context, id string, searched event.Offset) (event.Envelope, event.Offset, error) {
	ctx, cancel := context.WithTimeout(ctx, chainTime)
	defer cancel()
	for batches := uint64(scanBatches); searched.Sequence() >= s.journal.Retained(); batches *= 2 {
		first := max(s.journal.Retained()+batches, searched.Sequence()) - batches
		span := stream.Span{After: event.NewOffset(first, 0) - 1, Last: searched}
		switch found, err := s.find(ctx, eventQuery{id: id}, span, time.Time{}); {
		case errors.Is(err, context.DeadlineExceeded), errors.Is(err, journal.ErrTrimmed):
			return found, searched, errNotFound
		case !isNotFound(err):
			return found, searched, err
		}
		searched = span.After
	}
	return event.Envelope{}, searched, errNotFound
}

// findProblem returns the problem of an event that was not found.
func (s *eventRoutes) findProblem(ctx context.Context, what string, after event.Offset, err error) error {
	if !isNotFound(err) {
		return s.replayProblem(ctx, "from", strconv.FormatUint(uint64(after), 10), err)
	}
	return route.NewProblem(route.CodeNotFound, "there is no event with %s in the journal after %d; if it is older, set from= to where the search must begin", what, after)
}
