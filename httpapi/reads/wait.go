package reads

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// Freshness has the parameters that set how new an answer must be.
type Freshness struct {
	After string `query:"after" format:"token" minLength:"1" maxLength:"96" doc:"A token: the answer reflects everything that committed before it. The result of position_token() after the write, or a header Lanternist-Position. It is a position in the log, or xid: and a transaction id." example:"0/16B3748"`
	Wait  string `query:"wait" format:"wait" maxLength:"16" doc:"How long to wait for it: 500ms, 2s. When it takes longer the answer is 504." example:"2s"`
}

// waiter holds a request back until a projector has applied what the request asks for.
type waiter struct {
	cfg          *route.Config
	log          *slog.Logger
	source       Source
	transactions resolver
	mirror       *mirror.Mirror
	confirmer    Confirmer            // may be nil
	places       chan struct{}        // has an element for each request that waits
	waited       prometheus.Histogram // of seconds
	ending       context.Context      // ends when the server begins to stop
	started      time.Time
}

// reach waits until the view shows what the request asks for, and returns the position that it shows then. Its error is
// a Problem.
func (w *waiter) reach(ctx context.Context, p Projector, scope readScope, f Freshness, minVersion event.Offset) (position, error) {
	wait, err := w.cfg.ReadWait(f.Wait)
	if err != nil {
		return position{}, err
	}
	if frozen := traitsOf(p).frozen; frozen != nil {
		ctx, cancel := context.WithTimeout(ctx, wait)
		defer cancel()
		return w.reachFrozen(ctx, frozen, f, minVersion)
	}
	if elsewhere := traitsOf(p).checkpointed; elsewhere != nil {
		return w.reachCheckpointed(elsewhere, f.After != "" || minVersion != 0)
	}
	if IsUnreadable(p) {
		return position{}, upgradeProblem(p)
	}
	if f.After == "" && minVersion == 0 {
		progress, _ := p.Watermark()
		return w.position(p, scope, progress), nil
	}
	ctx, drained := route.UntilDrained(ctx, w.ending)
	defer drained()
	ctx, cancel := context.WithDeadline(ctx, scope.deadline(wait))
	defer cancel()
	want, err := w.goalOf(ctx, p, scope, f.After, minVersion)
	if err != nil {
		return position{}, err
	}
	last, err := w.await(ctx, p, want)
	pos := w.position(p, scope, last.at)
	if err == nil {
		return pos, nil
	}
	return pos, w.problem(ctx, p, want, last, pos, err)
}

// goalOf returns the confirmed goal of a token, which may be "", and an offset. Its error is a Problem.
func (w *waiter) goalOf(ctx context.Context, p Projector, scope readScope, after string, minVersion event.Offset) (goal, error) {
	want := goal{offset: minVersion, scope: scope, projector: p}
	if after == "" && minVersion == 0 {
		return want, nil
	}
	if err := w.addToken(ctx, p, after, &want); err != nil {
		return want, err
	}
	if err := w.confirm(ctx, p, &want); err != nil {
		last := want.check(p)
		return want, w.problem(ctx, p, want, last, w.position(p, scope, last.at), err)
	}
	return want, nil
}

// addToken adds a token, which may be "", to a goal. p may be nil. Its error is a Problem.
func (w *waiter) addToken(ctx context.Context, p Projector, after string, want *goal) error {
	if after == "" {
		return nil
	}
	token, err := w.cfg.ReadToken(after)
	if err != nil {
		return err
	}
	want.xid, want.bare = token.XID, token.Epoch == ""
	want.lsn, err = w.resolve(ctx, p, token)
	return err
}

// reachFrozen checks whether a view as of a moment reflects what a request asks for. It does not wait for the view,
// which never changes.
func (w *waiter) reachFrozen(ctx context.Context, f *Frozen, fresh Freshness, minVersion event.Offset) (position, error) {
	pos := f.position()
	if minVersion > pos.offset {
		return pos, f.tooOld(pos, fmt.Sprintf("version %d", minVersion))
	}
	if fresh.After == "" {
		return pos, nil
	}
	token, err := w.cfg.ReadToken(fresh.After)
	if err != nil {
		return pos, err
	}
	if f.view.Epoch != w.cfg.Epoch { // positions of the current epoch come after all of an earlier one
		return pos, f.tooOld(pos, fresh.After)
	}
	if token.XID != 0 {
		if outcome, _, err := w.transactions.resolve(ctx, token.XID); err == nil && outcome == InProgress {
			return pos, f.tooOld(pos, token.String())
		}
	}
	lsn, err := w.resolve(ctx, f, token)
	if err != nil {
		return pos, err
	}
	if lsn > pos.lsn {
		return pos, f.tooOld(pos, fresh.After)
	}
	return pos, nil
}

// nudgeAge is how old the last keepalive may be before an answer asks for another one, which the next answer uses.
const nudgeAge = 250 * time.Millisecond

// position returns the position and the time that a projector's documents reflect. If the projector has reached the
// position of the last keepalive, the time is that of the keepalive. Otherwise it is the time of the oldest change that
// the projector has not applied.
func (w *waiter) position(p Projector, scope readScope, progress mirror.Progress) position {
	if f := traitsOf(p).frozen; f != nil {
		return f.position()
	}
	heard, end := w.lastHeard()
	pos := position{lsn: progress.LSN, epoch: w.cfg.Epoch, offset: progress.Offset, at: scope.currentAt(p, w.mirror, heard)}
	if progress.LSN < end {
		lag := time.Now().Add(-time.Duration(p.Status().LagSeconds * float64(time.Second)))
		if lag.Before(pos.at) {
			pos.at = lag
		}
	}
	return pos
}

