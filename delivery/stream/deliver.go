package stream

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
)

// deliver hands a slice to the handler until it is handled. If events are refused and Config.OnRefusal is not Stop, it
// parks them and returns their number. To find them, it offers the slice in halves.
func (p *Projector) deliver(ctx context.Context, events []event.Event) (parked int64, err error) {
	var b backlog
	defer p.report(&b, nil)
	for ctx = stalled(ctx); len(events) > 0 && err == nil; {
		var n int64
		events, n, err = p.deliverOnce(ctx, events, &b)
		parked += n
	}
	return parked, err
}

// deliverSome hands on the events that need not wait for a dead letter, and stores the others as waiting letters. If
// events stay pending, it returns the handler's answer, with their indexes in events.
func (p *Projector) deliverSome(ctx context.Context, events []event.Event) (pending *PendingError, parked int64, err error) {
	if p.cfg.OnRefusal != Hold || Replaying(ctx) || p.held.events == 0 {
		return p.deliverFree(ctx, events)
	}
	free, later, parked, err := p.splitHeld(ctx, events)
	if err != nil || len(free) == 0 {
		return nil, parked, err
	}
	pending, n, err := p.deliverFree(ctx, pick(events, free))
	if parked += n; err != nil {
		return nil, parked, err
	}
	if pending == nil {
		n, err = p.deliverPart(ctx, pick(events, later))
		return nil, parked + n, err
	}
	for _, i := range pending.Pending {
		later = append(later, free[i])
	}
	slices.Sort(later)
	return &PendingError{Pending: later, Retrying: pending.Retrying, Failures: pending.Failures}, parked, nil
}

// deliverPart is deliverSome for a part of a slice, which must be finished before the next part.
func (p *Projector) deliverPart(ctx context.Context, events []event.Event) (parked int64, err error) {
	for len(events) > 0 {
		pending, n, err := p.deliverSome(stalled(ctx), events)
		if parked += n; err != nil || pending == nil {
			return parked, err
		}
		events = pick(events, pending.Pending)
	}
	return parked, nil
}

// deliverFree hands on events that wait for no dead letter.
func (p *Projector) deliverFree(ctx context.Context, events []event.Event) (pending *PendingError, parked int64, err error) {
	attempts := 1
	if p.cfg.OnRefusal != Stop && len(events) == 1 {
		attempts = p.cfg.MaxAttempts
	}
	err = p.offer(ctx, attempts, func() error {
		if err := p.readErasedAgain(ctx, events); err != nil {
			return err
		}
		err := p.handle(ctx, events)
		if answer, ok := errors.AsType[*PendingError](err); ok && p.cfg.OnRefusal == Hold {
			pending = answer
			return nil
		}
		return err
	})
	switch {
	case pending != nil:
		parked, err = p.parkFailed(ctx, events, pending.Failed)
	case err == nil:
		err = p.resolve(ctx, events)
	case ctx.Err() != nil:
		err = context.Cause(ctx)
	case sink.Class(err) == sink.Permanent:
		parked, err = p.deliverRefused(ctx, events, err, attempts)
	}
	return pending, parked, err
}

// deliverRefused parks the events of a slice that the handler has refused, and hands on the others.
func (p *Projector) deliverRefused(ctx context.Context, events []event.Event, refusal error, attempts int) (parked int64, err error) {
	switch {
	case p.cfg.OnRefusal == Stop:
		return 0, sink.Fatalf("correct what the events are handed to, and start the projector again; it goes on with them",
			"events %s to %s were refused: %w", events[0].Offset, events[len(events)-1].Offset, refusal)
	case len(events) == 1:
		return 1, p.park(ctx, &events[0], refusal, attempts)
	}
	if partial, ok := errors.AsType[*PartialError](refusal); ok {
		return p.deliverRest(ctx, events, partial)
	}
	half := len(events) / 2
	for _, some := range [][]event.Event{events[:half], events[half:]} {
		n, err := p.deliverPart(ctx, some)
		parked += n
		if err != nil {
			return parked, err
		}
	}
	return parked, nil
}

// deliverRest hands on again the events that a PartialError names: the refused ones one by one, until they are handled or
// parked, and then those that had to wait for them.
func (p *Projector) deliverRest(ctx context.Context, events []event.Event, partial *PartialError) (parked int64, err error) {
	rest := map[int]bool{}
	for _, refused := range partial.Refused {
		rest[refused.Index] = true
		n, err := p.deliverPart(ctx, events[refused.Index:refused.Index+1])
		if parked += n; err != nil {
			return parked, err
		}
	}
	var left, handled []event.Event
	for _, i := range partial.Left {
		rest[i] = true
		left = append(left, events[i])
	}
	for i := range events {
		if !rest[i] {
			handled = append(handled, events[i])
		}
	}
	if err := p.resolve(ctx, handled); err != nil || len(left) == 0 {
		return parked, err
	}
	n, err := p.deliverPart(ctx, left)
	return parked + n, err
}

