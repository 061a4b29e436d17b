package httpapi

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"log/slog"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
)

// eventRoutes answers requests for events, from the journal and from the index of events.
type eventRoutes struct {
	audit        *Audit
	cfg          *route.Config
	consumers    *consumers.Set
	ending       context.Context
	eventStreams chan struct{}
	jobs         *jobs
	journal      *journal.Journal
	letters      *deadletter.Store
	log          *slog.Logger
	names        eventNames
	reads        *reads.Service
	schemas      Catalog
	translator   *envelopes.Translator
	views        *reads.Views
}

// EventsFilter selects the events of a request.
type EventsFilter struct {
	Table         []string `query:"table,explode" format:"name" maxItems:"64" doc:"Only events from changes of these tables: schema.table, or schema.* for all tables of a schema."`
	Type          []string `query:"type,explode" format:"name" maxItems:"64" doc:"Only events of these types: order.placed, orders.created, or orders.* for all types with this prefix."`
	Subject       string   `query:"subject" maxLength:"1024" doc:"Only events with this subject." example:"public.orders/42"`
	Key           string   `query:"key" maxLength:"1024" doc:"Only events of rows with this primary key; the values of one with several columns are joined by commas." example:"42"`
	CorrelationID string   `query:"correlation_id" maxLength:"1024" doc:"Only events of this correlation id."`
	Consumer      string   `query:"consumer" format:"name" minLength:"1" maxLength:"128" doc:"Return the events that this consumer of the configuration reads: only its types, in the versions and the mode that are configured for it."`
	Accept        string   `header:"Accept" maxLength:"1024" doc:"To get CloudEvents 1.0: application/cloudevents-batch+json, or application/cloudevents+json for a stream."`
}

type eventsInput struct {
	EventsFilter
	From   string `query:"from" format:"position" maxLength:"96" doc:"Where to begin: after the event with this offset, after the previous page (its \"next\"), or at a position (0/16B3748) or time (2026-01-31T12:00:00Z). Default: the oldest event retained." example:"0"`
	To     string `query:"to" format:"position" maxLength:"96" doc:"Where to end, in the same forms. The transaction of the last event is read to its end. Default: no end."`
	Cursor string `query:"cursor" format:"cursor" maxLength:"48" doc:"The value of next in the previous page. The parameters from and to must be the same as for that page."`
	Source string `query:"source" enum:"journal,audit" doc:"audit: read the audit index to its end, and then the journal. The index finds rare events at once, and has older events than the journal. Default: the journal and its archive."`
	Wait   string `query:"wait" format:"wait" maxLength:"16" doc:"How long to wait if there are no events yet: 500ms, 2s. Default: do not wait." example:"2s"`
	Limit  int    `query:"limit" minimum:"0" doc:"The maximum number of events to return. 0 or none: the server's page size."`
}

type eventsOutput struct {
	Next string `header:"Lanternist-Next" doc:"The value of next in the body; absent when there are no more events up to to=."`
	Body eventsBody
}

type eventsBody struct {
	Events []json.RawMessage `json:"events" doc:"Envelopes, in commit order."`
	Next   string            `json:"next" doc:"The value of from= or cursor= for the next page. It stays the same while there are no new events. It may change although the page is empty, if many events were read and none matched."`
	Done   bool              `json:"done,omitempty" doc:"There are no more events up to to=."`
	Head   string            `json:"head" doc:"Offset of the newest event in the journal."`
	Source string            `json:"source,omitempty" doc:"Where the page is from, when source= was given."`
	Notes  []string          `json:"notes,omitempty" doc:"Names in the request that may be misspelt, and why the next event waits."`
	// Refused is only set if the page is from the audit index.
	Refused int `json:"refused,omitempty" doc:"With source=audit: events that Elasticsearch has refused. They are dead letters, and may be missing here."`

	cloud bool // the events are CloudEvents, and nothing else is in the body
}

// ContentType implements huma.ContentTypeFilter.
func (b eventsBody) ContentType(otherwise string) string {
	if b.cloud {
		return cloudEventsBatch
	}
	return otherwise
}

// MarshalJSON implements json.Marshaler.
func (b eventsBody) MarshalJSON() ([]byte, error) {
	type native eventsBody
	var out bytes.Buffer
	encoder := json.NewEncoder(&out)
	encoder.SetEscapeHTML(false) // events stay as they are, to the byte
	var body any = native(b)
	if b.cloud {
		body = b.Events
	}
	err := encoder.Encode(body)
	return out.Bytes(), err
}

func (s *eventRoutes) registerEvents(api huma.API) {
	op := route.Get("list-events", "/v1/events", "events", "Read a page of events from the journal and its archive", 410)
	op.Responses = map[string]*huma.Response{"200": {Content: map[string]*huma.MediaType{
		"application/json": {}, // huma adds the schema of eventsBody
		cloudEventsBatch:   {Schema: &huma.Schema{Type: huma.TypeArray, Items: anyObject()}},
	}}}
	huma.Register(api, op, s.listEvents)
}

