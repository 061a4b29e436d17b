package projectors

import (
	"fmt"
	"sync"
	"sync/atomic"
	"time"
)

// Congestion detects whether a sink keeps up with the live generations that are written to it. The runners of one sink
// in a process share one (Config.Congestion). So the filling of a new generation of one view yields to the live
// generations of all views. It is safe for concurrent use; its zero value is ready.
type Congestion struct {
	fills atomic.Int32 // generations being filled; delays measured meanwhile are left out of the usual value

	mu      sync.Mutex
	members map[*Runner]struct{}
}

const (
	// lateFactor is how many times its usual value a delay may be before it counts as late.
	lateFactor = 3
	// lagAllowed and writeAllowed are delays that are never late.
	lagAllowed   = 300 * time.Millisecond
	writeAllowed = 200 * time.Millisecond
)

func (c *Congestion) join(r *Runner) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.members == nil {
		c.members = map[*Runner]struct{}{}
	}
	c.members[r] = struct{}{}
}

func (c *Congestion) leave(r *Runner) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.members, r)
}

// fillPressure checks for one fill whether the sink keeps up.
type fillPressure struct {
	congestion *Congestion
	pushbacks  uint64 // counted at the last call of look
}

// begin registers a fill. The caller must call end when the fill ends.
func (c *Congestion) begin() *fillPressure {
	c.fills.Add(1)
	s := &fillPressure{congestion: c}
	_ = s.look() // so that earlier pushbacks do not count
	return s
}

func (s *fillPressure) end() { s.congestion.fills.Add(-1) }

// look returns why the sink does not keep up, or "" if it does.
func (s *fillPressure) look() string {
	c := s.congestion
	c.mu.Lock()
	defer c.mu.Unlock()
	reason, pushbacks := "", uint64(0)
	for r := range c.members {
		pushbacks += r.projector.counters.retries.Load()
		pushbacks += r.generations.served.Load().Store.Pushbacks()
		if reason == "" {
			reason = r.projector.late()
		}
	}
	if pushbacks > s.pushbacks {
		reason = "the sink has no room for more"
	}
	s.pushbacks = pushbacks
	return reason
}

// delays has the delays of a runner's live generation: of its rounds and of its writes.
type delays struct{ lag, write averagedDelay }

// averagedDelay has two moving averages of a duration. now includes all values; usual includes only those measured
// while no generation was being filled.
type averagedDelay struct{ usual, now atomic.Int64 }

// delayWeight sets the share of a new value in an average to 1/8, as in the smoothed round-trip time of TCP (RFC 6298).
const delayWeight = 8

func (d *averagedDelay) add(took time.Duration, undisturbed bool) {
	average(&d.now, took)
	if undisturbed {
		average(&d.usual, took)
	}
}

func average(a *atomic.Int64, v time.Duration) {
	old := a.Load()
	if old == 0 {
		a.Store(max(1, int64(v)))
		return
	}
	a.Store(max(1, old+(int64(v)-old)/delayWeight))
}

// late reports whether a duration exceeds both allowed and lateFactor times its usual value.
func (d *averagedDelay) late(now, allowed time.Duration) bool {
	return now > max(allowed, lateFactor*time.Duration(d.usual.Load()))
}

// reachedAfter records how old the oldest batch of a round was at the end of the round.
func (p *projector) reachedAfter(lag time.Duration) {
	p.delays.lag.add(lag, p.cfg.Congestion.fills.Load() == 0)
}

// wroteLive records how long the sink took to write documents of the live generation.
func (p *projector) wroteLive(took time.Duration) {
	p.delays.write.add(took, p.cfg.Congestion.fills.Load() == 0)
}

// late returns a description of the live generation's delay. It returns "" if it is not late, or if none is followed.
func (p *projector) late() string {
	if p.mailbox.stage.Load().ctx == nil {
		return ""
	}
	if oldest := p.oldest.Load(); oldest != 0 {
		if lag := time.Since(time.UnixMicro(oldest)); p.delays.lag.late(lag, lagAllowed) {
			return fmt.Sprintf("%s is %v behind", p.cfg.Name, lag.Round(10*time.Millisecond))
		}
	}
	if took := time.Duration(p.delays.write.now.Load()); p.delays.write.late(took, writeAllowed) {
		return fmt.Sprintf("writes of %s take %v", p.cfg.Name, took.Round(time.Millisecond))
	}
	return ""
}
