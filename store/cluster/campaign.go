package cluster

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/control"
)

// Claim has the conditions under which a node takes a duty. Each function may be nil. While the duty is available,
// Allowed and Delay are called for each roster that is read.
type Claim struct {
	// Allowed reports whether this node may take the duty now.
	Allowed func(Roster) bool
	// Delay returns how long this node leaves an available duty to others. It does not apply to the duty's Next node.
	Delay func(Roster) time.Duration
	// With returns changes of the control store that are made in the same transaction. It is called for each attempt.
	With func() []control.Op
}

// Campaign blocks until this process holds a duty. A duty is available
//
//   - if it is free. For one timeout, a released duty is available only to its Next node, if that is alive;
//   - if a later process of its holder's node has joined;
//   - if its holder was silent for the timeout, while this node's heartbeats succeeded.
//
// While a process holds Source through Alone, no other duty is available.
func (m *Member) Campaign(ctx context.Context, duty string, claim Claim) (*Lease, error) {
	c := campaign{m: m, duty: duty, claim: claim}
	for {
		m.mu.Lock()
		observed := m.observed.Next()
		m.mu.Unlock()
		lease, err := c.try(ctx)
		if lease != nil {
			return lease, nil
		}
		if err == nil {
			err = m.await(ctx, observed)
		}
		if err != nil {
			return nil, fmt.Errorf("take duty %s: %w", duty, err)
		}
	}
}

// await blocks until a channel is closed, ctx ends or the member ends.
func (m *Member) await(ctx context.Context, c <-chan struct{}) error {
	select {
	case <-c:
	case <-ctx.Done():
	case <-m.life.Done():
	}
	return errors.Join(context.Cause(ctx), context.Cause(m.life))
}

// campaign is one call of Campaign.
type campaign struct {
	m     *Member
	duty  string
	claim Claim

	available bool          // the duty was available in the last roster
	term      uint64        // with this term
	since     time.Duration // and since then, by the watch's clock
	blocked   bool          // the last Swap failed; the holder may have a lock
}

// try makes at most one attempt. It returns neither a lease nor an error if the campaign must continue.
func (c *campaign) try(ctx context.Context) (*Lease, error) {
	seen, due := c.due()
	if !due {
		return nil, nil
	}
	if c.m.evict(ctx, seen, c.blocked) {
		if again, due := c.due(); !due || again != seen {
			return nil, nil
		}
	}
	var with []control.Op
	if c.claim.With != nil {
		with = c.claim.With()
	}
	lease, err := c.m.take(ctx, seen, with)
	c.blocked = err != nil && !errors.Is(err, ErrChanged)
	switch {
	case !c.blocked:
		return lease, nil
	case ctx.Err() != nil, c.m.life.Err() != nil:
		return nil, errors.Join(context.Cause(ctx), context.Cause(c.m.life))
	case errors.Is(err, control.ErrTooLarge):
		return nil, err
	}
	c.m.log.Warn("duty not taken, trying again", "duty", c.duty, "error", err)
	return nil, backoff.Sleep(ctx, c.m.times.beat())
}

// due reports whether the duty is to be taken now.
func (c *campaign) due() (Duty, bool) {
	m := c.m
	m.mu.Lock()
	roster, now := m.watch.last, m.watch.now
	d := roster.Duty(c.duty)
	available := m.available(d)
	m.mu.Unlock()

	if !c.available || c.term != d.Term {
		c.since = now
	}
	c.available, c.term = available, d.Term
	if !available || !m.Reachable() || c.claim.Allowed != nil && !c.claim.Allowed(roster) {
		return d, false
	}
	return d, c.claim.Delay == nil || d.Next == m.cfg.Node || now-c.since >= c.claim.Delay(roster)
}

// available applies the rules of Campaign. The caller holds mu.
func (m *Member) available(d Duty) bool {
	w := &m.watch
	switch {
	case m.life.Err() != nil, m.leases[d.Name] != nil, m.taking[d.Name], d.Instance == m.self.Instance, m.excluded(d.Name):
		return false
	case d.Instance != "":
		return !w.alive(w.process(d.Instance)) || w.replaced(d)
	case d.Next == "" || d.Next == m.self.Name:
		return true
	}
	next, _ := w.last.Node(d.Next)
	return !next.Alive || w.now-w.terms[d.Name].seen >= m.times.timeout()
}

// excluded reports whether a lone process does the work of a duty without holding it. The caller holds mu.
func (m *Member) excluded(duty string) bool {
	if duty == Source {
		return false
	}
	leader := m.watch.processes[m.watch.last.Duty(Source).Instance]
	return leader != nil && leader.node.Alone
}

// take swaps a duty once. The roster decides whether that succeeded, because the answer of Swap may be lost. If the
// Swap takes effect after take has returned, tidy releases the duty.
func (m *Member) take(ctx context.Context, seen Duty, with []control.Op) (*Lease, error) {
	m.mu.Lock()
	if m.watch.last.Duty(seen.Name) != seen || !m.available(seen) {
		m.mu.Unlock()
		return nil, ErrChanged
	}
	m.taking[seen.Name] = true
	next := Duty{Name: seen.Name, Term: seen.Term + 1, Node: m.self.Name, Instance: m.self.Instance}
	m.mu.Unlock()

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(m.life, cancel)()
	swapErr := m.swap(ctx, seen, next, with...)
	err := m.refreshUntilDone(ctx)

	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.taking, seen.Name)
	switch now := m.watch.last.Duty(seen.Name); {
	case err != nil:
		return nil, err
	case m.life.Err() != nil:
		return nil, context.Cause(m.life)
	case now == seen && swapErr != nil:
		return nil, swapErr
	case now != next || m.excluded(seen.Name):
		return nil, ErrChanged
	}
	m.log.Info("duty taken", "duty", next.Name, "term", next.Term, "from", seen.Node)
	return m.grant(next, m.watch.paused(seen)), nil
}

// swap is Duties.Swap with a time limit.
func (m *Member) swap(ctx context.Context, seen, next Duty, with ...control.Op) error {
	ctx, cancel := context.WithTimeout(ctx, m.times.timeout())
	defer cancel()
	return m.duties.Swap(ctx, seen, next, with...)
}