// offer calls handle until it succeeds, or the events were refused in the given number of attempts.
func (p *Projector) offer(ctx context.Context, attempts int, handle func() error) error {
	refused := 0
	return backoff.Repeat(ctx, p.cfg.Backoff, func() (bool, error) {
		err := p.repeat(ctx, handle)
		if refused++; err == nil || sink.Class(err) != sink.Permanent || refused >= attempts {
			return false, err
		}
		return true, nil
	})
}

// handle calls the handler. It first waits for the end of any other call.
func (p *Projector) handle(ctx context.Context, events []event.Event) error {
	done, err := acquire(ctx, p.handling)
	if err != nil {
		return err
	}
	defer done()
	if p.cfg.Confirm != nil {
		if err := p.cfg.Confirm(ctx); err != nil {
			return err
		}
	}
	return p.handler.Handle(ctx, events)
}

// park keeps an event that was refused permanently as a dead letter.
func (p *Projector) park(ctx context.Context, ev *event.Event, reason error, attempts int) error {
	letter, err := p.letter(ctx, ev)
	if err != nil {
		return err
	}
	letter.Reason, letter.Class, letter.Attempts = reason.Error(), sink.Class(reason).String(), attempts
	p.cfg.Retry.schedule(&letter, reason, time.Now())
	if err := p.keep(ctx, letter); err != nil {
		return err
	}
	p.log.Error("event parked", "event", letter.DocumentID, "offset", ev.Offset, "attempts", attempts, "reason", reason)
	return nil
}

// letter returns the dead letter of an event.
func (p *Projector) letter(ctx context.Context, ev *event.Event) (deadletter.Letter, error) {
	kept, err := journal.AppendEvent(nil, ev, p.parts.Schemas)
	if err != nil {
		return deadletter.Letter{}, err
	}
	l := deadletter.Letter{
		Projector: p.cfg.Name, DocumentID: p.eventID(ev), Offset: letterOffset(ev),
		Payload: event.AppendEnvelope(nil, ev, p.cfg.Source), Event: kept,
	}
	if p.nameDocument(&l, ev); p.cfg.OnRefusal == Hold {
		l.Keys, err = p.keysOf(ctx, ev)
	}
	return l, err
}

// keep parks a letter. With Hold, later events with its keys wait from now on. At Config.HoldEvents held events, it
// returns ErrHoldFull.
func (p *Projector) keep(ctx context.Context, l deadletter.Letter) error {
	if p.cfg.OnRefusal == Hold && p.held.events >= p.cfg.HoldEvents {
		return sink.Fatalf("lanternist deadletters redrive --projector "+p.cfg.Name+", or discard what is not needed; it goes on with this event then",
			"%w: %d events are held, refused or waiting behind one that was, which is the bound; event %s is not handed on", ErrHoldFull, p.held.events, l.Offset)
	}
	if err := p.repeat(ctx, func() error { return p.parts.Letters.Park(ctx, l) }); err != nil {
		return fmt.Errorf("park event %s: %w", l.Offset, err)
	}
	p.held.add(l.Keys, 1)
	return nil
}

// resolve removes the letters of events that were handled after all.
func (p *Projector) resolve(ctx context.Context, events []event.Event) error {
	letters := p.parts.Letters
	if letters == nil || p.cfg.OnRefusal == Hold || letters.Count(p.cfg.Name) == 0 {
		return nil // only a redrive releases a held event
	}
	for i := range events {
		id := p.eventID(&events[i])
		err := p.repeat(ctx, func() error { return letters.Resolve(ctx, p.cfg.Name, id, letterOffset(&events[i])) })
		if err != nil {
			return fmt.Errorf("resolve letter of event %s: %w", events[i].Offset, err)
		}
	}
	return nil
}

// eventID names an event in its dead letter.
func (p *Projector) eventID(ev *event.Event) string {
	id := ev.AppendID(nil, p.cfg.Source)
	if isNumbered(ev) {
		id = fmt.Appendf(id, "#%010d", ev.Ordinal)
	}
	return string(id)
}

// repeat calls do until it succeeds or returns an error that is not transient.
func (p *Projector) repeat(ctx context.Context, do func() error) error {
	failing := false
	defer func() {
		if failing {
			p.recovered()
		}
	}()
	return backoff.Repeat(ctx, p.cfg.Backoff, func() (bool, error) {
		err := do()
		switch {
		case err == nil:
			return false, nil
		case ctx.Err() != nil:
			return false, context.Cause(ctx)
		case sink.Class(err) != sink.Transient:
			return false, err
		}
		p.failed(err, !failing)
		failing = true
		return true, nil
	})
}

// failed notes that an attempt failed and will be repeated.
func (p *Projector) failed(err error, first bool) {
	p.retry(err, first)
	p.mu.Lock()
	defer p.mu.Unlock()
	p.retries++
}

// retry notes why an operation is being repeated.
func (p *Projector) retry(err error, first bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.reason = err
	if !first {
		return
	}
	if p.retrying++; p.retrying == 1 {
		p.since = time.Now()
		p.log.Warn("retrying", "error", err)
	}
}

// recovered notes that an operation is not repeated any more.
func (p *Projector) recovered() {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.retrying--; p.retrying == 0 {
		p.log.Info("retrying ended", "after", time.Since(p.since).Round(time.Millisecond), "reason", p.reason)
		p.since, p.reason = time.Time{}, nil
	}
}
