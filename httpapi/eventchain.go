package httpapi

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"slices"
	"strconv"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/store/journal"
)

type eventChainInput struct {
	ID   string `query:"id" required:"true" minLength:"1" maxLength:"1024" doc:"Id of the event whose causes and effects to find."`
	From string `query:"from" format:"position" maxLength:"96" doc:"Where to begin the search for the event: an offset, a position, or a time. Default: the position in the event's id, or else as far back in the journal as 3 seconds of searching reach."`
}

type eventChainBody struct {
	Events   []eventLink     `json:"events" doc:"In commit order."`
	Missing  string          `json:"missing,omitempty" doc:"Id of a cause that was not found, because it is older than the events that were searched, or is a command and not an event."`
	Searched eventChainRange `json:"searched"`
}

type eventLink struct {
	Relation string          `json:"relation" enum:"cause,event,effect,correlated" doc:"How this event is related to the requested one. Correlated events have the same correlation id."`
	Event    json.RawMessage `json:"event" doc:"An envelope."`
}

type eventChainRange struct {
	From     string `json:"from" doc:"The search for effects and correlated events began after this offset."`
	To       string `json:"to" doc:"The search ended with this offset."`
	Complete bool   `json:"complete" doc:"Whether the search reached the journal's end, and the answer has all events that were found."`
}

func (s *eventRoutes) registerEventChain(api huma.API) {
	huma.Register(api, route.Get("get-event-chain", "/v1/events/chain", "events", "Find the causes and the effects of an event",
		http.StatusNotFound, http.StatusGone, http.StatusServiceUnavailable), s.eventChain)
}

// Bounds of a chain.
const (
	chainCauses = 32      // how many steps back
	chainEvents = 500     // how many are answered
	chainBytes  = 4 << 20 // of JSON
	chainTime   = 3 * time.Second
)

func (s *eventRoutes) eventChain(ctx context.Context, in *eventChainInput) (*response[eventChainBody], error) {
	select {
	case s.eventStreams <- struct{}{}: // it reads the journal like a stream
		defer func() { <-s.eventStreams }()
	default:
		return nil, route.NewProblem(route.CodeOverloaded, "%d streams of events are open already", s.cfg.MaxStreams).RetryAfter(time.Second)
	}
	ctx, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	span := stream.Span{Last: stream.Forever}
	var err error
	if in.From != "" {
		span.After, err = s.seek(ctx, in.From)
	} else {
		span.After, err = s.findFrom(ctx, in.ID, time.Now())
	}
	var root event.Envelope
	if err == nil {
		root, err = s.find(ctx, eventQuery{id: in.ID}, span, time.Time{})
	}
	if _, placed := committed(in.ID); isNotFound(err) && !placed && in.From == "" {
		root, span.After, err = s.findOlder(ctx, in.ID, span.After)
	}
	if err != nil {
		return nil, s.findProblem(ctx, "id "+in.ID, span.After, err)
	}
	c := &chain{server: s, root: root, known: map[string]string{root.ID: relationEvent}, until: time.Now().Add(chainTime)}
	if err := c.causes(ctx); err != nil {
		return nil, s.journalProblem(ctx, in.ID, err)
	}
	if err := c.search(ctx); err != nil {
		return nil, s.journalProblem(ctx, in.ID, err)
	}
	return &response[eventChainBody]{Body: c.body()}, nil
}

// The relations of an event to the requested one.
const (
	relationCause      = "cause"
	relationEvent      = "event"
	relationEffect     = "effect"
	relationCorrelated = "correlated"
)

// chain has the events that are related to the requested one.
type chain struct {
	server   *eventRoutes
	root     event.Envelope
	known    map[string]string // the relations of causes, the event, and effects, by id
	found    []event.Envelope
	bytes    int
	missing  string
	until    time.Time // the deadline for reading the journal
	from, to event.Offset
	complete bool
}