// noWait is the default of wait= on the routes that do not use http.wait.
const noWait = "0s"

// eventsPageBytes bounds a page, in bytes of JSON; a page has at least one event.
const eventsPageBytes = 4 << 20

func (s *eventRoutes) listEvents(ctx context.Context, in *eventsInput) (*eventsOutput, error) {
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	wait, err := s.cfg.ReadWait(cmp.Or(in.Wait, noWait))
	if err != nil {
		return nil, err
	}
	feed, err := s.feed(ctx, &in.EventsFilter)
	if err != nil {
		return nil, err
	}
	if in.Source == fromAudit {
		if page, err := s.auditedEvents(ctx, in, feed, limit); page != nil || err != nil {
			return page, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout+wait)
	defer cancel()
	span, err := s.eventsSpan(ctx, in)
	if err != nil {
		return nil, err
	}
	from, err := s.eventsCursor(ctx, in)
	if err != nil {
		return nil, err
	}
	feed.begin(s, from, span)
	page := eventsPage{server: s, feed: feed, limit: limit, until: time.Now().Add(wait), next: from}
	events, done, err := page.read(ctx)
	if err != nil {
		return nil, s.journalProblem(ctx, in.From, err)
	}
	if feed.Unfit() != nil && len(events) == 0 {
		const waits = "the next event waits, because an event rule or an outbox no longer fits its table; see: lanternist status"
		if in.To != "" { // after an empty page, the client would ask again at once
			p := route.NewProblem(route.CodeUnavailable, waits).RetryAfter(time.Second)
			if s.cfg.Allows(ctx, access.Inspect) { // without a daemon, there is no status that has the reason
				p.Detail += "; the reason: " + feed.Unfit().Error()
			}
			return nil, p
		}
		feed.notes = append(feed.notes, waits)
	}
	body := eventsBody{Events: events, Done: done && in.To != ""}
	if in.Source != "" {
		body.Source = fromJournal
	}
	return s.eventsPage(body, &page), nil
}

// eventsPage returns the answer with a page.
func (s *eventRoutes) eventsPage(body eventsBody, page *eventsPage) *eventsOutput {
	body.Next, body.cloud, body.Notes = page.next.String(), page.feed.cloud, page.feed.notes
	body.Head = strconv.FormatUint(uint64(s.journal.Head().Offset), 10)
	out := &eventsOutput{Body: body}
	if !body.Done {
		out.Next = body.Next
	}
	return out
}

// eventsSpan reads to=, and from= when that is a time.
func (s *eventRoutes) eventsSpan(ctx context.Context, in *eventsInput) (span stream.Span, err error) {
	span.Last = stream.Forever
	if in.To != "" {
		to, err := stream.ParsePosition(in.To)
		if err != nil {
			return span, route.BadQuery("to", in.To, "%v", err)
		}
		if span, err = stream.UpTo(ctx, s.journal, to); err != nil {
			return span, s.replayProblem(ctx, "to", in.To, err)
		}
	}
	span.Since = asTime(in.From)
	return span, nil
}

// eventsCursor reads cursor=, or from=.
func (s *eventRoutes) eventsCursor(ctx context.Context, in *eventsInput) (envelopes.Cursor, error) {
	if in.Cursor == "" {
		return s.cursor(ctx, "from", in.From)
	}
	if _, err := envelopes.ParseCursor(in.Cursor); err != nil {
		return envelopes.Cursor{}, route.BadQuery("cursor", in.Cursor, "want the value of next in the previous page")
	}
	return s.cursor(ctx, "cursor", in.Cursor)
}

// cursor parses the place where a request begins: after an event, or at a position or time.
func (s *eventRoutes) cursor(ctx context.Context, name, from string) (envelopes.Cursor, error) {
	if c, ok := parseCursor(from); ok {
		if head := s.journal.Head().Offset; c.Place.Offset > head {
			return c, route.BadQuery(name, from, "the journal ends at %d", head)
		}
		return c, nil
	}
	after, err := s.seek(ctx, from)
	if err != nil {
		return envelopes.Cursor{}, s.replayProblem(ctx, name, from, err)
	}
	return envelopes.Upto(after), nil
}

// parseCursor reads a cursor, the place of an event, or an offset in the form that status prints.
func parseCursor(text string) (envelopes.Cursor, bool) {
	if offset, err := event.ParseOffset(text); err == nil {
		return envelopes.Cursor{Place: event.Place{Offset: offset}}, true
	}
	c, err := envelopes.ParseCursor(text)
	return c, err == nil
}

// seek returns the offset after which from= begins. Without from= that is the beginning of the journal.
func (s *eventRoutes) seek(ctx context.Context, from string) (event.Offset, error) {
	switch from {
	case "", stream.Beginning().String():
		return event.NewOffset(s.journal.First(), 0) - 1, nil
	case stream.End().String():
		return s.journal.Head().Offset, nil
	}
	if c, ok := parseCursor(from); ok {
		if head := s.journal.Head().Offset; c.Place.Offset > head {
			return 0, route.BadQuery("from", from, "the journal ends at %d", head)
		}
		return c.Place.Offset, nil
	}
	if lsn, err := route.ParseLSN(from); err == nil {
		return s.journal.SeekLSN(ctx, lsn)
	}
	if t, err := time.Parse(time.RFC3339Nano, from); err == nil {
		return s.journal.SeekTime(ctx, t)
	}
	return 0, route.BadQuery("from", from, "want an offset such as 53215233 or 812.1, a position such as 0/16B3748, a time such as 2026-01-31T12:00:00Z, beginning or end")
}

// eventsPage is a page being read.
type eventsPage struct {
	server *eventRoutes
	feed   *feed
	limit  int
	until  time.Time // the deadline for waiting for events
	next   envelopes.Cursor
}

// Bounds of what one page reads without finding a matching event.
const (
	scanBatches = 64
	scanTime    = 2 * time.Second
)

// read reads a page. It has at least one event if there is one. It may be empty before the end if many events were read
// that do not match.
func (p *eventsPage) read(ctx context.Context) (page []json.RawMessage, done bool, err error) {
	enough := time.Now().Add(scanTime)
	for {
		envelopes, err := p.feed.Read(ctx, stream.Bounds{Events: p.limit, Bytes: eventsPageBytes, Batches: scanBatches})
		if done = errors.Is(err, io.EOF); !done && err != nil {
			return nil, false, err
		}
		if len(envelopes) > 0 || p.feed.At() > p.next.Place.Offset { // else nothing is new, and next stays as it was given
			p.next = p.feed.Cursor()
		}
		if len(envelopes) > 0 || done {
			return p.fit(envelopes), done, nil
		}
		if !p.feed.isAtEnd(p.server.journal.Head().Offset) {
			if time.Now().After(enough) {
				return []json.RawMessage{}, false, nil
			}
			continue
		}
		if !p.wait(ctx) {
			return []json.RawMessage{}, false, nil
		}
		enough = time.Now().Add(scanTime)
	}
}

// wait waits for new events. It reports false if none came in time.
func (p *eventsPage) wait(ctx context.Context) bool {
	if !time.Now().Before(p.until) {
		return false
	}
	ctx, drained := route.UntilDrained(ctx, p.server.ending)
	defer drained()
	ctx, cancel := context.WithDeadline(ctx, p.until)
	defer cancel()
	return p.feed.Wait(ctx) == nil // the next read returns other errors again
}

// fit encodes as many envelopes as the page holds, and at least one. The next page begins with the others, even if they
// are of the same change.
func (p *eventsPage) fit(events []event.Envelope) []json.RawMessage {
	page, bytes := make([]json.RawMessage, 0, len(events)), 0
	for i := range events {
		text := p.feed.append(nil, &events[i])
		if bytes += len(text); i > 0 && (i == p.limit || bytes > eventsPageBytes) {
			p.next = envelopes.Cursor{Place: events[i-1].Place}
			break
		}
		page = append(page, text)
	}
	return page
}

// journalProblem returns the problem of events that cannot be read.
func (s *eventRoutes) journalProblem(ctx context.Context, from string, err error) error {
	if already, ok := errors.AsType[*route.Problem](err); ok {
		return already
	}
	trimmed, isTrimmed := errors.AsType[*journal.TrimmedError](err)
	switch {
	case isTrimmed:
		return route.NewProblem(route.CodeHistoryUnavailable, "the events after %s are no longer retained; the oldest are those after %d",
			from, event.NewOffset(trimmed.First, 0)-1)
	case errors.Is(err, journal.ErrCorrupt):
		s.log.Error("journal is damaged", "from", from, "error", err)
		return route.NewProblem(route.CodeInternalError, "%v; see: lanternist journal verify", err)
	case errors.Is(err, journal.ErrArchiveAway):
		return route.NewProblem(route.CodeUnavailable, "the events of %s are no longer in the journal: %v", from, err).RetryAfter(10 * time.Second)
	case errors.Is(err, journal.ErrBehind):
		return route.BadQuery("from", from, "the journal ends at %d", s.journal.Head().Offset)
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the journal did not answer in time").RetryAfter(time.Second)
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	}
	s.log.Error("events not read", "from", from, "error", err)
	return route.NewProblem(route.CodeInternalError, "the journal cannot be read; see the log")
}
