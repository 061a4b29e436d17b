package reads

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/trust"
)

// goal is what a request waits for.
type goal struct {
	lsn    pglogrepl.LSN
	offset event.Offset
	xid    uint64 // the transaction that lsn was resolved from, or 0
	bare   bool   // the token names no epoch

	scope     readScope
	projector Projector // may be nil
	confirmed wire.Confirmation
}

// marked provides a watermark, with a channel that is closed when the watermark changes.
type marked interface {
	Watermark() (mirror.Progress, <-chan struct{})
}

// lack is a kind of thing that a request waits for.
type lack int

const (
	lacksNothing      lack = iota
	lacksConfirmation      // goal.confirmed has the reason
	lacksTenant            // the tenant's documents are stale
	lacksPosition          // the token's position, or the confirmed floor
	lacksVersion           // the goal's offset
	lacksDocuments         // the sink has the position, but has not answered
)

// awaited is what a request waits for, with the channels that may end the wait. Any of them may be nil.
type awaited struct {
	lack   lack
	tenant string          // for lacksTenant
	at     mirror.Progress // the position that was reached

	moved <-chan struct{} // at has changed

	// These are for reads from the mirror.
	applied   <-chan struct{}  // the mirror has moved
	headStart <-chan time.Time // the sink's head start is over
	slots     chan<- struct{}  // a send takes a slot for composing
	answered  <-chan struct{}  // the sink has answered
}

// check compares a watermark with the goal, and returns what the request must still wait for.
func (g goal) check(mark marked) awaited {
	answer, floor := g.scope.trustOf(g.projector, mark, nil), g.confirmed.Floor
	a := awaited{at: answer.Position, moved: answer.Changed}
	switch stale, isStale := answer.Reason(trust.Stale); {
	case stale.Tenant != "":
		a.lack, a.tenant = lacksTenant, stale.Tenant
	case a.at.LSN >= g.lsn && a.at.Offset < g.offset:
		a.lack = lacksVersion
	case isStale || a.at.LSN < max(g.lsn, floor.LSN) || a.at.Offset < floor.Offset:
		a.lack = lacksPosition
	}
	return a
}

// await waits until a watermark has reached the goal.
func (w *waiter) await(ctx context.Context, mark marked, want goal) (awaited, error) {
	return w.until(ctx, want.check(mark), func(wakeup) (awaited, error) { return want.check(mark), nil })
}

// wakeup is why a waiting request continues.
type wakeup int

const (
	byWatermark wakeup = iota
	byInterval
	byMirror
	byHeadStart
	bySlot // the request has taken a slot
	byAnswer
)

// How often a waiting request asks for a keepalive when the watermark does not move. The reader merges the requests
// that arrive while one is under way.
const (
	nudgeIntervalMin = time.Millisecond
	nudgeIntervalMax = 100 * time.Millisecond
)

// until blocks until a lacks nothing. After each wakeup it calls next for the new value of a. On an error it returns
// what it was waiting for. While it waits, it requests keepalives, because nothing else advances the mirror and the
// watermarks on an idle source.
func (w *waiter) until(ctx context.Context, a awaited, next func(wakeup) (awaited, error)) (awaited, error) {
	if a.lack == lacksNothing {
		return a, nil
	}
	leave, err := w.enter()
	if err != nil {
		return a, err
	}
	defer leave()
	interval := nudgeIntervalMin
	timer := time.NewTimer(interval)
	defer timer.Stop()
	for err == nil && a.lack != lacksNothing {
		if a.slots == nil {
			w.source.RequestKeepalive()
		}
		by, ok := a.block(ctx, timer.C)
		if !ok {
			return a, context.Cause(ctx)
		}
		if a, err = next(by); by == byInterval {
			interval = min(2*interval, nudgeIntervalMax)
			timer.Reset(interval)
		}
	}
	return a, err
}

// block returns the next wakeup. It reports false if ctx ends first.
func (a awaited) block(ctx context.Context, interval <-chan time.Time) (wakeup, bool) {
	if tryToSend(a.slots) { // a free slot is taken even if no time is left, as with wait=0s
		return bySlot, true
	}
	if a.slots != nil {
		interval = nil // the request keeps its place in the queue
	}
	select {
	case <-a.moved:
		return byWatermark, true
	case <-interval:
		return byInterval, true
	case <-a.applied:
		return byMirror, true
	case <-a.headStart:
		return byHeadStart, true
	case a.slots <- struct{}{}:
		return bySlot, true
	case <-a.answered:
		return byAnswer, true
	case <-ctx.Done():
		return 0, false
	}
}

// ErrBusy means that too many requests wait.
var ErrBusy = errors.New("too many requests are waiting")

// enter counts a request as waiting until leave is called. It returns ErrBusy if too many wait.
func (w *waiter) enter() (leave func(), err error) {
	if !tryToSend(w.places) {
		return nil, ErrBusy
	}
	began := time.Now()
	return func() {
		w.waited.Observe(time.Since(began).Seconds())
		<-w.places
	}, nil
}
