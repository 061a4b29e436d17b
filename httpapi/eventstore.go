package httpapi

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/google/uuid"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/route"
)

// eventStoreRoutes appends to streams and reads them.
type eventStoreRoutes struct {
	cfg        *route.Config
	reads      *reads.Service
	log        *slog.Logger
	store      *eventstore.Store
	translator *envelopes.Translator
	views      *reads.Views
}

// NewEvent is an event that a client appends.
type NewEvent struct {
	ID            string          `json:"event_id,omitempty" format:"uuid" doc:"The event's id. A request that is repeated with the same ids stores nothing twice. Default: a new one."`
	Type          string          `json:"type" minLength:"1" maxLength:"255" doc:"The event type: what happened." example:"order.placed"`
	TypeVersion   int             `json:"type_version,omitempty" minimum:"1" doc:"The version of the event type that the data has. Default: 1."`
	Data          json.RawMessage `json:"data,omitempty" doc:"The data of the event."`
	Metadata      json.RawMessage `json:"metadata,omitempty" doc:"Data about the event, such as the user and the client."`
	CorrelationID string          `json:"correlation_id,omitempty" maxLength:"255" doc:"Id of the request or process that the event belongs to."`
	CausationID   string          `json:"causation_id,omitempty" maxLength:"255" doc:"Id of the event or command that caused this event."`
}

// StreamAppend has the events to append to a stream.
type StreamAppend struct {
	Expected *int64     `json:"expected_version,omitempty" minimum:"-1" doc:"The version that the stream must have. 0: the stream must not exist yet. -1 or none: any version."`
	Events   []NewEvent `json:"events" minItems:"1" maxItems:"1000" doc:"The events, in the order in which they are appended."`
}

// AppendedEvents is the place of appended events in their stream.
type AppendedEvents struct {
	Stream string      `json:"stream"`
	First  int64       `json:"first_version" doc:"The version of the first event."`
	Last   int64       `json:"version" doc:"The version of the last event, which is that of the stream after the append."`
	IDs    []uuid.UUID `json:"event_ids"`
}

type appendInput struct {
	Stream      string `path:"stream" maxLength:"512" doc:"Name of the stream. The part before the first '-' is its category." example:"order-42"`
	Project     string `query:"project" format:"name" minLength:"1" doc:"Name of a view. The answer has the view's document after the view has applied the events."`
	ID          string `query:"id" doc:"The document's id. Default: the stream's name if the view's root table is a fold, or else the part of the name after the first '-'."`
	Wait        string `query:"wait" format:"wait" maxLength:"16" doc:"How long to wait for the view: 500ms, 2s." example:"2s"`
	WaitFor     string `query:"wait_for" enum:"sink,mirror" doc:"Whether the document must come from the sink, or may be composed from the mirror. Default: the setting http.wait_for."`
	TraceParent string `header:"traceparent" doc:"A W3C trace context for the events. A malformed one is ignored."`
	TraceState  string `header:"tracestate" doc:"Becomes a member of the events' metadata, with a valid traceparent."`
	Body        StreamAppend
}

type appendOutput struct {
	Status   int
	Position string `header:"Lanternist-Position" doc:"A token for after= in requests to views. A document that reflects it reflects the events." example:"0/16B3748@7301234567890123456-1"`
	ReadFrom string `header:"Lanternist-Read-From" doc:"Where the document came from: sink or mirror. Absent without a document."`
	Body     struct {
		AppendedEvents
		Document *reads.DocumentEntry `json:"document,omitempty" doc:"The document of the view that project= names."`
		Problem  *route.Problem       `json:"problem,omitempty" doc:"Why there is no document. The events are stored nevertheless."`
	}
}

type appendAllInput struct {
	TraceParent string `header:"traceparent" doc:"A W3C trace context for the events. A malformed one is ignored."`
	TraceState  string `header:"tracestate" doc:"Becomes a member of the events' metadata, with a valid traceparent."`
	Body        struct {
		Appends []struct {
			Stream string `json:"stream" minLength:"1" maxLength:"512"`
			StreamAppend
		} `json:"appends" minItems:"1" maxItems:"100" doc:"One append for each stream."`
	}
}

type appendAllOutput struct {
	Position string `header:"Lanternist-Position" doc:"A token for after= in requests to views. A document that reflects it reflects the events."`
	Body     struct {
		Appends []AppendedEvents `json:"appends" doc:"In the order of the request."`
	}
}

type streamInput struct {
	Stream    string `path:"stream" maxLength:"512" doc:"Name of the stream."`
	From      int64  `query:"from" minimum:"0" doc:"The version to begin with. 0 or none: the oldest event, or the newest when it is read backwards."`
	Limit     int    `query:"limit" minimum:"0" doc:"The maximum number of events to return. 0 or none: the server's page size."`
	Direction string `query:"direction" enum:"forwards,backwards" default:"forwards"`
}

