package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/views"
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

// liveContext is the context of the live follower.
type liveContext struct {
	ctx      context.Context // nil if no generation is followed
	building *definition     // of the generation that the runner builds by itself; nil if it builds none
	imminent bool            // that generation is being promoted, and is followed next
	misfit   bool            // the follower has ended because its definition does not fit the tables
	replaced chan struct{}   // closed when another value takes the place of this one
}

// setFollowing publishes the context of the live follower.
func (r *Runner) setFollowing(live liveContext) {
	live.replaced = make(chan struct{})
	close(r.following.Swap(&live).replaced)
}

// followed returns the context of the live follower, or ErrNotRunning. It waits for a generation that is being promoted,
// because the caller may already have read from it.
func (r *Runner) followed(ctx context.Context) (context.Context, error) {
	for {
		live := r.following.Load()
		if live.ctx != nil {
			return live.ctx, nil
		}
		if !live.imminent {
			return nil, ErrNotRunning
		}
		select {
		case <-live.replaced:
		case <-ctx.Done():
			return nil, context.Cause(ctx)
		}
	}
}

// handover is a finished generation that Run continues with.
type handover struct {
	next    *follower
	sender  context.Context // ends the catching up, but no promotion
	request switchRequest
	done    chan error // has room for one
}

// switchRequest is a request for another generation than the live one. If a fatal error has stopped the runner, the
// request starts it again with that generation. The zero value means that no caller has made a request.
type switchRequest struct {
	back     bool            // an older generation is requested, not a new one
	def      *definition     // of the new one; nil is the wanted one
	caller   context.Context // of Redefine, if the runner's goroutine builds for it; else nil
	progress Progress
	done     chan error // has room for one; nil if there is no request

	allowMissing bool // see AllowMissing
	beside       bool // the live generation is followed meanwhile
	inPlace      bool // the live generation gets def, if it can
}

func (v switchRequest) why() string {
	switch {
	case v.done == nil:
		return ""
	case v.back:
		return "a rollback was asked for"
	case v.def != nil:
		return "another definition was asked for"
	}
	return "a rebuild was asked for"
}

func (v switchRequest) kind() Kind {
	if v.back {
		return KindRollback
	}
	return KindRebuild
}

func (v switchRequest) doing() string {
	if v.back {
		return "going back to an older generation"
	}
	return "building a generation"
}

// make builds or opens the requested generation and lets it catch up. Readers do not see it.
func (v switchRequest) make(ctx context.Context, gs *generationSet) (*follower, error) {
	if err := gs.fence(ctx); err != nil { // open leaves out a view that another deployment has
		return nil, err
	}
	gs.status.change.begin(v.kind())
	gs.refused.Store(nil)
	var f *follower
	var err error
	if v.back {
		f, err = gs.reopen(ctx, v.progress)
	} else {
		f, err = gs.build(ctx, v.definition(gs), v.progress)
	}
	if err != nil {
		return nil, err
	}
	if err = gs.checkComplete(ctx, f, v); err == nil && v.beside && !v.back {
		if err = f.embedBeforePromotion(ctx); err == nil && f.vectors != nil {
			err = gs.checkComplete(ctx, f, v) // more documents may have been parked
		}
	}
	if err == nil {
		err = gs.prepare(ctx, f)
	}
	if err != nil {
		v.giveUp(ctx, gs, f)
		return nil, err
	}
	return f, nil
}

// definition returns the definition of the new generation.
func (v switchRequest) definition(gs *generationSet) *definition {
	if v.def != nil {
		return v.def
	}
	return gs.wanted.Load()
}

// replaces reports whether the requested definition needs another generation than one of the served definition.
func (v switchRequest) replaces(served *definition) bool {
	return !v.def.is(served) && (!v.inPlace || !v.def.continues(served))
}

// asked reports whether there is a request.
func (v switchRequest) asked() bool { return v.done != nil }

// giveUp removes, or puts back, what make has returned.
func (v switchRequest) giveUp(ctx context.Context, gs *generationSet, f *follower) {
	if v.back {
		gs.putBack(ctx, f)
		return
	}
	gs.abandon(ctx, f)
}

// answer returns the result to the caller that made the request. Only the first answer counts.
func (v switchRequest) answer(err error) {
	if v.done == nil {
		return
	}
	select {
	case v.done <- err:
	default:
	}
}

// endsWith reports whether the runner gives up a request after an error that it would otherwise retry. It does so if
// the caller's context has ended, or if the definition no longer fits its tables.
func (v switchRequest) endsWith(err error) bool {
	return v.asked() && err != nil && (v.caller != nil && v.caller.Err() != nil || errors.Is(err, views.ErrMisfit))
}

