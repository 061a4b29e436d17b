package stream

import (
	"context"
	"errors"
	"fmt"
	"io"
	"sync"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
)

// Redrive hands the events of this projector's dead letters on again, in the order of the journal. After each event
// that is handled, it hands on those that waited for it. A letter whose event is refused again stays, with its attempts
// counted, and so do those that wait behind it. Redrive may be called whether or not the projector runs. After an
// error, some letters were not tried, but none is lost.
func (p *Projector) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	chosen := map[string]bool{}
	for i := range letters {
		if letters[i].Projector != p.cfg.Name {
			return fmt.Errorf("redrive dead letter %s: it is of %s, not of %s", letters[i].ID, letters[i].Projector, p.cfg.Name)
		}
		chosen[letters[i].ID] = true
	}
	release, err := acquire(ctx, p.redriving)
	if err != nil {
		return err
	}
	defer release()
	done, err := p.inOrder(ctx)
	if err != nil {
		return err
	}
	defer done()
	if p.cfg.OnRefusal != Hold {
		for i := range letters {
			if _, err := p.again(ctx, letters[i].ID); err != nil {
				return err
			}
		}
		return nil
	}
	if !p.held.loaded {
		if err := p.load(ctx); err != nil {
			return err
		}
	}
	if len(letters) == 1 && letters[0].Class == deadletter.Waiting {
		before, err := p.before(ctx, &letters[0])
		switch {
		case err != nil:
			return err
		case before != "":
			return fmt.Errorf("event %s waits behind dead letter %s; that one is to be redriven first: lanternist deadletters redrive %s", letters[0].Offset, before, before)
		}
	}
	return p.walk(ctx, chosen)
}

// before returns the id of the first letter that another one waits for; "" if it waits for none.
func (p *Projector) before(ctx context.Context, l *deadletter.Letter) (id string, err error) {
	err = p.eachLetter(ctx, func(other deadletter.Letter) error {
		var h held
		h.add(p.letterKeys(&other), 1)
		if compareLetters(other, *l) < 0 && other.Class != deadletter.Waiting && h.blocks(p.letterKeys(l)) {
			id = other.ID
			return io.EOF
		}
		return nil
	})
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return id, err
}

// walk goes through all letters in the order of the journal. It hands on the events of the chosen letters, and those of
// waiting letters that no other letter blocks any more. The caller must have the right to hand events on (see inOrder).
func (p *Projector) walk(ctx context.Context, chosen map[string]bool) error {
	var front held // keys of the letters that stay
	return p.eachLetter(ctx, func(l deadletter.Letter) error {
		if err := checkReadable(&l); err != nil {
			return err
		}
		keys := p.letterKeys(&l)
		if front.blocks(keys) || l.Class != deadletter.Waiting && !chosen[l.ID] {
			front.add(keys, 1)
			return nil
		}
		taken, err := p.again(ctx, l.ID)
		if err == nil && !taken {
			front.add(keys, 1)
		}
		return err
	})
}

// again hands the event of a letter on, and removes the letter if the event is handled.
func (p *Projector) again(ctx context.Context, id string) (taken bool, err error) {
	var l deadletter.Letter
	found := false
	if err := p.repeat(ctx, func() (err error) {
		l, found, err = p.parts.Letters.Get(ctx, id)
		return err
	}); err != nil || !found {
		return true, err
	}
	if l.Class == deadletter.Damaged {
		return false, nil // it stays until it is discarded
	}
	ev, err := p.eventOf(ctx, &l)
	if err != nil {
		return false, fmt.Errorf("redrive dead letter %s: %w", id, err)
	}
	redriving, repeated := context.WithValue(ctx, redriveKey{}, true), false
	err = p.offer(ctx, p.cfg.MaxAttempts, func() (err error) {
		if repeated { // an outage can last for hours, and values may have been erased meanwhile
			if ev, err = p.eventOf(ctx, &l); err != nil {
				return err
			}
		}
		repeated = true
		return p.handle(redriving, []event.Event{ev})
	})
	return p.settle(ctx, &l, err, p.cfg.MaxAttempts)
}

// settle removes a letter whose event was handled, or records the attempts that were refused. It returns any other
// result as its error. The caller must have the right to hand events on.
func (p *Projector) settle(ctx context.Context, l *deadletter.Letter, result error, attempts int) (taken bool, err error) {
	switch {
	case result == nil:
		if err := p.remove(ctx, l); err != nil {
			return false, err
		}
		p.handled(1)
		return true, nil
	case ctx.Err() != nil:
		return false, context.Cause(ctx)
	case sink.Class(result) != sink.Permanent:
		return false, result
	}
	return false, p.repeat(ctx, func() error {
		_, err := p.parts.Letters.Update(ctx, l.ID, func(l *deadletter.Letter) {
			l.Attempts += attempts
			l.Reason, l.Class, l.Last = result.Error(), sink.Permanent.String(), time.Now().UTC().Truncate(time.Microsecond)
			p.cfg.Retry.schedule(l, result, l.Last)
		})
		return err
	})
}

// remove removes a letter, and frees its keys. The caller must have the right to hand events on.
func (p *Projector) remove(ctx context.Context, l *deadletter.Letter) error {
	err := p.repeat(ctx, func() error { return p.parts.Letters.Resolve(ctx, p.cfg.Name, l.DocumentID, l.Offset) })
	if err == nil {
		p.held.add(p.letterKeys(l), -1)
		delete(p.newKeys, l.ID)
	}
	return err
}

