package stream

import (
	"bytes"
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// PendingError is returned by a Handler that repeats events itself, so that a slow or failing event does not delay the
// following slices. The events that it does not name are handled. It needs the refusal Hold, and must not be returned
// while Redriving. With another refusal it is transient.
type PendingError struct {
	// Pending are the indexes of the unfinished events, in ascending order. They are handed on again at once, before any
	// new ones in the same slice. The checkpoint stays before them.
	Pending []int
	// Failed are the events that are parked without further attempts. None may have to wait for a pending one.
	Failed []FailedEvent
	// Retrying is the error after which a pending event is repeated, or nil. The status shows it.
	Retrying error
	// Failures is how many attempts have failed during the call.
	Failures int
}

// FailedEvent is an event that has used up its attempts.
type FailedEvent struct {
	Index    int // in the slice
	Err      error
	Attempts int
}

// Error implements error.
func (e *PendingError) Error() string {
	return fmt.Sprintf("%d events are pending, and %d have failed", len(e.Pending), len(e.Failed))
}

type stalledKey struct{}

// Stalled reports whether no later events are handed on until some of the present ones are finished. ctx is the context
// with which Handle is called.
func Stalled(ctx context.Context) bool { return ctx.Value(stalledKey{}) != nil }

func stalled(ctx context.Context) context.Context { return context.WithValue(ctx, stalledKey{}, true) }

// mark is a place in the journal up to which everything was read.
type mark struct {
	at    event.Offset
	lsn   pglogrepl.LSN
	since time.Time // when the following event was appended
}

// backlog has the events that a handler has left pending.
type backlog struct {
	events   []event.Event
	bytes    int
	before   map[event.Offset]mark // the beginning of the slice in which each event was read
	retrying bool                  // the projector's status has an error of the handler
}

// room returns the bounds of what may be read beside the backlog. It returns false if the backlog is full.
func (b *backlog) room(bounds Bounds) (Bounds, bool) {
	bounds.Events, bounds.Bytes = bounds.Events-len(b.events), bounds.Bytes-b.bytes
	return bounds, bounds.Events > 0 && bounds.Bytes > 0
}

// keep replaces the backlog by the pending events of a slice. The new events of that slice follow start.
func (b *backlog) keep(pending []event.Event, start mark) {
	known := b.before
	b.events, b.bytes, b.before = pending, 0, nil
	if len(pending) > 0 {
		b.before = make(map[event.Offset]mark, len(pending))
	}
	for i := range pending {
		ev := &pending[i]
		before, old := known[ev.Offset]
		if !old {
			before = start
			detach(ev)
		}
		b.before[ev.Offset] = before
		b.bytes += journal.EncodedEventSize(ev)
	}
}

// detach copies the parts of an event that would keep its whole batch in memory.
func detach(ev *event.Event) {
	tx := *ev.Transaction
	tx.Context = bytes.Clone(tx.Context)
	ev.Transaction, ev.Before, ev.After, ev.Content = &tx, bytes.Clone(ev.Before), bytes.Clone(ev.After), bytes.Clone(ev.Content)
}

// report shows the error of pending events in the status. pending is nil if there are none.
func (p *Projector) report(b *backlog, pending *PendingError) {
	if pending == nil {
		pending = &PendingError{}
	}
	if pending.Retrying != nil {
		p.retry(pending.Retrying, !b.retrying)
	} else if b.retrying {
		p.recovered()
	}
	b.retrying = pending.Retrying != nil
	if pending.Failures > 0 {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.retries += uint64(pending.Failures)
	}
}

// deliverOnce hands a slice to the handler, and returns copies of the events that are still pending.
func (p *Projector) deliverOnce(ctx context.Context, events []event.Event, b *backlog) (pending []event.Event, parked int64, err error) {
	if p.cfg.OnRefusal == Hold {
		done, err := p.inOrder(ctx)
		if err != nil {
			return nil, 0, err
		}
		defer done()
	}
	left, parked, err := p.deliverSome(ctx, events)
	if p.report(b, left); err != nil || left == nil {
		return nil, parked, err
	}
	return pick(events, left.Pending), parked, nil
}

// parkFailed parks the events that have used up their attempts.
func (p *Projector) parkFailed(ctx context.Context, events []event.Event, failed []FailedEvent) (parked int64, err error) {
	for _, f := range failed {
		if err := p.park(ctx, &events[f.Index], f.Err, f.Attempts); err != nil {
			return parked, err
		}
		parked++
	}
	return parked, nil
}

// pick returns copies of the events with the given indexes.
func pick(events []event.Event, indexes []int) []event.Event {
	picked := make([]event.Event, len(indexes))
	for i, index := range indexes {
		picked[i] = events[index]
	}
	return picked
}