// await returns the answer to a request that the runner has taken.
func (v switchRequest) await(ctx context.Context) error {
	select {
	case err := <-v.done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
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
// If the context ends, the rebuild of a running runner ends, unless the promotion has begun: that is finished.
func (r *Runner) Rebuild(ctx context.Context, progress Progress) error {
	if err := r.change(ctx, switchRequest{progress: progress}); err != nil {
		return fmt.Errorf("rebuild %s: %w", r.cfg.Name, err)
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
	if Class(err) == Fatal && !r.isFenced(err) && !request.back && request.definition(gs).is(gs.wanted.Load()) {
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
		live := r.following.Load()
		switch {
		case live.ctx != nil && r.generations.adopt(request):
			return nil
		case live.ctx != nil && request.inPlace && request.def.continues(r.generations.served.Load()):
			select {
			case r.continuations <- sent:
				return <-sent.done // once begun, it is finished, like a promotion
			case <-live.replaced:
				continue
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		case live.ctx != nil:
			bound, cancel := bind(ctx, live.ctx)
			err := r.replace(bound, request)
			cancel()
			// The migration that a new definition follows may also make a table load again, a moment after the build began.
			if request.def != nil && errors.Is(err, errReloaded) {
				continue
			}
			return err
		case live.imminent:
			if _, err := r.followed(ctx); err != nil && !errors.Is(err, ErrNotRunning) {
				return err
			}
			continue
		case request.def == nil:
			select {
			case r.switches <- sent:
				return sent.await(ctx)
			default:
				return ErrNotRunning
			}
		}
		sent.caller = ctx
		var interruptions chan switchRequest
		if live.building != nil && !live.building.is(request.def) || live.misfit && request.replaces(r.generations.served.Load()) {
			interruptions = r.interruptions
		}
		select {
		case interruptions <- sent:
			return sent.await(ctx)
		case r.switches <- sent:
			return sent.await(ctx)
		case r.definitionSwitches <- sent: // the runner waits for a load, and then builds this definition instead of its own
			return sent.await(ctx)
		case <-live.replaced:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// bind returns a context that ends with the first of two contexts. other may be nil.
func bind(ctx, other context.Context) (context.Context, func()) {
	if other == nil {
		return ctx, func() {}
	}
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(other, func() { cancel(context.Cause(other)) })
	return ctx, func() {
		stop()
		cancel(context.Canceled)
	}
}

// replace makes the requested generation while the live one is followed, and hands it over.
func (r *Runner) replace(ctx context.Context, request switchRequest) error {
	if err := r.generations.waitForLoad(ctx, request.definition(r.generations), nil); err != nil {
		return err
	}
	r.building.Lock()
	defer r.building.Unlock()
	defer r.status.change.end()
	request.beside = true
	next, err := request.make(ctx, r.generations)
	if err != nil {
		return err
	}
	taken, blocked := false, false // taken: the runner's goroutine has promoted the generation or given it up
	err = r.whileBlocked(ctx, func() error {
		// The live generation is not followed during a handover, so a known doubt is awaited here.
		if blocked || r.holdsWatermark(next.def.View, r.mirror.Position()) {
			if err := r.generations.keepReady(ctx, next, request); err != nil {
				return err
			}
		}
		r.status.change.enter(StepHandingOver)
		h := handover{next: next, sender: ctx, request: request, done: make(chan error, 1)}
		select {
		case r.handover <- h:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
		err := <-h.done
		blocked = errors.Is(err, ErrBlocked)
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
func (gs *generationSet) keepReady(ctx context.Context, f *follower, request switchRequest) error {
	at := f.start(ctx)
	defer f.stopSaving()
	if err := f.catchUp(at); err != nil {
		return fmt.Errorf("generation %d: catch up: %w", f.info.Number, err)
	}
	return gs.checkComplete(at, f, request)
}

// takeOver replaces the live follower by the one that is handed over. The watermark does not move meanwhile, and the
// new generation shows at least everything before the watermark. If the new one cannot catch up, the live one stays. It
// also stays if the promotion is blocked, and the sender may then hand the same generation over again. If the promotion
// fails otherwise, takeOver returns errUnsettled, and the sink must be asked which one readers see.
//
//nolint:revive // at is the live follower's, not the call's
func (r *Runner) takeOver(ctx context.Context, live *follower, at context.Context, h handover) (*follower, context.Context, error) {
	next := h.next
	nextAt := next.start(ctx)
	catching, cancel := bind(nextAt, h.sender) // the doubt about a table never ends if the table is dropped
	defer cancel()
	if err := next.catchUp(catching); err != nil {
		h.request.giveUp(ctx, r.generations, next)
		h.done <- err
		return live, at, nil // Rebuild or Rollback returns it
	}
	r.status.change.stepDone()
	// The sink must have a checkpoint which says that readers have seen the live generation. After the promotion,
	// nothing else distinguishes it from a half-built one.
	r.status.change.enter(StepSavingLive)
	live.stopPasses()
	live.stopSaving()
	err := live.saver.last(nextAt)
	r.status.change.stepDone()
	if err == nil {
		err = r.generations.promote(nextAt, next, h.request)
	}
	if errors.Is(err, ErrBlocked) {
		next.stopSaving()
		h.done <- err
		return live, live.start(ctx), nil
	}
	if err != nil {
		next.stop(ctx, false)
		h.done <- err
		return live, at, fmt.Errorf("%w: %w", errUnsettled, err)
	}
	r.status.change.enter(StepReleasingJournal)
	live.stop(ctx, true)
	r.status.change.stepDone()
	h.done <- nil
	return next, nextAt, nil
}

// Recheck makes the runner ask its sink whether it still has what was written. It does not wait for the answer. Call it
// when a reader finds that the live generation is missing.
func (r *Runner) Recheck() {
	select {
	case r.recheck <- struct{}{}:
	default:
	}
}

// recheck returns ErrLost if the sink's checkpoint is missing, or older than the one that was saved last.
func (f *follower) recheck(ctx context.Context) error {
	held := f.saver.held()
	var cp Checkpoint
	var found bool
	err := f.set.ask(ctx, "read checkpoint", func() (err error) {
		cp, found, err = f.generation.Checkpoint(ctx)
		return err
	})
	switch {
	case err != nil:
		return err
	case !found:
		return fmt.Errorf("generation %d has no checkpoint: %w", f.info.Number, ErrLost)
	case cp.Offset < held:
		return fmt.Errorf("generation %d has checkpoint %s, not %s: %w", f.info.Number, cp.Offset, held, ErrLost)
	}
	return nil
}
