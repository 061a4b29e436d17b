package projectors

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/backoff"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/views"
)

// ErrRunning is returned by Run when the runner is running already.
var ErrRunning = errors.New("projector is running already")

// Runner keeps one view's documents in one sink. Run does the work. The other methods may be called at any time, from
// any goroutine.
type Runner struct {
	*projector
	generations *generationSet

	building           sync.Mutex                  // held while a generation is built, and while the remains of a build are removed
	changing           atomic.Bool                 // a Rebuild, Redefine or Rollback is running
	replaying          atomic.Bool                 // a Replay is running
	following          atomic.Pointer[liveContext] // for Rebuild, Rollback and Replay
	handover           chan handover               // from Rebuild, Redefine and Rollback
	rewrites           chan rewrite                // from Replay
	switches           chan switchRequest          // from these three, while the runner is stopped, pending or paused without a follower
	definitionSwitches chan switchRequest          // from Redefine, while the runner waits for tables to be loaded
	interruptions      chan switchRequest          // from Redefine, while the runner builds another definition by itself
	recheck            chan struct{}               // from Recheck
	refreshes          chan refreshRequest         // from Refresh
	continuations      chan switchRequest          // from Redefine, in place
}

// NewRunner returns a runner of a view in a sink. The mirror must have the view's indexes before Run is called, and the
// journal must be the one that the mirror follows.
func NewRunner(cfg Config, view *views.View, store Store, m *mirror.Mirror, j *journal.Journal, letters *deadletter.Store, log *slog.Logger) (*Runner, error) {
	if err := cfg.validate(); err != nil {
		return nil, fmt.Errorf("projector %q: %w", cfg.Name, err)
	}
	p := newProjector(cfg, m, j, letters, log)
	r := &Runner{
		projector: p, generations: newGenerationSet(p, Definition{View: view, Store: store}),
		handover: make(chan handover), switches: make(chan switchRequest), definitionSwitches: make(chan switchRequest),
		recheck: make(chan struct{}, 1), rewrites: make(chan rewrite), refreshes: make(chan refreshRequest),
		interruptions: make(chan switchRequest), continuations: make(chan switchRequest),
	}
	r.following.Store(&liveContext{replaced: make(chan struct{})})
	return r, nil
}

// Name returns the projector's name.
func (r *Runner) Name() string { return r.cfg.Name }

// Watermark returns the position up to which the live generation's documents show all changes, and a channel that is
// closed when it moves.
func (r *Runner) Watermark() (mirror.Progress, <-chan struct{}) { return r.watermark.Progress() }

// Wait waits until the watermark has reached lsn. See Watermark.Wait.
func (r *Runner) Wait(ctx context.Context, lsn pglogrepl.LSN) (mirror.Progress, error) {
	return r.watermark.Wait(ctx, lsn)
}

// Serve runs the runner until the context is done, and returns the context's cause. After a fatal error it waits for a
// Rebuild, Redefine or Rollback, and then runs again. With Config.RetryFatal, it also runs again after a pause. It
// does so, too, when the sink reports that the cause is corrected.
//
// If it finds that Config.Lease is lost, it returns an error that wraps journal.ErrFenced. It may be called again when
// the lease has a newer term.
func (r *Runner) Serve(ctx context.Context) error {
	var watching sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() { r.watchStalls(ctx) })
	watching.Go(func() { r.maintain(ctx) })
	var again switchRequest
	pauses := backoff.New(r.cfg.Backoff)
	for {
		began := time.Now()
		err := r.start(ctx, again)
		if r.isFenced(err) { // Status has any other error, and it was logged
			return err
		}
		if time.Since(began) > servedWell {
			pauses.Reset()
		}
		var due <-chan time.Time
		if r.cfg.RetryFatal {
			due = time.After(pauses.Next())
		}
		if again, err = r.awaitRestart(ctx, err, due); err != nil {
			return err
		}
	}
}

// servedWell is how long a runner must run for the pauses between restarts to begin at their shortest again.
const servedWell = time.Minute

