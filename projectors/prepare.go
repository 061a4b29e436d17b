package projectors

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// errDisplaced ends an attempt of Prepare because another change needs the runner.
var errDisplaced = errors.New("another change has taken the place of the prepared generation")

// preparePause is the time between two attempts of Prepare.
const preparePause = 50 * time.Millisecond

// preparation is one attempt of Prepare.
type preparation struct {
	def     *definition
	claimed chan struct{} // closed by the Redefine that opens its switch
	cancel  context.CancelCauseFunc
	ended   chan struct{}
	err     error // set when ended is closed
}

// Prepare builds the generation of a later Redefine, and keeps it up to date. It returns nil when that Redefine has
// promoted it. If the context ends first, the generation is removed.
//
// It delays no other change: it yields to a change that needs another generation, and then builds again. It returns
// ErrNotRunning if the live generation cannot be followed without such a change.
func (r *Runner) Prepare(ctx context.Context, d Definition, progress Progress) error {
	def := define(d)
	for !def.is(r.generations.served.Load()) {
		err := r.tryPreparing(ctx, def, progress)
		if err == nil || ctx.Err() != nil || errors.Is(err, errDisplaced) || errors.Is(err, errCannotFollow) || errors.Is(err, errNotFollowing) {
			err = backoff.Sleep(ctx, preparePause)
		}
		if err != nil {
			return fmt.Errorf("prepare %s: %w", r.projector.cfg.Name, err)
		}
	}
	return nil
}

// tryPreparing is one attempt of Prepare. It returns nil if it has promoted the generation, or could not begin yet.
func (r *Runner) tryPreparing(ctx context.Context, def *definition, progress Progress) error {
	now, _ := r.projector.mailbox.watch()
	if state, _ := r.projector.status.get(); state == StateStopped || now.accepts(switchRequest{def: def}, r.generations.served.Load()) && !now.phase.exclusive() {
		return ErrNotRunning
	}
	if now.ctx == nil {
		return nil
	}
	ctx, unbind := bind(ctx, now.ctx)
	defer unbind()
	own := &preparation{def: def, claimed: make(chan struct{}), ended: make(chan struct{})}
	ctx, own.cancel = context.WithCancelCause(ctx)
	defer own.cancel(nil)
	if r.changing.Load() || !r.preparing.CompareAndSwap(nil, own) {
		return nil
	}
	defer close(own.ended)
	defer r.preparing.Store(nil)
	if !r.changing.Load() { // a change that begins later finds this attempt in preparing
		own.err = r.replace(ctx, switchRequest{def: def, progress: progress, claimed: own.claimed})
	}
	if own.err != nil && ctx.Err() != nil {
		return context.Cause(ctx)
	}
	return own.err
}

// endPreparation promotes the prepared generation if it has the definition def, and otherwise removes it. def may be
// nil. It reports whether there was a preparation, and returns an error if its promotion was refused. The caller has
// set Runner.changing.
func (r *Runner) endPreparation(ctx context.Context, def *definition) (found bool, _ error) {
	other := r.preparing.Load()
	if other == nil {
		return false, nil
	}
	claims := def != nil && def.is(other.def)
	if claims {
		close(other.claimed)
		defer context.AfterFunc(ctx, func() { other.cancel(errDisplaced) })()
	} else {
		other.cancel(errDisplaced)
	}
	if <-other.ended; claims && isRefusal(other.err) {
		return true, other.err
	}
	return true, nil
}
