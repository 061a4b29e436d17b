package cdc

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/broadcast"
)

const (
	// acknowledgeGap is the least time between two status messages that only report progress.
	acknowledgeGap = 20 * time.Millisecond
	// statusIntervalMax bounds the time between two status messages.
	statusIntervalMax = 10 * time.Second
	// askDelayMin and askDelayMax limit the time between two keepalive requests for a position that a caller waits for.
	// The first request is sent at once. Another one follows if the answer did not reach the position.
	askDelayMin = time.Millisecond
	askDelayMax = 50 * time.Millisecond
	// targetPatience is how long the server is asked for a position after the last call of requestUntil.
	targetPatience = time.Minute
)

// feedback is the status that the reader sends to the server. Any goroutine may change it. One goroutine per connection
// sends it, so that receiving and delivering cannot delay it.
type feedback struct {
	acknowledged atomic.Uint64 // the highest LSN passed to Acknowledge
	withheld     atomic.Uint64 // unless 0, reported instead of acknowledged: see withhold
	permitted    atomic.Uint64 // the highest position that may be reported on this connection: see monitor
	wanted       atomic.Bool   // a keepalive is needed and was not requested yet
	outstanding  atomic.Bool   // a keepalive was requested and not delivered yet
	replyNow     atomic.Bool   // the server asked for a status
	heard        atomic.Bool   // something was received since the last check
	target       atomic.Uint64 // the highest position that a caller waits for
	targetUntil  atomic.Int64  // when the wait for target ends, in Unix nanoseconds
	reached      atomic.Uint64 // everything before it was delivered
	changed      chan struct{} // has a token when one of these may have changed
	raised       chan struct{} // has a token when the position may have risen
}

func newFeedback() *feedback {
	return &feedback{changed: make(chan struct{}, 1), raised: make(chan struct{}, 1)}
}

// acknowledge raises the position that is reported.
func (f *feedback) acknowledge(lsn pglogrepl.LSN) {
	if broadcast.Raise(&f.acknowledged, uint64(lsn)) {
		f.signalPosition()
	}
}

// signalPosition wakes the monitor, and the sender if it need not wait for the monitor.
func (f *feedback) signalPosition() {
	signal(f.raised)
	if uint64(f.position()) <= f.permitted.Load() {
		signal(f.changed)
	}
}

// permit allows positions up to lsn to be reported.
func (f *feedback) permit(lsn pglogrepl.LSN) {
	if f.permitted.Swap(uint64(lsn)) != uint64(lsn) {
		signal(f.changed)
	}
}

// reportable returns the position that is reported to the server.
func (f *feedback) reportable() pglogrepl.LSN {
	return min(f.position(), pglogrepl.LSN(f.permitted.Load()))
}

// withhold handles a slot that is behind the acknowledged position. The reader reports only confirmed until the server
// has resent the log in between. Otherwise, on a server that was restored from an older copy, the slot would move past
// changes that were never read.
func (f *feedback) withhold(confirmed pglogrepl.LSN) {
	if uint64(confirmed) >= f.acknowledged.Load() {
		confirmed = 0
	}
	f.withheld.Store(uint64(confirmed))
}

// position returns the position to which the slot may move.
func (f *feedback) position() pglogrepl.LSN {
	if withheld := f.withheld.Load(); withheld != 0 {
		return pglogrepl.LSN(withheld)
	}
	return pglogrepl.LSN(f.acknowledged.Load())
}

// request asks the server for a keepalive: now, or, if a request is outstanding, again after its answer.
func (f *feedback) request() {
	if !f.wanted.Swap(true) {
		signal(f.changed)
	}
}

// requestUntil asks the server for keepalives until everything before lsn was delivered, or targetPatience has passed.
func (f *feedback) requestUntil(lsn pglogrepl.LSN) {
	if uint64(lsn) <= f.reached.Load() {
		return
	}
	f.targetUntil.Store(time.Now().Add(targetPatience).UnixNano())
	broadcast.Raise(&f.target, uint64(lsn))
	f.request()
}

// missing reports whether a caller waits for a position that was not reached.
func (f *feedback) missing() bool {
	return f.target.Load() > f.reached.Load() && time.Now().UnixNano() < f.targetUntil.Load()
}

// delivered is called when everything committed before reached was delivered, and the server has read its log up to
// there.
func (f *feedback) delivered(reached pglogrepl.LSN) {
	broadcast.Raise(&f.reached, uint64(reached))
	if f.withheld.Load() != 0 && uint64(reached) >= f.acknowledged.Load() {
		f.withheld.Store(0)
		f.signalPosition()
	}
}

// answered is called when a keepalive was delivered with everything received before it.
func (f *feedback) answered() {
	f.outstanding.Store(false)
	if f.wanted.Load() || f.missing() {
		signal(f.changed)
	}
}

// status schedules the reply to a keepalive that asks for a status.
func (f *feedback) status() {
	f.replyNow.Store(true)
	signal(f.changed)
}

// run sends status messages on conn until ctx is done, and then returns nil. It sends one at least every interval, at
// once if the server asked or a keepalive is needed, and soon after an acknowledgement.
func (f *feedback) run(ctx context.Context, conn *pgconn.PgConn, interval, writeTimeout time.Duration) error {
	if f.outstanding.Swap(false) { // it was requested on the previous connection
		f.wanted.Store(true)
	}
	f.heard.Store(true) // the connection has just been made
	timer := time.NewTimer(0)
	defer timer.Stop()
	var (
		reported  pglogrepl.LSN
		last      time.Time     // of the last status; the first is sent at once
		askDelay  time.Duration // between two requests for the target
		askAgain  = time.Now()  // the earliest time of the next request for the target
		statusDue = func() time.Time { return last.Add(interval) }
	)
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-f.changed:
		case <-timer.C:
		}
		now := time.Now()
		due := !now.Before(statusDue())
		quiet := due && !f.heard.Swap(false) // the answer distinguishes a quiet server from a lost one
		replyNow := f.replyNow.Swap(false)
		acknowledged := f.reportable()
		progress := acknowledged != reported && now.Sub(last) >= acknowledgeGap
		ask := false
		if !f.outstanding.Load() {
			if f.wanted.Swap(false) {
				ask, askDelay = true, askDelayMin
			} else if f.missing() && !now.Before(askAgain) {
				ask, askDelay = true, min(2*askDelay, askDelayMax)
			}
		}
		if due || replyNow || ask || progress {
			if ask {
				f.outstanding.Store(true)
				askAgain = now.Add(askDelay)
			}
			status := standbyStatus{position: acknowledged, confirm: acknowledged != reported, reply: ask || quiet}
			if err := status.send(ctx, conn, writeTimeout); err != nil {
				return err
			}
			reported, last = acknowledged, now
		}
		wake := statusDue()
		if acknowledged != reported {
			wake = earlier(wake, last.Add(acknowledgeGap))
		}
		if !f.outstanding.Load() && f.missing() {
			wake = earlier(wake, askAgain)
		}
		timer.Reset(time.Until(wake))
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}
