package cdc

import (
	"context"
	"sync/atomic"
	"time"
)

// gatherSuspension is how long nothing is gathered after a caller has asked for a position.
const gatherSuspension = time.Second

// gatherer spaces out deliveries under steady traffic, so that several transactions share the fixed cost of one
// delivery. It delays neither the first transaction after a quiet interval, nor any while a caller waits for a
// position.
type gatherer struct {
	interval time.Duration
	asked    atomic.Pointer[time.Time] // the last call of hurry
	hurried  chan struct{}             // has a token after a call of hurry
	last     time.Time                 // when the last delivery with transactions began; belongs to the goroutine of Run
}

func newGatherer(interval time.Duration) *gatherer {
	return &gatherer{interval: interval, hurried: make(chan struct{}, 1)}
}

// hurry ends the present wait, and prevents others for gatherSuspension. Any goroutine may call it.
func (g *gatherer) hurry() {
	if g.interval > 0 {
		g.asked.Store(new(time.Now()))
		signal(g.hurried)
	}
}

// delivering records the beginning of a delivery.
func (g *gatherer) delivering(d *Delivery) {
	if g.interval > 0 && len(d.Transactions) > 0 {
		g.last = time.Now()
	}
}

// wait blocks until the next delivery is due, or ctx ends.
func (g *gatherer) wait(ctx context.Context) {
	for g.interval > 0 {
		left := g.interval - time.Since(g.last)
		if asked := g.asked.Load(); left <= 0 || asked != nil && time.Since(*asked) < gatherSuspension {
			return
		}
		select {
		case <-time.After(left):
		case <-g.hurried:
		case <-ctx.Done():
			return
		}
	}
}
