package httpapi

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/route"
)

// The prefix of the CloudEvents media types, and the media type of a body with several events.
const (
	cloudEvents      = "application/cloudevents"
	cloudEventsBatch = cloudEvents + "-batch+json"
)

// feed reads events for one client, in the form that the client's consumer receives.
type feed struct {
	*envelopes.Reader
	translator *envelopes.Translator
	filter     envelopes.Filter
	consumer   *consumers.Consumer // nil: events as they are
	cloud      bool                // they are written as CloudEvents
	notes      []string            // names in the request that may be mistakes
}

// feed returns the feed that a request asks for. begin must be called before it is read.
func (s *eventRoutes) feed(ctx context.Context, in *EventsFilter) (*feed, error) {
	f := &feed{
		translator: s.translator.Latest(),
		filter:     envelopes.Filter{Tables: in.Table, Types: in.Type, Subject: in.Subject, Key: in.Key, CorrelationID: in.CorrelationID},
		cloud:      strings.Contains(in.Accept, cloudEvents),
	}
	if err := f.filter.Validate(); err != nil {
		return nil, route.NewProblem(route.CodeInvalidRequest, "%v", err)
	}
	var err error
	// Without this scope, answers must not suggest tables, types or other consumers.
	inspects := s.cfg.Allows(ctx, access.Inspect)
	if inspects {
		if f.notes, err = s.checkNames(ctx, &f.filter); err != nil {
			return nil, err
		}
	}
	if in.Consumer == "" {
		return f, nil
	}
	if f.consumer, err = s.consumers.Get(in.Consumer); err != nil {
		if !inspects {
			return nil, route.BadQuery("consumer", in.Consumer, "there is no such consumer in events.consumers")
		}
		return nil, route.BadQuery("consumer", in.Consumer, "%v", err)
	}
	return f, nil
}

// begin sets the cursor after which the feed begins, and the span of the journal that it reads.
func (f *feed) begin(s *eventRoutes, from envelopes.Cursor, span stream.Span) {
	f.Reader = envelopes.Resume(s.translator, s.journal, from, span, f.filter)
	var wants func(string) bool
	if f.consumer != nil {
		wants = f.consumer.Wants
	}
	f.PassOverNothing(wants)
}

// Read reads events like envelopes.Reader, without the types that the consumer does not read.
func (f *feed) Read(ctx context.Context, bounds stream.Bounds) ([]event.Envelope, error) {
	envelopes, err := f.Reader.Read(ctx, bounds)
	if f.consumer != nil {
		envelopes = slices.DeleteFunc(envelopes, func(e event.Envelope) bool { return !f.translator.Latest().Gives(&e, f.consumer.Wants) })
	}
	return envelopes, err
}

// isAtEnd reports whether the feed must wait before it can read more.
func (f *feed) isAtEnd(head event.Offset) bool { return f.At() >= head || f.Unfit() != nil }

// append appends an event as the client sees it.
func (f *feed) append(dst []byte, e *event.Envelope) []byte {
	switch {
	case f.cloud && f.consumer != nil:
		given := f.consumer.Give(*e)
		return given.AppendCloudEvent(dst)
	case f.cloud:
		return e.AppendCloudEvent(dst)
	case f.consumer != nil:
		return f.consumer.Append(dst, *e)
	}
	return e.AppendJSON(dst)
}
