package stream

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
)

// Retry makes a projector try dead letters again for a day. The pauses double, up to an hour. The schedule is stored in
// the letters. All fields are required.
type Retry struct {
	// Temporary reports whether the cause of a refusal may end by itself. Other letters wait for a redrive.
	Temporary func(refusal error) bool
	// Send makes one attempt with the event of a letter. Its calls do not overlap each other, but they do overlap those
	// of the handler, so that a slow letter delays no other key.
	Send func(context.Context, *event.Event) error
	// First is the first pause.
	First time.Duration
}

const (
	retryPeriod   = 24 * time.Hour
	retryPauseMax = time.Hour
	// retryTurn is the time after which retryDue begins no further retry, so that a redrive or a discard gets its turn.
	retryTurn = 5 * time.Second
)

// schedule sets the next attempt of a letter that was refused just now. r may be nil.
func (r *Retry) schedule(l *deadletter.Letter, refusal error, now time.Time) {
	if l.RetryAt = (time.Time{}); r == nil || !r.Temporary(refusal) {
		return
	}
	if now = now.UTC().Truncate(time.Microsecond); l.RetrySince.IsZero() {
		l.RetrySince = now
	}
	if age := max(now.Sub(l.RetrySince), 0); age < retryPeriod {
		l.RetryAt = now.Add(min(age+r.First, retryPauseMax, retryPeriod-age))
	}
}

// retryTimer determines when retryDue is called.
type retryTimer struct {
	retry *Retry    // nil: never
	next  time.Time // zero if no letter is scheduled
}

func newRetryTimer(r *Retry) *retryTimer { return &retryTimer{retry: r, next: time.Now()} }

func (t *retryTimer) due() <-chan time.Time {
	if t.retry == nil || t.next.IsZero() {
		return nil
	}
	return time.After(time.Until(t.next))
}

// set sets the next call. It keeps a distance, because each call reads all letters.
func (t *retryTimer) set(next time.Time) {
	t.next = next
	if soonest := time.Now().Add(t.retry.First / 5); !next.IsZero() && next.Before(soonest) {
		t.next = soonest
	}
}

// lettersChanged makes the next call early enough for a letter that was parked just now.
func (t *retryTimer) lettersChanged() {
	if t.retry != nil {
		t.next = earlier(t.next, time.Now().Add(t.retry.First))
	}
}

// soon makes the next call as early as set allows.
func (t *retryTimer) soon() { t.next = earlier(t.next, time.Now().Add(t.retry.First/5)) }

// earlier returns the earlier of two times. The zero time means never.
func earlier(a, b time.Time) time.Time {
	if a.IsZero() || !b.IsZero() && b.Before(a) {
		return b
	}
	return a
}

// retryDue sends the letters that are due, and the events that have waited for them. Their keys stay held meanwhile, so
// other events can be handed on. It returns when to call it again, or the zero time.
func (p *Projector) retryDue(ctx context.Context) (next time.Time, err error) {
	release, err := acquire(ctx, p.redriving)
	if err != nil {
		return next, err
	}
	defer release()
	if err := p.removeReplaced(ctx); err != nil {
		return next, err
	}
	letters, err := p.heldLetters(ctx)
	if err != nil {
		return next, err
	}
	var front held // keys of the letters that stay
	began, released := time.Now(), false
	for _, l := range letters {
		taken := false
		switch {
		case front.blocks(l.keys):
		case l.waiting, !l.retryAt.IsZero() && !l.retryAt.After(began) && time.Since(began) < retryTurn:
			if taken, err = p.retryLetter(ctx, l.id); err != nil {
				return next, err
			}
			next = began // the next call finds its new time
		default:
			next = earlier(next, l.retryAt)
		}
		if released = released || taken; !taken {
			front.add(l.keys, 1)
		}
	}
	if released { // further events may have begun to wait meanwhile
		err = p.releaseHeld(ctx)
	}
	return next, err
}

// heldLetter is what retryDue needs of a letter.
type heldLetter struct {
	id      string
	keys    []string
	waiting bool
	retryAt time.Time
}

// heldLetters returns the letters in the order of the journal. None is added while they are read.
func (p *Projector) heldLetters(ctx context.Context) (all []heldLetter, err error) {
	done, err := p.inOrder(ctx)
	if err != nil {
		return nil, err
	}
	defer done()
	p.firstWaiting = Forever
	err = p.repeat(ctx, func() error {
		all = nil
		return p.eachLetter(ctx, func(l deadletter.Letter) error {
			all = append(all, heldLetter{l.ID, p.letterKeys(&l), l.Class == deadletter.Waiting, l.RetryAt})
			return checkReadable(&l)
		})
	})
	return all, err
}

// retryLetter makes one attempt with a letter, and reports whether the letter is gone.
func (p *Projector) retryLetter(ctx context.Context, id string) (taken bool, err error) {
	var l deadletter.Letter
	found := false
	if err := p.repeat(ctx, func() (err error) {
		if l, found, err = p.parts.Letters.Get(ctx, id); err == nil && p.cfg.Confirm != nil {
			err = p.cfg.Confirm(ctx)
		}
		return err
	}); err != nil || !found {
		return true, err
	}
	ev, result := p.eventOf(ctx, &l)
	if result == nil {
		if result = p.cfg.Retry.Send(ctx, &ev); result != nil && sink.Class(result) == sink.Fatal {
			return false, result
		}
	}
	if result != nil {
		result = sink.Permanentf("%w", result)
	}
	done, err := p.inOrder(ctx)
	if err != nil {
		return false, err
	}
	defer done()
	if result == nil && p.firstWaiting < l.Offset { // an earlier event is repeated after a crash, so this one must follow it again
		return false, nil
	}
	if taken, err = p.settle(ctx, &l, result, 1); taken && l.Class != deadletter.Waiting {
		p.log.Info("dead letter delivered", "event", l.DocumentID, "offset", l.Offset, "attempts", l.Attempts+1)
	}
	return taken, err
}
