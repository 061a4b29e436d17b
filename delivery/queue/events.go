package queue

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// cachedBatches is how many decoded batches of the journal a queue keeps.
const cachedBatches = 4

// errNoEvent means that the event of a message does not exist.
var errNoEvent = errors.New("the event no longer exists, because the journal, its rule, its data or the consumer's view has changed")

// isUnreadable reports whether an error of reading an event would be the same each time.
func isUnreadable(err error) bool {
	return slices.ContainsFunc([]error{
		errNoEvent, journal.ErrTrimmed, journal.ErrNotFound, journal.ErrCorrupt, journal.ErrMalformed, journal.ErrUnknownSchema,
	}, func(lasting error) bool { return errors.Is(err, lasting) })
}

// events reads the events of messages.
type events struct {
	parts      *Parts
	translator relay.Translator
	keys       keys
	claimant   string       // name of the claim on the journal
	claimed    event.Offset // first offset of the claim; stream.Forever without a claim
	batches    map[uint64]*journal.Batch
	erasures   uint64 // how many the journal had seen when the batches were read
}

// claim makes the journal keep the events from an offset on.
func (r *events) claim(from event.Offset) {
	switch from {
	case r.claimed:
	case stream.Forever:
		r.parts.Journal.Release(r.claimant)
	default:
		r.parts.Journal.Retain(r.claimant, from-1)
	}
	r.claimed = from
}

// envelope returns the event of a message as it is now: erased values are missing.
func (r *events) envelope(ctx context.Context, m *message) (event.Envelope, relay.Change, error) {
	return r.envelopeAnd(ctx, m, new(event.Event))
}

// envelopeAnd is envelope, and also stores the journal's event in ev.
func (r *events) envelopeAnd(ctx context.Context, m *message, ev *event.Event) (_ event.Envelope, _ relay.Change, err error) {
	if *ev, err = r.read(ctx, m); err != nil {
		return event.Envelope{}, relay.Change{}, fmt.Errorf("read event %s: %w", m.Offset, err)
	}
	envelopes, err := r.translator.AppendWithRecovered(ctx, nil, ev)
	if err != nil {
		return event.Envelope{}, relay.Change{}, err
	}
	for _, e := range envelopes {
		if e.ID == m.EventID || m.Pieces > 0 && differInSystem(e.ID, m.EventID) { // a copy outlasts its source
			e.ID = m.EventID
			return e, relay.ChangeOf(ev, envelopes), nil
		}
	}
	return event.Envelope{}, relay.Change{}, errNoEvent
}

// differInSystem reports whether two IDs are equal after their system identifiers.
func differInSystem(a, b string) bool {
	const digits = 16
	return len(a) > digits && len(b) > digits && a[digits:] == b[digits:]
}

func (r *events) read(ctx context.Context, m *message) (event.Event, error) {
	if m.Pieces > 0 {
		return r.readCopy(ctx, m)
	}
	batch, err := r.batch(ctx, m.Offset.Sequence())
	if err != nil {
		return event.Event{}, err
	}
	index := m.Offset.Index()
	for i := range batch.Parts {
		part := batch.Parts[i].Events
		if index < len(part) {
			return part[index], nil
		}
		index -= len(part)
	}
	return event.Event{}, errNoEvent
}

func (r *events) batch(ctx context.Context, sequence uint64) (*journal.Batch, error) {
	erasures, _ := r.parts.Journal.Forgotten()
	if batch := r.batches[sequence]; batch != nil && erasures == r.erasures {
		return batch, nil
	}
	batch, err := r.parts.Journal.Read(ctx, sequence)
	if err != nil {
		return nil, err
	}
	if r.batches == nil || len(r.batches) == cachedBatches || erasures != r.erasures {
		r.batches, r.erasures = map[uint64]*journal.Batch{}, erasures
	}
	r.batches[sequence] = batch
	return batch, nil
}

func (r *events) readCopy(ctx context.Context, m *message) (event.Event, error) {
	var sealed []byte
	for i := range m.Pieces {
		piece, _, err := r.parts.Control.Get(ctx, r.keys.piece(m.Number, i)) // the checksum detects a missing one
		if err != nil {
			return event.Event{}, err
		}
		sealed = append(sealed, piece...)
	}
	return journal.ReadEvent(sealed, r.parts.Schemas)
}
