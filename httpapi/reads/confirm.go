package reads

import (
	"context"
	"errors"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/mirror"
)

// Confirmer finds the migrations that committed before a token and sent no events. A position alone does not prove that
// a view reflects them.
type Confirmer interface {
	// Confirm makes one attempt. It returns a Confirmation with a Hold if ctx ends.
	Confirm(ctx context.Context, q wire.ConfirmRequest) wire.Confirmation
}

// Confirm answers a follower. Without Parts.Confirmer it confirms every token.
func (s *Service) Confirm(ctx context.Context, q wire.ConfirmRequest) wire.Confirmation {
	if s.wait.confirmer == nil {
		return wire.Confirmation{}
	}
	ctx, cancel := context.WithTimeout(ctx, confirmTimeout)
	defer cancel()
	q.Remote = true
	return s.wait.confirmer.Confirm(ctx, q)
}

const (
	// confirmTimeout bounds one attempt to confirm a token.
	confirmTimeout = 2 * time.Second
	// confirmGrace is the minimum time for the first attempt if the position is already reached. It lets a request with
	// wait=0s succeed.
	confirmGrace = time.Second
)

// errReplaced means that a view got another definition, or left the node, while a request waited.
var errReplaced = errors.New("the view was replaced")

// confirm waits until the migrations before a goal are known, and raises the goal to the position that reflects them.
// The projector works meanwhile, so this wait overlaps with that for the position. The error is why the wait has ended.
func (w *waiter) confirm(ctx context.Context, p Projector, want *goal) error {
	if w.confirmer == nil {
		return nil
	}
	q, err := w.confirmRequest(ctx, want)
	if err != nil {
		return err
	}
	q.Projector, q.Tenants = p.Status().Projector, want.scope.tenants
	unchanged := func(*wire.ConfirmRequest) error {
		if want.scope.isReplaced() {
			return errReplaced
		}
		return nil
	}
	if err := w.awaitConfirmation(ctx, q, want, unchanged); err != nil {
		return err
	}
	return unchanged(&q)
}

// confirmRequest returns a request with the position of a goal. It waits until the mirror has the goal's offset.
func (w *waiter) confirmRequest(ctx context.Context, want *goal) (wire.ConfirmRequest, error) {
	q := wire.ConfirmRequest{LSN: want.lsn, XID: want.xid, HasEpoch: !want.bare}
	if want.offset == 0 {
		return q, nil
	}
	last, err := w.await(ctx, mirrored{w.mirror}, goal{offset: want.offset})
	q.LSN = max(q.LSN, last.at.LSN)
	return q, err
}

func (w *waiter) firstAttempt(ctx context.Context, q wire.ConfirmRequest) wire.Confirmation {
	limit := confirmTimeout
	if at, _ := w.mirror.Progress(); at.LSN < q.LSN {
		w.source.RequestKeepalive()
	} else if end, _ := ctx.Deadline(); time.Until(end) < confirmGrace {
		ctx, limit = context.WithoutCancel(ctx), confirmGrace
	}
	return w.attempt(ctx, q, limit)
}

func (w *waiter) attempt(ctx context.Context, q wire.ConfirmRequest, limit time.Duration) wire.Confirmation {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	return w.confirmer.Confirm(ctx, q)
}

// awaitConfirmation makes attempts until the goal is confirmed. Before each retry it calls prepare, which may change
// the request or end the wait.
func (w *waiter) awaitConfirmation(ctx context.Context, q wire.ConfirmRequest, want *goal, prepare func(*wire.ConfirmRequest) error) error {
	if want.confirmed = w.firstAttempt(ctx, q); want.confirmed.Hold == "" {
		return nil
	}
	if want.confirmed.Early {
		if _, err := w.await(ctx, mirrored{w.mirror}, goal{lsn: q.LSN}); err != nil {
			return err
		}
	}
	held := awaited{lack: lacksConfirmation}
	_, err := w.until(ctx, held, func(wakeup) (awaited, error) {
		if err := prepare(&q); err != nil {
			return held, err
		}
		if next := w.attempt(ctx, q, confirmTimeout); next.Hold == "" || ctx.Err() == nil { // else the earlier reason stays
			want.confirmed = next
		}
		if want.confirmed.Hold == "" {
			return awaited{}, nil
		}
		return held, nil
	})
	return err
}

// floorOf returns the first position of a view that reflects the migrations before a token. Its error is a Problem.
func (w *waiter) floorOf(ctx context.Context, p Projector, scope readScope, f Freshness) (mirror.Progress, error) {
	wait, err := w.cfg.ReadWait(f.Wait)
	if traitsOf(p).frozen != nil || err != nil {
		return mirror.Progress{}, err
	}
	ctx, drained := route.UntilDrained(ctx, w.ending)
	defer drained()
	ctx, cancel := context.WithDeadline(ctx, scope.deadline(wait))
	defer cancel()
	want, err := w.goalOf(ctx, p, scope, f.After, 0)
	return want.confirmed.Floor, err
}

// mirrored implements marked with the progress of the mirror.
type mirrored struct{ mirror *mirror.Mirror }

func (m mirrored) Watermark() (mirror.Progress, <-chan struct{}) { return m.mirror.Progress() }

// pausedProblem returns the problem for a request whose wait failed because the view is paused.
func pausedProblem(view, reason string) *route.Problem {
	p := route.NewProblem(route.CodeViewPaused, "view %s is paused, and has not reached the position in time", view)
	p.Public = p.Detail
	p.Detail += ": " + strings.TrimSuffix(reason, ";") + "; see: lanternist status"
	return p
}
