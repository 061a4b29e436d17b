package projectors

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/internal/broadcast"
)

// pacer limits how many pieces of a new generation are written at once, so that live generations are not delayed.
//
// While there is no congestion, the limit grows by paceIncrease each paceInterval. At a sign of congestion it is
// halved, and then stays for paceSettle, until the effect shows. TCP's congestion avoidance works in the same way (V.
// Jacobson, Congestion Avoidance and Control, 1988; RFC 5681). Among linear controls, this one leads independent users
// of a resource to a fair and efficient share (D.-M. Chiu and R. Jain, Analysis of the Increase and Decrease Algorithms
// for Congestion Avoidance in Computer Networks, 1989). Here, the users are fills of several views, in one process or
// in many.
//
// A limit below one is the fraction of time spent writing: the pacer pauses after each piece. The limit is at least
// paceLeast, so that every fill ends. It is safe for concurrent use.
type pacer struct {
	most   float64
	look   func() string // returns why the sink is congested, or ""
	held   func(string)  // called with the reason when the fill is slowed down, and with "" when it no longer is
	bucket *rate.Limiter // nil if there is no fixed limit

	mu       sync.Mutex
	limit    float64
	running  int
	next     time.Time // of the next call of look
	notYet   time.Time // earliest time of the next piece
	told     string
	wakeups  broadcast.Signal // notified when a piece has ended
	pushedAt time.Time        // of the last decrease
}

const (
	paceInterval = 100 * time.Millisecond
	paceIncrease = 0.25
	paceSettle   = 500 * time.Millisecond
	paceLeast    = 1.0 / 16
	pauseMost    = 2 * time.Second
)

// newPacer returns a pacer that allows at most the given pieces at once and documents per second. perSecond may be 0
// for no limit.
func newPacer(most, perSecond int, look func() string, held func(string)) *pacer {
	p := &pacer{most: float64(most), limit: math.Ceil(float64(most) / 2), look: look, held: held}
	if perSecond > 0 {
		p.bucket = rate.NewLimiter(rate.Limit(perSecond), max(1, perSecond/10))
	}
	return p
}

// enter waits until a piece of so many documents may be written. leave must follow, unless there is an error.
func (p *pacer) enter(ctx context.Context, documents int) error {
	if err := p.await(ctx, documents); err != nil {
		return err
	}
	for {
		p.mu.Lock()
		now := time.Now()
		p.adjust(now)
		wait, ended := p.notYet.Sub(now), p.wakeups.Next()
		if wait <= 0 && p.running < int(math.Ceil(p.limit)) {
			p.running++
			p.mu.Unlock()
			return context.Cause(ctx)
		}
		p.mu.Unlock()
		if wait <= 0 || wait > paceInterval {
			wait = paceInterval // look again
		}
		select {
		case <-ended:
		case <-time.After(wait):
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// await waits until the fixed limit allows the documents.
func (p *pacer) await(ctx context.Context, documents int) error {
	for p.bucket != nil && documents > 0 {
		n := min(documents, p.bucket.Burst())
		if err := p.bucket.WaitN(ctx, n); err != nil {
			return cmp.Or(context.Cause(ctx), err)
		}
		documents -= n
	}
	return nil
}

// leave records that a piece was written, and how long that took.
func (p *pacer) leave(took time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	p.running--
	p.adjust(now)
	if p.limit < 1 {
		pause := time.Duration(float64(took) * (1/p.limit - 1))
		p.notYet = now.Add(min(pause, pauseMost))
	}
	p.wakeups.Notify()
}

// adjust changes the limit if paceInterval has passed. The caller holds mu.
func (p *pacer) adjust(now time.Time) {
	if now.Before(p.next) {
		return
	}
	p.next = now.Add(paceInterval)
	reason := p.look()
	switch {
	case reason != "" && now.Sub(p.pushedAt) >= paceSettle:
		p.pushedAt = now
		p.limit = max(paceLeast, p.limit/2)
		p.tell(reason)
	case reason != "":
		p.tell(reason)
	case now.Sub(p.pushedAt) < paceSettle:
	default:
		p.limit = min(p.most, p.limit+paceIncrease)
		if p.limit == p.most || p.told == "" {
			p.tell("")
		}
	}
}

// tell calls held if the reason or the limit has changed. The caller holds mu.
func (p *pacer) tell(reason string) {
	if reason != "" {
		reason = fmt.Sprintf("%s; %.2g of %g pieces are written at once", reason, p.limit, p.most)
	}
	if reason != p.told {
		p.told = reason
		p.held(reason)
	}
}