// lastHeard returns the position of the last keepalive, and when the source's log was last known to end there. Before
// the first keepalive, that time is the start. It asks for another keepalive if the last one is old.
func (w *waiter) lastHeard() (time.Time, pglogrepl.LSN) {
	stats := w.source.Stats()
	keepalive := stats.Keepalive
	if time.Since(keepalive.Time) > nudgeAge {
		w.source.RequestKeepalive()
	}
	if keepalive.Time.IsZero() {
		return w.started, keepalive.WALEnd
	}
	return stats.CurrentAt(), keepalive.WALEnd
}

// problem returns the problem for a failed wait. last is the result of that wait.
func (w *waiter) problem(ctx context.Context, p Projector, want goal, last awaited, pos position, err error) error {
	status := p.Status()
	refused := w.refusal(ctx, status, err)
	const late = "view %s has not reached the position in time"
	switch held := want.confirmed; {
	case refused != nil:
	case IsUnreadable(p):
		refused = upgradeProblem(p)
	case held.Paused:
		refused = pausedProblem(status.View, held.Hold)
	case len(status.Paused) > 0:
		refused = pausedProblem(status.View, strings.Join(status.Paused, "; "))
	case held.Hold != "" && !held.Early && w.source.Stats().HeldBy == "":
		refused = route.NewProblem(route.CodeTokenNotReached, late+": %s", status.View, held.Hold)
	case last.lack == lacksTenant:
		refused = route.NewProblem(route.CodeTokenNotReached, late+": the documents of tenant %s are being written", status.View, last.tenant)
	case last.lack != lacksVersion:
		refused = route.NewProblem(route.CodeTokenNotReached, late, status.View)
		if slots := w.source.Stats().HeldBy; slots != "" {
			refused.Detail += ": Postgres holds changes back until the standby at slot " + slots + " has them"
		}
	default:
		refused = route.NewProblem(route.CodeTokenNotReached, "view %s has not reached version %d in time", status.View, want.offset)
	}
	if want.lsn > 0 {
		refused.Wanted = w.cfg.TokenAt(want.lsn)
	}
	refused.Reached = pos.token()
	return pos.addTo(refused).RetryAfter(time.Second)
}

// refusal returns the reason why a wait failed, or nil if it only timed out.
func (w *waiter) refusal(ctx context.Context, status projectors.Status, err error) *route.Problem {
	switch {
	case errors.Is(err, ErrBusy):
		return route.NewProblem(route.CodeOverloaded, "%d requests are waiting already", w.cfg.MaxWaiters)
	case errors.Is(err, errReplaced):
		changed := route.NewProblem(route.CodeUnavailable, "view %s has changed during the request", status.View)
		changed.Replaced = true
		return changed
	case errors.Is(err, route.ErrEnding):
		w.cfg.LeaveIfReopening(ctx)
		return route.NewProblem(route.CodeUnavailable, "the daemon is stopping, or is about to open its stores again")
	case ctx.Err() != nil && !errors.Is(err, context.DeadlineExceeded):
		return route.NewProblem(route.CodeClientGone, "the client has gone")
	case status.State == projectors.StateStopped:
		return route.NewProblem(route.CodeViewFailed, "projector %s has stopped", status.Projector)
	}
	return nil
}

// resolve returns the position that a token stands for. It waits for a transaction that is in progress. Its error is a
// Problem.
func (w *waiter) resolve(ctx context.Context, p Projector, token route.Token) (pglogrepl.LSN, error) {
	if token.XID == 0 {
		return token.LSN, nil
	}
	waits := backoff.New(backoff.Config{Min: 2 * time.Millisecond, Max: 50 * time.Millisecond})
	for {
		outcome, lsn, err := w.transactions.resolve(ctx, token.XID)
		switch {
		case ctx.Err() != nil:
			return 0, w.unfinished(ctx, p, token)
		case errors.Is(err, errUnresolved):
			return 0, route.BadQuery("after", token.String(), "transaction %d is not known here; use a position", token.XID)
		case err != nil:
			w.log.Debug("transaction not resolved", "xid", token.XID, "error", err)
			return 0, route.NewProblem(route.CodeUnavailable, "the source cannot be asked about transaction %d now", token.XID).RetryAfter(time.Second)
		case outcome == Committed:
			return lsn, nil
		case outcome == Aborted:
			gone := route.NewProblem(route.CodeTransactionRolledBack, "transaction %d was rolled back: there is nothing to wait for", token.XID)
			gone.Wanted = token.String()
			return 0, gone
		case outcome == Unborn:
			return 0, route.BadQuery("after", token.String(), "there has been no transaction %d", token.XID)
		}
		if waits.Wait(ctx) != nil {
			return 0, w.unfinished(ctx, p, token)
		}
	}
}

// unfinished returns the problem of a transaction that did not end in time. p may be nil.
func (w *waiter) unfinished(ctx context.Context, p Projector, token route.Token) error {
	if refused := w.refusal(ctx, projectors.Status{}, context.Cause(ctx)); refused != nil {
		return refused.RetryAfter(time.Second)
	}
	late := route.NewProblem(route.CodeTokenNotReached, "transaction %d has not ended in time", token.XID).RetryAfter(time.Second)
	if late.Wanted = token.String(); p == nil {
		return late
	}
	progress, _ := p.Watermark()
	pos := w.position(p, readScope{}, progress)
	late.Reached = pos.token()
	return pos.addTo(late)
}