// Run follows the journal until the context is done, whose cause it returns, or until a fatal error. It first builds a
// generation if none can be continued. An error stops only this projector, and Status shows it, too. Run may be called
// again after it has returned, as Serve does.
//
// While Run is running, the journal keeps everything that it needs. After Run has returned, the journal may drop that.
// A runner that stays stopped for longer than the journal's retention builds its view again.
func (r *Runner) Run(ctx context.Context) error { return r.start(ctx, switchRequest{}) }

// start is Run, but first builds a generation if the request asks for one.
func (r *Runner) start(ctx context.Context, again switchRequest) error {
	if !r.status.running.CompareAndSwap(false, true) {
		again.answer(ErrRunning)
		return fmt.Errorf("projector %s: %w", r.cfg.Name, ErrRunning)
	}
	defer r.status.running.Store(false)
	defer r.generations.surveyed.Store(false)
	r.cfg.Congestion.join(r)
	defer r.cfg.Congestion.leave(r)
	defer r.cfg.Circuit.join(r.cfg.Name)()
	err := r.run(ctx, again)
	again.answer(err)
	if ctx.Err() != nil {
		r.status.stop(nil)
		return context.Cause(ctx)
	}
	err = fmt.Errorf("projector %s: %w", r.cfg.Name, err)
	if r.isFenced(err) {
		r.status.stop(nil)
		r.log.Info("projector replaced", "reason", err)
		return err
	}
	r.status.stop(err)
	r.log.Error("projector stopped", "error", err, "hint", Hint(err))
	return err
}

// run opens or builds a generation and follows it. After an error, it does so again if that can help; otherwise it
// returns the error.
func (r *Runner) run(ctx context.Context, again switchRequest) (err error) {
	defer func() { again.answer(err) }() // the latest request; start answers the first
	waits := backoff.New(r.cfg.Backoff)
	why, request := again.why(), again
	held := false // the live generation is not followed until a Rebuild succeeds or a Redefine begins
	for {
		if (why != "" || errors.Is(err, errPaused)) && !request.asked() && len(r.Paused()) > 0 {
			if again, err = r.awaitResume(ctx); err != nil {
				return err
			}
			if again.asked() {
				why, request = again.why(), again
			}
		}
		var f *follower
		f, err = r.obtain(ctx, why, request)
		if asked, ok := errors.AsType[errAsked](err); ok {
			again.answer(err)
			again = asked.request
			why, request = again.why(), again
			continue
		}
		// After a refused request, a runner that was not held tries to follow its live generation.
		if (request.endsWith(err) || request.asked() && !held && isRefusal(err)) && ctx.Err() == nil {
			again.answer(err)
			again, request, why, held = switchRequest{}, switchRequest{}, "", false
			continue
		}
		if err == nil {
			again.answer(nil)
			why, request = "", switchRequest{}
			at := f.position
			f, err = r.follow(ctx, f)
			if f.position > at {
				waits.Reset()
			}
		}
		held = f == nil && (held && request.def == nil || errors.Is(err, errHeld) || isRefusal(err))
		if held && err != nil && ctx.Err() == nil && !r.isFenced(err) {
			again.answer(err)
			if again, err = r.awaitRebuild(ctx); err != nil {
				return err
			}
			why, request = again.why(), again
			continue
		}
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case errors.Is(err, errLeaseLost):
			return err
		case r.isFenced(err):
			r.log.Info("term refused, checking the lease", "reason", err)
		case errors.Is(err, ErrLost):
			r.log.Error("sink lost documents, opening it again", "error", err)
		case errors.Is(err, errPaused):
		case errors.Is(err, views.ErrMisfit):
			r.log.Warn("tables are of another version than the view", "error", err)
			if again = r.awaitDefinition(ctx, waits.Next()); again.asked() {
				why, request = again.why(), again
			}
			continue
		case errors.Is(err, errUnsettled), errors.Is(err, errNotLive):
			r.log.Warn("asking the sink which generation is live", "error", err)
		case errors.Is(err, errCannotFollow) && r.cfg.Repair && f != nil:
			r.generations.interrupted = err
		case errors.Is(err, errCannotFollow):
			why = err.Error()
		default:
			return err
		}
		if err := waits.Wait(ctx); err != nil {
			return err
		}
	}
}

