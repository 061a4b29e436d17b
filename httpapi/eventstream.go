package httpapi

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/danielgtaylor/huma/v2"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
)

type eventStreamInput struct {
	EventsFilter
	From string `query:"from" format:"position" minLength:"1" maxLength:"96" doc:"Where to begin: after an event, or at a position or time, as with /v1/events. Default: with the next new event." example:"0"`
	Last string `header:"Last-Event-ID" maxLength:"48" doc:"The id of the last event received. The stream continues after it, and from= is ignored. Browsers send this header automatically."`
}

func (s *eventRoutes) registerEventStream(api huma.API) {
	op := route.Get("stream-events", "/v1/events/stream", "events", "Follow events as server-sent events", http.StatusGone, http.StatusServiceUnavailable)
	op.Responses = route.SSEResponses("The data of each event is an envelope. To continue after an event, send its id as Last-Event-ID.")
	huma.Register(api, op, s.streamEvents)
}

// streamEvents reads the first events before it answers, so that the status can report an error.
func (s *eventRoutes) streamEvents(ctx context.Context, in *eventStreamInput) (*huma.StreamResponse, error) {
	feed, err := s.feed(ctx, &in.EventsFilter)
	if err != nil {
		return nil, err
	}
	reading, cancel := context.WithTimeout(ctx, s.cfg.ReadTimeout)
	defer cancel()
	from, since, err := s.streamFrom(reading, in)
	if err != nil {
		return nil, err
	}
	feed.begin(s, from, stream.Span{Last: stream.Forever, Since: since})
	st := &eventStream{server: s, feed: feed, sent: from}
	first, err := st.read(reading)
	if err != nil {
		return nil, s.journalProblem(ctx, from.String(), err)
	}
	select {
	case s.eventStreams <- struct{}{}:
	default:
		return nil, route.NewProblem(route.CodeOverloaded, "%d streams of events are open already", s.cfg.MaxStreams).RetryAfter(time.Second)
	}
	return &huma.StreamResponse{Body: func(out huma.Context) {
		defer func() { <-s.eventStreams }()
		st.SSEWriter = route.NewSSEWriter(out, s.cfg)
		ctx, drained := route.UntilDrained(out.Context(), s.ending)
		defer drained()
		if feed.consumer != nil { // the client reconnects, and gets the events of the new configuration
			var end context.CancelFunc
			ctx, end = context.WithCancel(ctx)
			defer end()
			defer feed.consumer.OnReplaced(end)()
		}
		if err := st.run(ctx, first); err != nil {
			s.log.Debug("stream of events ended", "sent", st.sent, "error", err)
		}
	}}, nil
}

// streamFrom returns the place where a stream begins. since is the time that the request names, if any: earlier events
// are left out.
func (s *eventRoutes) streamFrom(ctx context.Context, in *eventStreamInput) (from envelopes.Cursor, since time.Time, err error) {
	switch {
	case in.Last != "":
		if from, err = s.cursor(ctx, "", in.Last); err != nil {
			if p, ok := errors.AsType[*route.Problem](err); ok && len(p.Errors) > 0 {
				p.Errors[0].Location = "header.Last-Event-ID"
			}
		}
	case in.From != "":
		since = asTime(in.From)
		from, err = s.cursor(ctx, "from", in.From)
	default:
		from = envelopes.Upto(s.journal.Head().Offset)
	}
	return from, since, err
}

// eventStream writes events to one client. Every block has an id, after which the client can resume. The id of an event
// is its place. The id of a block without data is a cursor after everything that was read.
type eventStream struct {
	route.SSEWriter
	server *eventRoutes
	feed   *feed
	sent   envelopes.Cursor // the last id that was sent
}

// Limits on the memory that a stream uses, and the delay before a client reconnects after its stream ends.
const (
	streamReadEvents = 256
	streamReadBytes  = 1 << 20
	streamWriteBytes = 64 << 10
	streamRetry      = time.Second
)

func (st *eventStream) read(ctx context.Context) ([]event.Envelope, error) {
	return st.feed.Read(ctx, stream.Bounds{Events: streamReadEvents, Bytes: streamReadBytes, Batches: scanBatches})
}

// run writes events until the client disconnects or is too slow, the server drains, or the journal cannot be read. In
// the last case it sends the problem to the client.
func (st *eventStream) run(ctx context.Context, envelopes []event.Envelope) error {
	st.Buf = fmt.Appendf(st.Buf, "retry: %d\n", streamRetry.Milliseconds())
	st.progress(st.sent) // so that a client that is cut off before the first event can resume
	if err := st.Flush(); err != nil {
		return err
	}
	told := time.Now()
	for ctx.Err() == nil {
		if len(envelopes) > 0 {
			if err := st.write(envelopes); err != nil {
				return err
			}
			told = time.Now()
		}
		if left := st.server.cfg.StreamHeartbeat - time.Since(told); left <= 0 {
			st.progress(st.feed.Cursor())
			if err := st.Flush(); err != nil {
				return err
			}
			told = time.Now()
		} else if st.feed.isAtEnd(st.server.journal.Head().Offset) {
			if err := st.wait(ctx, left); err != nil {
				return err
			}
		}
		var err error
		if envelopes, err = st.read(ctx); err != nil {
			return st.fail(ctx, err)
		}
	}
	return context.Cause(ctx)
}

// wait waits for new events, but not longer than atMost.
func (st *eventStream) wait(ctx context.Context, atMost time.Duration) error {
	waiting, cancel := context.WithTimeout(ctx, atMost)
	defer cancel()
	_ = st.feed.Wait(waiting) // the next read returns other errors again
	return context.Cause(ctx)
}

// write writes events, a block for each.
func (st *eventStream) write(events []event.Envelope) error {
	for i := range events {
		st.sent = envelopes.Cursor{Place: events[i].Place}
		st.Buf = fmt.Appendf(st.Buf, "id: %s\ndata: ", st.sent)
		begin := len(st.Buf)
		st.Buf = st.feed.append(st.Buf, &events[i])
		route.OneLine(st.Buf[begin:])
		st.Buf = append(st.Buf, "\n\n"...)
		if len(st.Buf) >= streamWriteBytes {
			if err := st.Flush(); err != nil {
				return err
			}
		}
	}
	return st.Flush()
}

// progress writes a block without data. It shows that the stream is alive, and from where the client can resume.
func (st *eventStream) progress(at envelopes.Cursor) {
	st.sent = at
	st.Buf = fmt.Appendf(st.Buf, ": at %s\nid: %s\n\n", at, at)
}

// fail sends the client the reason why the stream ends, unless the client has disconnected or the server stops.
func (st *eventStream) fail(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	p, ok := errors.AsType[*route.Problem](st.server.journalProblem(ctx, st.sent.String(), err))
	if !ok {
		return err
	}
	return errors.Join(err, st.SendProblem(p))
}
