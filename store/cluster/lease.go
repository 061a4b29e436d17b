package cluster

import (
	"context"
	"errors"
	"fmt"
	"math"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// Lease is a duty that this process holds. It is safe for concurrent use.
type Lease struct {
	m    *Member
	duty atomic.Pointer[Duty]
	from time.Duration // when the former holder has paused, by Moment.Running

	lost      chan struct{}
	cause     error // set before lost is closed
	releasing bool  // guarded by m.mu
}

var errReleased = errors.New("it was released")

// grant returns the lease of a duty that was just taken. The caller holds mu.
func (m *Member) grant(d Duty, from time.Duration) *Lease {
	l := &Lease{m: m, from: from, lost: make(chan struct{})}
	l.duty.Store(&d)
	m.leases[d.Name] = l
	m.watch.setExclusive(d.Name, from)
	return l
}

// checkLeases loses the leases whose duties have moved. The caller holds mu.
func (m *Member) checkLeases(roster Roster) {
	for name, l := range m.leases {
		held, now := l.Duty(), roster.Duty(name)
		switch {
		case now == held || l.releasing:
		case l.cause != nil: // the member has ended, and Leave releases its duties
			delete(m.leases, name)
		case now.Instance == held.Instance && now.Term > held.Term: // by Raise
			raised := now
			l.duty.Store(&raised)
			m.watch.setExclusive(name, l.from)
		default:
			m.log.Warn("duty lost", "duty", name, "term", now.Term, "holder", now.Node)
			l.lose(fmt.Errorf("it now has term %d and holder %q", now.Term, now.Node))
			delete(m.leases, name)
		}
	}
}

// lose ends the lease. The caller holds m.mu.
func (l *Lease) lose(cause error) {
	if l.cause == nil {
		l.cause = &lostError{duty: l.Duty(), cause: cause}
		close(l.lost)
	}
}

// lostError is ErrFenced with the name of a duty in the place of the journal.
type lostError struct {
	duty  Duty
	cause error
}

func (e *lostError) Error() string {
	return fmt.Sprintf("duty %s of term %d is lost: %v", e.duty.Name, e.duty.Term, e.cause)
}

func (e *lostError) Unwrap() []error { return []error{ErrFenced, e.cause} }

// Duty returns the duty with the term of this lease, also after it is lost. The method is a Fence.
func (l *Lease) Duty() Duty { return *l.duty.Load() }

// Term returns the term of this lease.
func (l *Lease) Term() uint64 { return l.duty.Load().Term }

// Lost returns a channel that is closed when the lease is lost or released.
func (l *Lease) Lost() <-chan struct{} { return l.lost }

// Confirm returns nil if no other process can be working under this duty now. It blocks while the last acknowledged
// heartbeat is too old, and while the former holder may not have paused. It returns ErrFenced if the lease is lost.
//
// A call that does not block reads the clock, and takes no lock. The process can be stopped right after it, so Confirm
// does not replace a fence.
func (l *Lease) Confirm(ctx context.Context) error {
	if ok, err := l.confirmed(); ok || err != nil {
		return err
	}
	for {
		l.m.mu.Lock()
		observed := l.m.observed.Next()
		l.m.mu.Unlock()
		if ok, err := l.confirmed(); ok || err != nil {
			return err
		}
		select {
		case <-observed:
		case <-l.lost:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

func (l *Lease) confirmed() (bool, error) {
	sent := l.m.acknowledged.Load() // before lost: see Member.request
	select {
	case <-l.lost:
		return false, l.cause
	default:
	}
	now := l.m.cfg.Clock()
	return now.Running >= l.from && now.since(*sent) < l.m.times.pause(), nil
}

// Release gives the duty up, and asks the node next to take it; "" leaves it to any node. The lease is lost at once, so
// the work under it must have ended. Releasing a duty that has moved does nothing.
//
// Release gives up after twice the timeout. The member then releases the duty when the backend answers again.
func (l *Lease) Release(ctx context.Context, next string) error {
	m, name := l.m, l.Duty().Name
	m.mu.Lock()
	held := m.leases[name] == l && !l.releasing
	l.releasing = true
	l.lose(errReleased)
	m.mu.Unlock()
	if !held {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 2*m.times.timeout())
	defer cancel()
	err := m.release(ctx, l.Duty(), next)
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.leases, name)
	return err
}

// release frees a duty of this process, unless it has changed. The next holder of a free duty starts at once, so
// release first waits until all former holders have paused.
func (m *Member) release(ctx context.Context, d Duty, next string) error {
	m.mu.Lock()
	exclusive := m.watch.terms[d.Name].exclusive
	m.mu.Unlock()
	err := backoff.Sleep(ctx, exclusive-m.cfg.Clock().Running)
	if err == nil {
		err = m.change(ctx, d, Duty{Name: d.Name, Term: d.Term + 1, Next: next})
	}
	if err != nil {
		return fmt.Errorf("release duty %s: %w", d.Name, err)
	}
	m.log.Info("duty released", "duty", d.Name, "next", next)
	return nil
}

// change repeats a Swap until the roster no longer has the term of seen.
func (m *Member) change(ctx context.Context, seen, next Duty) error {
	return m.repeat(ctx, func(ctx context.Context) error {
		swapErr := m.swap(ctx, seen, next)
		if err := m.Refresh(ctx); err != nil {
			return err
		}
		if m.Roster().Duty(seen.Name).Term == seen.Term {
			return errors.Join(errors.New("the duty is unchanged"), swapErr)
		}
		return nil
	})
}

// Raise makes the term greater than above. A sink can have a higher term than the duty, for example after the state was
// restored. Writes that are in progress under the previous term may fail with ErrFenced.
func (l *Lease) Raise(ctx context.Context, above uint64) error {
	if above >= math.MaxInt64 {
		return fmt.Errorf("raise the term of duty %s: %d is too high", l.Duty().Name, above)
	}
	for {
		if err := l.Confirm(ctx); err != nil {
			return err
		}
		seen := l.Duty()
		if seen.Term > above {
			return nil
		}
		next := seen
		next.Term = above + 1
		if err := l.m.change(ctx, seen, next); err != nil {
			return fmt.Errorf("raise the term of duty %s: %w", seen.Name, err)
		}
	}
}