// causes adds the cause of the event, the cause of that one, and so on. Causes come before their effects in the
// journal.
func (c *chain) causes(ctx context.Context) error {
	c.add(&c.root)
	effect := c.root
	for range chainCauses {
		id := effect.CausationID
		if id == "" || c.known[id] != "" {
			return nil
		}
		c.missing = id
		cause, err := c.cause(ctx, id, &effect)
		switch {
		case errors.Is(err, errNotFound), errors.Is(err, errNotYet), errors.Is(err, journal.ErrTrimmed):
			return nil
		case errors.Is(err, context.DeadlineExceeded) && ctx.Err() == nil:
			return nil
		case err != nil:
			return err
		}
		c.missing = ""
		c.known[id] = relationCause
		c.add(&cause)
		effect = cause
	}
	c.missing = effect.CausationID
	return nil
}

// cause returns the event that has caused another one.
func (c *chain) cause(ctx context.Context, id string, effect *event.Envelope) (event.Envelope, error) {
	ctx, cancel := context.WithDeadline(ctx, c.until)
	defer cancel()
	after, err := c.server.findFrom(ctx, id, effect.Time)
	if err != nil {
		return event.Envelope{}, err
	}
	return c.server.find(ctx, eventQuery{id: id}, stream.Span{After: after, Last: effect.Place.Offset}, time.Time{})
}

// search reads the journal for the effects of the event, and for events with its correlation id. If the event has a
// correlation id, the search begins searchWindow before the event.
func (c *chain) search(ctx context.Context) error {
	s := c.server
	c.from = c.root.Place.Offset - 1
	if c.root.CorrelationID != "" {
		before, err := s.back(ctx, c.root.Time)
		if err != nil {
			return err
		}
		c.from = min(c.from, before)
	}
	reader := envelopes.NewReader(s.translator, s.journal, stream.Span{After: c.from, Last: stream.Forever}, envelopes.Filter{})
	for {
		head := s.journal.Head().Offset
		envelopes, err := reader.Read(ctx, stream.Bounds{Events: streamReadEvents, Bytes: streamReadBytes, Batches: scanBatches})
		if err != nil && !errors.Is(err, io.EOF) {
			return err
		}
		for i := range envelopes {
			if e := &envelopes[i]; c.related(e) && !c.add(e) {
				c.to = e.Place.Offset - 1
				return nil
			}
		}
		c.to = reader.At()
		if c.complete = c.to >= head; c.complete || time.Now().After(c.until) {
			return nil
		}
	}
}

// related reports whether an event belongs to the chain and was not in it yet.
func (c *chain) related(e *event.Envelope) bool {
	switch {
	case c.known[e.ID] != "":
		return false
	case e.CausationID != "" && (c.known[e.CausationID] == relationEvent || c.known[e.CausationID] == relationEffect):
		c.known[e.ID] = relationEffect
		return true
	}
	return e.CorrelationID != "" && e.CorrelationID == c.root.CorrelationID
}

// add adds an event. It reports false if the answer is full.
func (c *chain) add(e *event.Envelope) bool {
	c.bytes += len(e.Data)
	if len(c.found) > 0 && (len(c.found) == chainEvents || c.bytes > chainBytes) {
		return false
	}
	c.found = append(c.found, *e)
	return true
}

func (c *chain) body() eventChainBody {
	slices.SortStableFunc(c.found, func(a, b event.Envelope) int { return a.Place.Compare(b.Place) })
	b := eventChainBody{Missing: c.missing, Events: []eventLink{}, Searched: eventChainRange{
		From: strconv.FormatUint(uint64(c.from), 10), To: strconv.FormatUint(uint64(c.to), 10), Complete: c.complete,
	}}
	for i := range c.found {
		relation := cmp.Or(c.known[c.found[i].ID], relationCorrelated)
		b.Events = append(b.Events, eventLink{Relation: relation, Event: c.found[i].AppendJSON(nil)})
	}
	return b
}