// obtain opens the live generation. If that cannot be continued, or why gives a reason, it makes the requested
// generation and promotes it.
func (r *Runner) obtain(ctx context.Context, why string, request switchRequest) (*follower, error) {
	r.building.Lock()
	defer r.building.Unlock()
	r.status.enter(StateStarting)
	// The journal keeps everything until the position from which to continue is known.
	r.journal.Retain(r.cfg.Name, 0)
	f, err := r.generations.open(ctx)
	r.journal.Release(r.cfg.Name)
	if err == nil && why == "" {
		r.log.Info("generation opened", "generation", f.info.Number, "offset", f.position)
		return f, nil
	}
	if err == nil {
		f.stop(ctx, false)
	} else if redefined, ok := errors.AsType[errRedefined](err); ok && why == "" {
		return nil, fmt.Errorf("%w: %w", errHeld, redefined)
	} else if build, ok := errors.AsType[errBuild](err); ok {
		why = cmp.Or(why, build.reason)
	} else if why == "" || ctx.Err() != nil || r.isFenced(err) {
		return nil, err
	}
	// A repair must not use a definition that no longer fits its tables. The pause may come after their load has begun.
	paused := func() error {
		if len(r.Paused()) > 0 && !request.asked() {
			return fmt.Errorf("%w: %s", errPaused, why)
		}
		return nil
	}
	if err := paused(); err != nil {
		return nil, err
	}
	level := slog.LevelWarn
	if r.status.live.Load() == 0 {
		level = slog.LevelInfo // as at the first start: no reader loses anything
	}
	r.log.Log(ctx, level, request.doing(), "reason", why)
	r.status.enter(StateWaiting)
	making, cancel := bind(ctx, request.caller) // a promotion that has begun is finished
	defer cancel()
	if err := r.generations.waitForLoad(making, request.definition(r.generations), r.definitionSwitches); err != nil {
		return nil, err
	}
	if err := paused(); err != nil {
		return nil, err
	}
	r.status.enter(StateBuilding)
	defer r.status.change.end()
	f = nil
	err = r.interruptibly(making, request, func(making context.Context) (err error) {
		f, err = request.make(making, r.generations)
		return err
	})
	if _, asked := errors.AsType[errAsked](err); err != nil && !asked && f == nil {
		return nil, cmp.Or(paused(), err)
	}
	if err == nil {
		err = paused()
	}
	if err == nil {
		err = r.promoteOwn(ctx, making, f, request)
	}
	if err != nil {
		if f != nil {
			request.giveUp(ctx, r.generations, f)
		}
		return nil, err
	}
	r.generations.retireAfter(ctx)
	return f, nil
}

// interruptibly runs a part of a build of the runner's own. If Redefine requests another definition meanwhile, it
// cancels that part and returns an errAsked, even if the part has succeeded.
func (r *Runner) interruptibly(ctx context.Context, request switchRequest, part func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	r.setFollowing(liveContext{building: request.definition(r.generations)})
	defer r.setFollowing(liveContext{})
	var interruption error
	var watching sync.WaitGroup
	ended := make(chan struct{})
	watching.Go(func() {
		select {
		case other := <-r.interruptions:
			interruption = errAsked{other}
			cancel(interruption)
		case <-ended:
		}
	})
	err := part(ctx)
	close(ended)
	watching.Wait()
	return cmp.Or(interruption, err)
}

// promoteOwn promotes a generation that the runner has built by itself. An attempt that has begun ends only with ctx.
// The wait for a client that blocks it also ends with making.
func (r *Runner) promoteOwn(ctx, making context.Context, f *follower, request switchRequest) error {
	gs, blocked := r.generations, false
	return r.whileBlocked(making, func() error {
		if blocked {
			keepReady := func(making context.Context) error { return gs.keepReady(making, f, request) }
			if err := r.interruptibly(making, request, keepReady); err != nil {
				return err
			}
		}
		blocked = true
		r.setFollowing(liveContext{imminent: true}) // until follow replaces it
		err := gs.promote(ctx, f, request)
		if err != nil {
			r.setFollowing(liveContext{})
		}
		return err
	})
}

