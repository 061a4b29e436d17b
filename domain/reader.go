package domain

import (
	"context"
	"errors"
	"io"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/projectors/stream"
)

// Reader reads a span of the journal as envelopes, in order. It is not safe for concurrent use.
type Reader struct {
	translator *Translator
	events     *stream.Reader
	filter     Filter
	after      event.Place // envelopes up to it were read by another reader
	buf        []event.Envelope
	rest       []event.Event // read, and not translated: the end of their transaction has not come yet
}

// NewReader returns a reader of the envelopes of a span that the filter selects.
func NewReader(t *Translator, j *journal.Journal, span stream.Span, filter Filter) *Reader {
	return &Reader{translator: t, events: stream.NewReader(j, span, filter.events()), filter: filter}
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
	events, err := r.rest, error(nil)
	if len(events) == 0 {
		events, err = r.events.Read(ctx, bounds)
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return nil, err
	}
	r.rest = nil
	for i := range events {
		from := len(r.buf)
		all, translating := r.translator.Append(ctx, r.buf, &events[i])
		if errors.Is(translating, ErrIncomplete) {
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

// Wait waits until there is something to read, or the span has been read to its end.
func (r *Reader) Wait(ctx context.Context) error {
	if len(r.rest) > 0 {
		return nil // Read waits
	}
	return r.events.Wait(ctx)
}