type streamOutput struct {
	Position string `header:"Lanternist-Position" doc:"A token for after= in requests to views. A document that reflects it reflects every event of this answer."`
	Body     struct {
		Events []eventstore.Recorded `json:"events"`
		Next   int64                 `json:"next,omitempty" doc:"from= of the next page; absent when there are no more events."`
	}
}

func (s *eventStoreRoutes) registerEventStore(api huma.API) {
	post := route.Get("append-events", route.StreamsPath+"/{stream}", "streams", "Append events to a stream", 404, 409, 501, 503, 504)
	post.Method, post.MaxBodyBytes = http.MethodPost, route.MaxAppendBytes
	huma.Register(api, post, s.appendEvents)
	all := route.Get("append-to-streams", route.StreamsPath, "streams", "Append events to several streams, to all or to none", 409, 501, 503, 504)
	all.Method, all.MaxBodyBytes = http.MethodPost, route.MaxAppendBytes
	huma.Register(api, all, s.appendToStreams)
	huma.Register(api, route.Get("read-category", route.StreamsPath, "streams", "Read the streams of a category, one after the other", 501, 503, 504), s.readCategory)
	huma.Register(api, route.Get("read-stream", route.StreamsPath+"/{stream}", "streams", "Read a stream", 501, 503, 504), s.readStream)
}

func (s *eventStoreRoutes) appendEvents(ctx context.Context, in *appendInput) (*appendOutput, error) {
	if in.Project != "" { // a bad request is refused before anything is stored
		if err := s.checkProject(ctx, in); err != nil {
			return nil, err
		}
	}
	appended, lsn, err := s.append(withTrace(ctx, in.TraceParent, in.TraceState), []eventstore.Append{in.Body.to(in.Stream)})
	if err != nil {
		return nil, err
	}
	out := &appendOutput{Status: http.StatusOK, Position: s.cfg.TokenAt(lsn)}
	out.Body.AppendedEvents = appended[0]
	if in.Project == "" {
		return out, nil
	}
	document, err := s.reads.Projected(ctx, in.Project, in.ID, in.WaitFor, reads.Freshness{After: out.Position, Wait: in.Wait})
	if err != nil {
		why, ok := errors.AsType[*route.Problem](err)
		if !ok {
			why = route.NewProblem(route.CodeInternalError, "the document cannot be read; see the log")
			s.log.Error("document not read after an append", "view", in.Project, "id", in.ID, "error", err)
		}
		out.Status, out.Body.Problem = http.StatusAccepted, why
		return out, nil
	}
	version, err := strconv.ParseUint(document.Version, 10, 64)
	if err != nil {
		return nil, err
	}
	out.ReadFrom = document.ReadFrom
	out.Body.Document = &reads.DocumentEntry{ID: in.ID, Version: event.Offset(version), Document: document.Body}
	return out, nil
}

// checkProject determines which document the answer to an append includes, and sets in.ID. Its error is a Problem.
func (s *eventStoreRoutes) checkProject(ctx context.Context, in *appendInput) error {
	v, err := s.views.Readable(ctx, in.Project)
	if err != nil {
		return err
	}
	if _, err := s.cfg.ReadWait(in.Wait); err != nil {
		return err
	}
	if in.ID != "" {
		return nil
	}
	if !v.Definition.ByKey() {
		return route.BadQuery("id", in.ID, "the ids of view %s do not follow from the name of a stream; set id=", v.Name())
	}
	if in.ID = in.Stream; folds.Owns(v.Definition.Root().OID) {
		return nil
	}
	if _, in.ID, _ = strings.Cut(in.Stream, "-"); in.ID == "" {
		return route.BadQuery("id", in.ID, "the name of stream %q does not contain the id of a document; set id=", in.Stream)
	}
	return nil
}

func (s *eventStoreRoutes) appendToStreams(ctx context.Context, in *appendAllInput) (*appendAllOutput, error) {
	appends := make([]eventstore.Append, len(in.Body.Appends))
	for i, a := range in.Body.Appends {
		appends[i] = a.to(a.Stream)
	}
	appended, lsn, err := s.append(withTrace(ctx, in.TraceParent, in.TraceState), appends)
	if err != nil {
		return nil, err
	}
	out := &appendAllOutput{Position: s.cfg.TokenAt(lsn)}
	out.Body.Appends = appended
	return out, nil
}

// withTrace attaches a valid trace context to the append's transaction. It is not stored in the events, because a retry
// has another span, and its events would then differ from the first ones.
func withTrace(ctx context.Context, parent, state string) context.Context {
	trace := process.NewTrace(parent, state)
	if trace.Parent == "" {
		return ctx
	}
	c := event.Context{TraceParent: trace.Parent}
	if trace.State != "" {
		c.Metadata, _ = json.Marshal(map[string]string{"tracestate": trace.State}) // a string is always encoded
	}
	return eventstore.WithContext(ctx, c)
}