// follow keeps the live generation up to date until the context is done or an error ends it. It returns the follower of
// the generation that is live then, which is another one after a Rebuild.
func (r *Runner) follow(ctx context.Context, f *follower) (_ *follower, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	var retiring sync.WaitGroup
	defer retiring.Wait()
	defer cancel(errNotFollowing)
	retiring.Go(func() { r.retireLeftovers(ctx) })
	r.observers.open(f)
	r.setFollowing(liveContext{ctx: ctx})
	defer r.setFollowing(liveContext{})
	r.status.enter(StateRunning)
	f.reached()
	at := f.start(ctx)
	defer func() {
		r.observers.close(err)
		if r.cfg.Repair && (errors.Is(err, ErrLost) || errors.Is(err, errNotLive)) {
			r.watermark.reset(mirror.Progress{}) // until the sink's checkpoint is read
		}
		f.stop(ctx, ctx.Err() != nil)
	}()
	watch := time.NewTicker(watchEvery)
	defer watch.Stop()
	for {
		r.startPasses(ctx, f)
		if err := f.withdrawLive(at); err != nil {
			return f, err
		}
		progress, changed := r.mirror.Progress()
		reasons, resumed := r.pauses.get()
		if len(reasons) > 0 {
			f.pool.resetRetries() // a round that ended early is not repeated
			r.oldest.Store(0)
			r.status.enter(StatePaused)
			select {
			case h := <-r.handover:
				f, at, err = r.takeOver(ctx, f, at, h)
			case request := <-r.continuations:
				err = f.continueWith(at, request)
			case q := <-r.refreshes:
				q.done <- errPaused
			case w := <-r.rewrites:
				w.done <- rewritten{err: errPaused}
			case <-r.recheck:
				err = f.recheck(at)
			case <-r.journal.Pressed(r.generationName(f.info.Number)):
				err = f.leaveJournal(at)
			case <-at.Done():
				err = context.Cause(at)
			case <-resumed:
			}
			if err != nil {
				return f, err
			}
			r.status.enter(StateRunning)
			continue
		}
		if err := f.stillLoaded(); err != nil {
			return f, err
		}
		poll := r.resumeReady(ctx, f)
		behind := f.behind(progress)
		if !behind {
			r.oldest.Store(0)
		}
		var work func() // runs after the rest
		compared := f.stale.compared
		resting, due := nextRound(f, progress, behind, changed)
		select {
		case h := <-r.handover:
			work = func() { f, at, err = r.takeOver(ctx, f, at, h) }
		case w := <-r.rewrites:
			work = func() { err = f.rewrite(at, w) }
		case <-r.recheck:
			work = func() {
				if err = f.recheck(at); err == nil && r.cfg.Repair {
					err = f.stillLive(at) // the sink may have lost only the promotion
				}
			}
		case request := <-r.continuations:
			work = func() { err = f.continueWith(at, request) }
		case result := <-compared:
			work = func() { err = f.finishComparing(result) }
		case <-poll:
		case <-resumed:
		case <-watch.C:
			work = func() { err = f.stillLive(at) }
		case q := <-r.refreshes:
			work = func() { err = f.refresh(at, q) }
		case <-at.Done():
			err = context.Cause(at)
		case <-due:
			if behind {
				work = func() { err = f.step(at) }
			}
		}
		if resting.end(); work != nil {
			work()
		}
		if errors.Is(err, errPaused) {
			continue
		}
		if err != nil {
			return f, err
		}
	}
}

// nextRound returns a channel that is closed when there may be a round to run. It also returns a rest, if the follower
// has begun one. changed belongs to progress.
func nextRound(f *follower, progress mirror.Progress, behind bool, changed <-chan struct{}) (*rest, <-chan struct{}) {
	if behind {
		return nil, closed
	}
	if resting := f.set.cfg.Dispatcher.admit(f, progress); resting != nil {
		return resting, resting.over
	}
	return nil, changed
}

var closed = func() chan struct{} {
	c := make(chan struct{})
	close(c)
	return c
}()
