package envelopes

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"time"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/journal"
)

// Reader reads a span of the journal as envelopes, in order. It is not safe for concurrent use.
type Reader struct {
	translator *Translator
	narrowed   *Translator // that built the present search of events
	journal    *journal.Journal
	events     *stream.Reader
	filter     Filter
	after      event.Place // envelopes up to it were read by another reader
	buf        []event.Envelope
	rest       []event.Event     // read, and not translated: the end of their transaction has not come yet, or see unfit
	wants      func(string) bool // see PassOverNothing; nil without it
	unfit      error             // why the first of rest cannot be translated; it wraps ErrUnfit
}

// NewReader returns a reader of the envelopes of a span that the filter selects.
func NewReader(t *Translator, j *journal.Journal, span stream.Span, filter Filter) *Reader {
	return &Reader{translator: t, journal: j, events: stream.NewReader(j, span, filter.events()), filter: filter}
}

// Resume returns a reader that continues from a cursor, up to the end of the span. Where the
// span begins does not matter.
func Resume(t *Translator, j *journal.Journal, from Cursor, span stream.Span, filter Filter) *Reader {
	span.After = from.after()
	r := NewReader(t, j, span, filter)
	if !from.All {
		r.after = from.Place
	}
	return r
}

// PassOverNothing makes the reader that of a consumer. It then stays before a change that a rule or outbox for a selected
// type cannot read: see Unfit. It returns a gap for a selected event that cannot be made, unless it returns the change
// with the reason. wants narrows the types of the filter, and may be nil.
func (r *Reader) PassOverNothing(wants func(eventType string) bool) {
	r.wants = func(name string) bool { return r.filter.wantsType(name) && (wants == nil || wants(name)) }
}

// Unfit returns why the last Read has stopped before a change, or nil.
func (r *Reader) Unfit() error { return r.unfit }

// At returns how far the reader has come: Read has returned the selected envelopes of every event up to this offset.
func (r *Reader) At() event.Offset {
	if len(r.rest) > 0 {
		return r.rest[0].Offset - 1
	}
	return r.events.At()
}

// Cursor returns the position from which another reader can continue, once everything that Read has returned is used.
func (r *Reader) Cursor() Cursor {
	if r.At() < r.after.Offset {
		return Cursor{Place: r.after}
	}
	return Upto(r.At())
}

// Read returns the next envelopes. It returns all envelopes of an event or none. The slice is empty if there are none
// now, or if the filter selects none of those that were read. The bounds apply to the journal's events, each of which
// may have several envelopes. At the end of the span the error is io.EOF.
//
// An event may need the end of its transaction. Read waits for it; when that takes long, the envelopes come with a
// later call. The slice is valid until the next call. After an error the reader must not be used; another one can
// continue from the last At.
func (r *Reader) Read(ctx context.Context, bounds stream.Bounds) ([]event.Envelope, error) {
	r.buf = r.buf[:0]
	if r.translator = r.translator.Latest(); r.narrowed != r.translator {
		r.narrowed = r.translator
		r.events.Narrow(r.filter.search(r.translator, r.journal))
	}
	events, err := r.rest, error(nil)
	if len(events) == 0 {
		events, err = r.events.Read(ctx, bounds)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	r.rest, r.unfit = nil, nil
	for i := range events {
		from := len(r.buf)
		all, translating := r.translate(ctx, &events[i])
		if errors.Is(translating, ErrUnfit) {
			r.unfit = translating
		}
		if errors.Is(translating, ErrUnfit) || errors.Is(translating, ErrIncomplete) {
			r.rest = events[i:]
			return r.buf, nil
		}
		if translating != nil {
			return nil, translating
		}
		r.buf = all[:from]
		for _, envelope := range all[from:] {
			if envelope.Place.Compare(r.after) > 0 && r.filter.wants(r.translator, &envelope) {
				r.buf = append(r.buf, envelope)
			}
		}
	}
	return r.buf, err
}

// translate returns the buffer with the envelopes of an event.
func (r *Reader) translate(ctx context.Context, ev *event.Event) ([]event.Envelope, error) {
	if r.wants == nil {
		return r.translator.Append(ctx, r.buf, ev)
	}
	all, err := r.translator.For(r.wants).Append(ctx, r.buf, ev)
	for len(all) > len(r.buf) && all[len(all)-1].Failure != nil {
		missed, own := all[len(all)-1], &all[len(r.buf)]
		if all = all[:len(all)-1]; all[len(all)-1].Failure == nil && !(r.wants(own.Type) && r.filter.wants(r.translator, own)) {
			return append(all, gapOf(missed, ev)), nil
		}
	}
	return all, err
}

// gapOf returns a gap in the place of an event that could not be made. It lacks the reason, which may have values that
// the reader must not see.
func gapOf(e event.Envelope, ev *event.Event) event.Envelope {
	position := e.Transaction.LSN.String()
	info := event.GapInfo{
		Reasons: []string{"event-not-made"}, From: position, To: position, Accepted: e.Time,
		What: []string{"an event of the type " + e.Type + " could not be made; the event at offset " + (event.Place{Offset: ev.Offset}).String() + " has the reason"},
	}
	if ev.Schema != nil {
		info.Table, info.OID = ev.Schema.QualifiedName(), ev.Schema.OID
	}
	e.Data, _ = json.Marshal(info) // texts and times of commits are always encoded
	e.ID, e.Type, e.Subject, e.Key, e.Failure = e.ID+"-gap", event.Type(event.Gap, nil), event.GapPrefix, nil, nil
	e.Metadata, e.Recovered = nil, false
	return e
}

// unfitPause is how long a reader waits before it tries a change again that a rule could not read.
const unfitPause = 250 * time.Millisecond

// Wait waits until there may be something to read, or the span has been read to its end.
func (r *Reader) Wait(ctx context.Context) error {
	if r.unfit != nil {
		return backoff.Sleep(ctx, unfitPause)
	}
	if len(r.rest) > 0 {
		return nil // Read waits
	}
	return r.events.Wait(ctx)
}