// to returns the append in the form that the store takes.
func (a StreamAppend) to(stream string) eventstore.Append {
	to := eventstore.Append{Stream: stream, Expected: eventstore.Any, Events: make([]eventstore.Event, len(a.Events))}
	if a.Expected != nil {
		to.Expected = *a.Expected
	}
	for i, e := range a.Events {
		id, _ := uuid.Parse(e.ID) // its form was checked; an empty id becomes the zero UUID
		to.Events[i] = eventstore.Event{
			ID: id, Type: e.Type, TypeVersion: e.TypeVersion, Data: e.Data, Metadata: e.Metadata, CorrelationID: e.CorrelationID, CausationID: e.CausationID,
		}
	}
	return to
}

// append appends events. It returns their places and a position after them.
func (s *eventStoreRoutes) append(ctx context.Context, appends []eventstore.Append) ([]AppendedEvents, pglogrepl.LSN, error) {
	if err := s.permitAppends(ctx, appends); err != nil {
		return nil, 0, err
	}
	if s.store == nil {
		return nil, 0, errNoStore()
	}
	if err := s.keepContracts(appends); err != nil {
		return nil, 0, err
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	answers, err := s.store.AppendAll(ctx, appends...)
	if err != nil {
		return nil, 0, s.storeProblem(ctx, err)
	}
	all := make([]AppendedEvents, len(answers))
	for i, a := range answers {
		all[i] = AppendedEvents{Stream: a.Stream, First: a.First, Last: a.Last, IDs: a.IDs}
	}
	return all, answers[0].LSN, nil
}

// keepContracts refuses events that break the contracts of their types, all of them in one Problem.
func (s *eventStoreRoutes) keepContracts(appends []eventstore.Append) error {
	var broken []error
	for _, a := range appends {
		for i, e := range a.Events {
			if err := s.translator.Keeps(&event.Envelope{Type: e.Type, Version: max(1, e.TypeVersion), Data: e.Data}); err != nil {
				broken = append(broken, fmt.Errorf("event %d for stream %s: %w", i+1, a.Stream, err))
			}
		}
	}
	if len(broken) > 0 {
		return route.NewProblem(route.CodeContractViolated, "%v", errors.Join(broken...))
	}
	return nil
}

func (s *eventStoreRoutes) readStream(ctx context.Context, in *streamInput) (*streamOutput, error) {
	if s.store == nil {
		return nil, errNoStore()
	}
	limit, err := s.cfg.ReadLimit(in.Limit)
	if err != nil {
		return nil, err
	}
	direction := eventstore.Forwards
	if in.Direction == "backwards" {
		direction = eventstore.Backwards
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	events, err := s.store.ReadStream(ctx, in.Stream, in.From, direction, limit+1)
	if err != nil {
		return nil, s.storeProblem(ctx, err)
	}
	lsn, err := s.store.Position(ctx) // after every event that was read
	if err != nil {
		return nil, s.storeProblem(ctx, err)
	}
	out := &streamOutput{Position: s.cfg.TokenAt(lsn)}
	if len(events) > limit {
		out.Body.Next = events[limit].Version
		events = events[:limit]
	}
	out.Body.Events = events
	return out, nil
}

func errNoStore() error {
	return route.NewProblem(route.CodeNotConfigured, "no event store is configured; set events.store.url, and see: lanternist migrations status")
}

// storeProblem returns the problem of an append or a read that failed.
func (s *eventStoreRoutes) storeProblem(ctx context.Context, err error) error {
	conflict, isConflict := errors.AsType[*eventstore.ConflictError](err)
	switch {
	case isConflict:
		p := route.NewProblem(route.CodeVersionConflict, "%v", conflict)
		p.Stream, p.CurrentVersion = conflict.Stream, &conflict.Current
		return p
	case errors.Is(err, eventstore.ErrStored), errors.Is(err, eventstore.ErrInvalid):
		return route.NewProblem(route.CodeInvalidRequest, "%v", err)
	case errors.Is(err, eventstore.ErrNotInstalled):
		s.log.Error("event store not usable", "error", err)
		return route.NewProblem(route.CodeNotConfigured, "%v", eventstore.ErrNotInstalled)
	case errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeTimeout, "the event store did not answer in time; an append may be stored: repeat it with the same event ids").RetryAfter(time.Second)
	case ctx.Err() != nil:
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	}
	s.log.Error("event store did not answer", "error", err)
	return route.NewProblem(route.CodeUnavailable, "the event store cannot be reached; an append may be stored: repeat it with the same event ids").RetryAfter(time.Second)
}
