package httpapi

import (
	"context"
	"errors"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
)

type eventWaitInput struct {
	EventID       string `query:"event_id" maxLength:"1024" doc:"Wait for the event with this id. Either this or correlation_id is required."`
	CorrelationID string `query:"correlation_id" maxLength:"1024" doc:"Wait for the first event with this correlation id."`
	Type          string `query:"type" format:"name" maxLength:"256" doc:"Only wait for an event of this type: order.placed, or order.* for all types with this prefix."`
	Projector     string `query:"projector" format:"name" required:"true" maxLength:"256" doc:"The projector that must have applied the event." example:"order_summary.search"`
	From          string `query:"from" format:"position" maxLength:"96" doc:"Where to begin the search for the event: an offset, a position, or a time. Default: the position in the event's id, or else one minute ago."`
	Wait          string `query:"wait" format:"wait" maxLength:"16" doc:"How long to wait, for the event and for the projector: 500ms, 2s. When it takes longer the answer is 504." example:"2s"`
}

type eventWaitBody struct {
	EventID   string `json:"event_id"`
	EventType string `json:"event_type"`
	Offset    string `json:"offset"`
	Projector string `json:"projector"`
	Position  string `json:"position" doc:"The position that the projector has reached: a token for requests to its view."`
}

func (s *eventRoutes) registerEventWait(api huma.API) {
	huma.Register(api, route.Get("wait-for-event", "/v1/events/wait", "events", "Wait until a projector has applied an event",
		http.StatusNotFound, http.StatusGone, http.StatusServiceUnavailable, http.StatusGatewayTimeout), s.waitForEvent)
}

// waitForEvent answers when the projector's watermark has passed the event's transaction, even if the projector had
// nothing to do for it.
func (s *eventRoutes) waitForEvent(ctx context.Context, in *eventWaitInput) (*response[eventWaitBody], error) {
	p, err := s.views.Projector(in.Projector)
	if err != nil {
		return nil, err
	}
	wait, err := s.cfg.ReadWait(in.Wait)
	if err != nil {
		return nil, err
	}
	until := time.Now().Add(wait)
	reading, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout+wait)
	defer cancel()
	found, err := s.awaitEvent(reading, in, until)
	if err != nil {
		return nil, err
	}
	at, err := s.reads.AwaitOffset(ctx, p, found.Place.Offset, until)
	reached := s.cfg.TokenAt(at.LSN)
	if err == nil {
		return &response[eventWaitBody]{Body: eventWaitBody{
			EventID: found.ID, EventType: found.Type, Offset: found.Place.String(), Projector: in.Projector, Position: reached,
		}}, nil
	}
	refused, ok := errors.AsType[*route.Problem](err)
	if !ok {
		refused = route.NewProblem(route.CodeTokenNotReached, "projector %s is at offset %d, and has not reached event %s at %s in time",
			in.Projector, uint64(at.Offset), found.ID, found.Place)
	}
	refused.Wanted, refused.Reached = s.cfg.TokenAt(found.Transaction.LSN), reached
	return nil, refused.RetryAfter(time.Second)
}

// awaitEvent finds the event in the journal, or waits until it comes.
func (s *eventRoutes) awaitEvent(ctx context.Context, in *eventWaitInput, until time.Time) (found event.Envelope, err error) {
	want := eventQuery{id: in.EventID, filter: envelopes.Filter{CorrelationID: in.CorrelationID}}
	if in.Type != "" {
		want.filter.Types = []string{in.Type}
	}
	if (in.EventID == "") == (in.CorrelationID == "") {
		return found, route.NewProblem(route.CodeInvalidRequest, "want either event_id or correlation_id")
	}
	if err := want.filter.Validate(); err != nil {
		return found, route.BadQuery("type", in.Type, "%v", err)
	}
	if _, err := s.checkNames(ctx, &want.filter); err != nil {
		return found, err
	}
	select {
	case s.eventStreams <- struct{}{}: // it reads the journal like a stream
		defer func() { <-s.eventStreams }()
	default:
		return found, route.NewProblem(route.CodeOverloaded, "%d streams of events are open already", s.cfg.MaxStreams).RetryAfter(time.Second)
	}
	span := stream.Span{Last: stream.Forever}
	if in.From != "" {
		span.After, err = s.seek(ctx, in.From)
	} else {
		span.After, err = s.findFrom(ctx, in.EventID, time.Now())
	}
	if err == nil {
		found, err = s.find(ctx, want, span, until)
	}
	switch {
	case err == nil:
		return found, nil
	case s.ending.Err() != nil:
		s.cfg.LeaveIfReopening(ctx)
		return found, route.NewProblem(route.CodeUnavailable, "%v", route.ErrEnding).RetryAfter(time.Second)
	case errors.Is(err, errNotYet):
		return found, route.NewProblem(route.CodeTimeout, "the event has not come in time; the journal was read from %d to %d",
			uint64(span.After), uint64(s.journal.Head().Offset)).RetryAfter(time.Second)
	case in.EventID != "":
		return found, s.findProblem(ctx, "id "+in.EventID, span.After, err)
	}
	return found, s.findProblem(ctx, "correlation id "+in.CorrelationID, span.After, err)
}
