package projectors

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// claimState is whether the claims of a projector are registered with the journal.
type claimState uint8

const (
	claimsHeld      claimState = iota
	claimsSuspended            // until the sink works again; a generation that then lacks events gets errCannotFollow
)

// claims has the offsets after which the generations of a projector need the journal. It is safe for concurrent use.
type claims struct {
	journal *journal.Journal

	mu     sync.Mutex
	state  claimState
	byName map[string]event.Offset
}

// retain is Journal.Retain. During a suspension, it takes effect when the suspension ends.
func (c *claims) retain(name string, from event.Offset) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.byName[name] = from
	c.publish(name)
}

// release is Journal.Release.
func (c *claims) release(name string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.byName, name)
	c.journal.Release(name)
}

// enter sets the state, and reports whether that has changed a claim.
func (c *claims) enter(state claimState) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.state == state {
		return false
	}
	c.state = state
	for name := range c.byName {
		c.publish(name)
	}
	return len(c.byName) > 0
}

// publish applies the state to one claim. The caller holds mu.
func (c *claims) publish(name string) {
	if c.state == claimsSuspended {
		c.journal.Release(name)
	} else {
		c.journal.Retain(name, c.byName[name])
	}
}

// silenceMax is the number of consecutive reviews in which writes may be open without any of them succeeding.
const silenceMax = 3

// offers counts the writes of documents and checkpoints. It is safe for concurrent use.
type offers struct {
	open   atomic.Int32 // under way
	silent atomic.Int32 // reviews since the sink has last taken one
}

func (o *offers) begin() { o.open.Add(1) }

func (o *offers) end(err error) {
	o.open.Add(-1)
	if err == nil {
		o.silent.Store(0)
	}
}

// review reports whether the sink has stopped taking writes. One that hangs returns its first error much later.
func (o *offers) review(retrying bool) bool {
	return (o.open.Load() > 0 || retrying && o.silent.Load() > 0) && o.silent.Add(1) >= silenceMax
}

// reviewClaims suspends the claims if the sink is failing and the journal is nearly full. It restores them when the
// sink works again. Otherwise one failing sink would stop all other views, and the slot.
func (p *projector) reviewClaims() {
	since, retried := p.repetitions.state()
	if !p.offers.review(retried != nil) && p.cfg.Circuit.Works(p.cfg.Name) && (retried == nil || time.Since(since) < p.cfg.StallMax) {
		p.claims.enter(claimsHeld)
	} else if p.journal.NearlyFull() && p.claims.enter(claimsSuspended) {
		p.log.Warn("view gives up its place in the journal while its sink fails, and is repaired if it misses changes")
	}
}
