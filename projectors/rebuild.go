package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
)

var (
	// ErrRebuilding is returned by Rebuild, Redefine, Rollback and Retire while one of them is running.
	ErrRebuilding = errors.New("a rebuild or rollback is under way")
	// ErrNotRunning is returned by methods that need a live generation that is being followed. Rebuild and Rollback also
	// work while Serve waits. They return it if the runner was not started, waits for the initial load, or is building a
	// generation by itself. Redefine returns it only if the live generation is lost during the build.
	ErrNotRunning = errors.New("projector is not running")

	errNotFollowing = fmt.Errorf("%w: the live generation is not followed any more", ErrNotRunning)
	// errUnsettled means that a promotion has failed, and that it is unknown which generation is live.
	errUnsettled = errors.New("promotion not confirmed")
)

// handover is a finished generation that Run continues with.
type handover struct {
	next    *updater
	sender  context.Context // its end cancels the catching up, but not the promotion
	request switchRequest
	done    chan error // has room for one
}

// Rebuild fills a new generation from the mirror and promotes it. The old generation stays live and up to date
// meanwhile. Rebuild returns when the new generation is live. After an error the old one is still live, except if the
// sink's answer to the promotion was lost. Then Status shows which one is live. progress may be nil.
//
// If the new generation lacks documents of the live one because they are dead letters, Rebuild removes it with its
// letters and returns a MissingError. See AllowMissing.
//
// If a fatal error has stopped the runner and Serve waits, the runner starts again with the new generation.
//
// The end of the context cancels the rebuild of a running runner. A promotion that has begun is still finished.
func (r *Runner) Rebuild(ctx context.Context, progress Progress) error {
	if err := r.change(ctx, switchRequest{progress: progress}); err != nil {
		return fmt.Errorf("rebuild %s: %w", r.projector.cfg.Name, err)
	}
	return nil
}

// change replaces the live generation by the requested one. Only one change is made at a time.
func (r *Runner) change(ctx context.Context, request switchRequest) error {
	if !r.changing.CompareAndSwap(false, true) {
		return ErrRebuilding
	}
	defer r.changing.Store(false)
	gs := r.generations
	request.allowMissing = ctx.Value(allowMissingKey{}) != nil
	gs.failure.Store(nil)
	gs.requested.Store(!request.back)
	defer gs.requested.Store(false)
	err := r.deliver(ctx, request)
	if sink.Class(err) == sink.Fatal && !r.projector.isFenced(err) && !request.back && request.definition(gs).is(gs.wanted.Load()) {
		gs.failure.Store(&err)
	}
	return err
}

