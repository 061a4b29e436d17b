package relay

import (
	"context"
	"strings"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// Translator makes envelopes of the journal's events: a *envelopes.Translator, or the *consumers.DocumentFeed of a view.
type Translator interface {
	AppendWithRecovered(ctx context.Context, dst []event.Envelope, ev *event.Event) ([]event.Envelope, error)
}

// maxDocumentBytes bounds the documents of one call of Handle, unless it has only one.
const maxDocumentBytes = 32 << 20

// readDocuments reads the documents of the events that are added next, if the relay has a view.
func (r *Relay) readDocuments(ctx context.Context, events []event.Event) (err error) {
	feed, hasView := r.cfg.Translator.(*consumers.DocumentFeed)
	if !hasView {
		return nil
	}
	size := 0
	for i := range events {
		size += feed.Size(&events[i])
	}
	if size > maxDocumentBytes && len(events) > 1 { // the projector then offers them in halves
		return sink.Permanentf("%d documents have %d bytes", len(events), size)
	}
	r.batch.documents, err = feed.Await(ctx, events)
	return err
}

// translate sets the envelopes of an event of the present call.
func (r *Relay) translate(ctx context.Context, index int, ev *event.Event, p progress) (err error) {
	if r.envelopes = r.envelopes[:0]; r.batch.documents == nil {
		r.envelopes, err = r.cfg.Translator.AppendWithRecovered(ctx, r.envelopes, ev)
		return err
	}
	result := r.batch.documents[index]
	if p.ofLetters {
		result.Envelope = result.Replacing()
	}
	if result.Envelope != nil {
		r.envelopes = append(r.envelopes, *result.Envelope)
	}
	if result.Err != nil {
		return sink.Permanentf("%w", result.Err)
	}
	return nil
}

// changeOfDocument is ChangeOf for an event of a ledger.
func changeOfDocument(ev *event.Event, e *event.Envelope) Change {
	switch {
	case isGap(e):
		return Change{}
	case strings.HasSuffix(e.Type, consumers.DocumentRemoved):
		return Change{op: event.Delete, table: ev.Schema.Name, row: e.Subject}
	}
	return Change{op: event.Insert, table: ev.Schema.Name, row: e.Subject}
}

// Split returns the selection of a route, and a route that selects everything. A consumers.DocumentFeed selects by itself, because
// a document that is no longer selected must be removed.
func (r *Route) Split() (selects func(*event.Envelope) (bool, error), rest *Route) {
	return func(e *event.Envelope) (bool, error) { return r.selects(&variables{envelope: e}) },
		&Route{key: r.key, headers: r.headers, topic: r.topic}
}