// eventOf returns the event of a letter. Older letters do not contain it; then it is read from the journal.
func (p *Projector) eventOf(ctx context.Context, l *deadletter.Letter) (event.Event, error) {
	if l.Event != nil && p.parts.Schemas != nil {
		ev, err := journal.ReadEvent(l.Event, p.parts.Schemas)
		if err != nil {
			return ev, sink.Fatalf("lanternist deadletters discard "+l.ID, "%w; if it cannot be had again, discard it: lanternist deadletters discard %s", err, l.ID)
		}
		return ev, nil
	}
	if err := p.parts.Journal.Retains(l.Offset); err != nil {
		return event.Event{}, fmt.Errorf("%w; discard it: lanternist deadletters discard %s", lasting(projectors.NotRetained(ctx, p.parts.Journal, l.Offset, err)), l.ID)
	}
	events, err := NewReader(p.parts.Journal, Span{After: l.Offset - 1, Last: l.Offset}, Filter{}).Read(ctx, Bounds{})
	if err != nil {
		return event.Event{}, err
	}
	if len(events) != 1 {
		return event.Event{}, fmt.Errorf("the journal has no event %s", l.Offset)
	}
	return events[0], nil
}

// beginHolding reads the held events when the projector begins, and hands on those that no other letter blocks any
// more. It then runs watchLetters until ended is called. An error then ends the returned context.
func (p *Projector) beginHolding(ctx context.Context) (_ context.Context, ended func(), err error) {
	if p.cfg.OnRefusal != Hold {
		return ctx, func() {}, nil
	}
	_, seen, _, _ := p.parts.Letters.Changes(^uint64(0))
	if err := p.releaseHeld(ctx); err != nil {
		return ctx, nil, err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	var watching sync.WaitGroup
	watching.Go(func() {
		if err := p.watchLetters(ctx, seen); ctx.Err() == nil {
			cancel(err)
		}
	})
	return ctx, func() {
		cancel(nil)
		watching.Wait()
	}, nil
}

// releaseHeld reads the held events, and hands on those that no other letter blocks any more.
func (p *Projector) releaseHeld(ctx context.Context) error {
	done, err := p.inOrder(ctx)
	if err != nil {
		return err
	}
	defer done()
	if err := p.load(ctx); err != nil || p.held.events == 0 {
		return err
	}
	return p.repeat(ctx, func() error { return p.walk(ctx, nil) })
}

// watchLetters calls releaseHeld whenever letters of the projector are discarded or replaced, and retries those that are
// due. With Config.Retry, retryDue sends what replaces a letter, so that a slow document delays no other.
func (p *Projector) watchLetters(ctx context.Context, seen uint64) error {
	retries := newRetryTimer(p.cfg.Retry)
	for replaced := true; ; replaced = false {
		some, last, missed, changed := p.parts.Letters.Changes(seen)
		discarded := missed
		replaced = replaced || missed
		for i := range some {
			if l := &some[i].Letter; l.Projector == p.cfg.Name {
				discarded = discarded || some[i].Kind == deadletter.Discarded
				missed = missed || l.Class != deadletter.Waiting
				replaced = replaced || l.Class == deadletter.Waiting && some[i].Kind == deadletter.Parked
			}
		}
		if seen = last; missed || discarded {
			retries.lettersChanged()
		}
		if replaced = replaced && p.cfg.Document != nil; replaced && p.cfg.Retry != nil {
			retries.soon()
		} else if replaced {
			if err := p.removeReplaced(ctx); err != nil {
				return err
			}
		}
		if discarded || replaced && p.cfg.Retry == nil {
			if err := p.releaseHeld(ctx); err != nil {
				return err
			}
		}
		if err := p.awaitChange(ctx, changed, retries); err != nil {
			return err
		}
	}
}

// awaitChange blocks until changed is closed, or letters were retried.
func (p *Projector) awaitChange(ctx context.Context, changed <-chan struct{}, retries *retryTimer) error {
	select {
	case <-changed:
		return nil
	case <-retries.due():
		next, err := p.retryDue(ctx)
		retries.set(next)
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Serve calls Run. If the projector stops because too many events are held, Serve waits until some are retried,
// redriven or discarded, and calls Run again.
func (p *Projector) Serve(ctx context.Context) error {
	for {
		err := p.Run(ctx)
		if ctx.Err() != nil || !errors.Is(err, ErrHoldFull) {
			return err
		}
		if err := p.waitForRoom(ctx); err != nil {
			return err
		}
	}
}

func (p *Projector) waitForRoom(ctx context.Context) error {
	waits, retries := backoff.New(p.cfg.Backoff), newRetryTimer(p.cfg.Retry)
	if err := p.removeReplaced(ctx); err != nil {
		return err
	}
	for {
		_, _, _, changed := p.parts.Letters.Changes(^uint64(0))
		if p.parts.Letters.Count(p.cfg.Name) < p.cfg.HoldEvents {
			return waits.Wait(ctx)
		}
		if err := p.awaitChange(ctx, changed, retries); err != nil {
			return err
		}
	}
}