// deliver makes the requested generation beside the live one. If no generation is followed, it passes the request to
// the goroutine that runs the runner.
func (r *Runner) deliver(ctx context.Context, request switchRequest) error {
	sent := request
	sent.done = make(chan error, 1)
	for {
		now, changed := r.projector.mailbox.watch()
		served := r.generations.served.Load()
		var tasks chan<- task
		var requests chan<- switchRequest
		switch {
		case now.ctx != nil && r.generations.adopt(request):
			return nil
		case now.ctx != nil && request.inPlace && request.def.continues(served):
			tasks = r.projector.mailbox.tasks
		case now.ctx != nil:
			if found, err := r.endPreparation(ctx, request.def); err != nil {
				return err
			} else if found {
				continue
			}
			bound, cancel := bind(ctx, now.ctx)
			err := r.replace(bound, request)
			cancel()
			// The migration behind a new definition may also reload a table just after the build began, so try again.
			if request.def != nil && errors.Is(err, errReloaded) {
				continue
			}
			return err
		case now.phase == phaseStopped && request.def == nil:
			select {
			case now.requests <- sent: // Serve waits
				return sent.await(ctx)
			default:
				return ErrNotRunning
			}
		case now.accepts(request, served):
			requests = now.requests
		case request.def == nil && now.phase != phasePromoting:
			return ErrNotRunning
		}
		select {
		case tasks <- func(l *liveLoop) error { return l.u.continueWith(l.at, sent) }:
			return <-sent.done // like a promotion, it is not cancelled once it has begun
		case requests <- sent:
			return sent.await(ctx)
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// replace makes the requested generation while the live one is followed, and hands it over.
func (r *Runner) replace(ctx context.Context, request switchRequest) error {
	p := r.projector
	if err := r.generations.waitForLoad(ctx, request.definition(r.generations), nil); err != nil {
		return err
	}
	r.generations.building.Lock()
	defer r.generations.building.Unlock()
	defer p.status.change.end()
	request.beside = true
	next, err := request.make(ctx, r.generations)
	if err != nil {
		return err
	}
	taken, blocked := false, false // taken: the runner's goroutine has promoted the generation or given it up
	err = p.whileBlocked(ctx, func() error {
		// The live generation is not followed during a handover, so a known doubt is awaited here.
		if blocked || p.holdsWatermark(next.def.View, p.mirror.Position()) {
			if err := r.generations.keepReady(ctx, next, request); err != nil {
				return err
			}
		}
		p.status.change.enter(StepHandingOver)
		h := handover{next: next, sender: ctx, request: request, done: make(chan error, 1)}
		if err := p.mailbox.post(ctx, h.takeOver); err != nil {
			return err
		}
		err := <-h.done
		blocked = errors.Is(err, sink.ErrBlocked)
		taken = !blocked
		return err
	})
	if !taken {
		request.giveUp(ctx, r.generations, next)
	}
	if err != nil {
		return err
	}
	r.generations.retireAfter(ctx)
	return nil
}

// keepReady lets a generation whose promotion has to wait catch up, and checks its documents again.
func (gs *generationSet) keepReady(ctx context.Context, u *updater, request switchRequest) error {
	at := u.start(ctx)
	defer u.stopSaving()
	if err := u.catchUp(at); err != nil {
		return fmt.Errorf("generation %d: catch up: %w", u.info.Number, err)
	}
	return gs.checkComplete(at, u, request)
}

// takeOver replaces the live updater by the one that is handed over. The watermark does not move meanwhile, and the
// new generation shows at least everything before the watermark. If the new one cannot catch up, the live one stays. It
// also stays if the promotion is blocked, and the sender may then hand the same generation over again. If the promotion
// fails otherwise, takeOver returns errUnsettled, and the sink must be asked which one readers see.
func (h handover) takeOver(l *liveLoop) error {
	ctx, gs, live, next := l.ctx, l.u.set, l.u, h.next
	nextAt := next.start(ctx)
	catching, cancel := bind(nextAt, h.sender) // needed because the doubt about a dropped table never ends
	defer cancel()
	if err := next.catchUp(catching); err != nil {
		h.request.giveUp(ctx, gs, next)
		h.done <- err
		return nil // Rebuild or Rollback returns it
	}
	gs.status.change.stepDone()
	// Save a checkpoint that marks the live generation as served. After the promotion, nothing else distinguishes it
	// from a half-built one.
	gs.status.change.enter(StepSavingLive)
	live.stopPasses()
	live.stopSaving()
	err := live.saver.last(nextAt)
	gs.status.change.stepDone()
	if err == nil {
		err = gs.promote(nextAt, next, h.request)
	}
	if errors.Is(err, sink.ErrBlocked) {
		next.stopSaving()
		h.done <- err
		l.at = live.start(ctx)
		return nil
	}
	if err != nil {
		next.stop(ctx, false)
		h.done <- err
		return fmt.Errorf("%w: %w", errUnsettled, err)
	}
	gs.status.change.enter(StepReleasingJournal)
	live.stop(ctx, true)
	gs.status.change.stepDone()
	h.done <- nil
	l.u, l.at = next, nextAt
	return nil
}
