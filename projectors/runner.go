package projectors

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// ErrRunning is returned by Run when the runner is running already.
var ErrRunning = errors.New("projector is running already")

// Runner keeps one view's documents in one sink. Run does the work. The other methods may be called at any time, from
// any goroutine.
type Runner struct {
	projector   *projector
	generations *generationSet

	changing  atomic.Bool // a Rebuild, Redefine, Rollback or Retire is running
	replaying atomic.Bool // a Replay is running

	preparing atomic.Pointer[preparation] // the present attempt of Prepare; may be nil
}

// NewRunner returns a runner of a view in a sink. The mirror must have the view's indexes before Run is called, and the
// journal must be the one that the mirror follows.
func NewRunner(cfg Config, view *views.View, store sink.Store, m *mirror.Mirror, j *journal.Journal, letters *deadletter.Store, log *slog.Logger) *Runner {
	p := newProjector(cfg, m, j, letters, log)
	return &Runner{projector: p, generations: newGenerationSet(p, Definition{View: view, Store: store})}
}

// Name returns the projector's name.
func (r *Runner) Name() string { return r.projector.cfg.Name }

// Watermark returns the position up to which the live generation's documents show all changes, and a channel that is
// closed when it moves.
func (r *Runner) Watermark() (mirror.Progress, <-chan struct{}) {
	return r.projector.watermark.Progress()
}

// Wait waits until the watermark has reached lsn. See Watermark.Wait.
func (r *Runner) Wait(ctx context.Context, lsn pglogrepl.LSN) (mirror.Progress, error) {
	return r.projector.watermark.Wait(ctx, lsn)
}

// Serve runs the runner until the context is done, and returns the context's cause. After a fatal error it runs again
// at a Rebuild, Redefine or Rollback, or when the sink reports that the cause is corrected. With Config.RetryFatal, it
// also runs again after a pause. While the sink fails, the runner does not keep a full journal from being trimmed.
//
// If it finds that Config.Lease is lost, it returns an error that wraps journal.ErrFenced. It may be called again when
// the lease has a newer term.
func (r *Runner) Serve(ctx context.Context) error {
	p := r.projector
	var watching sync.WaitGroup
	defer watching.Wait()
	defer r.generations.leave()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	watching.Go(func() { p.watchStalls(ctx) })
	watching.Go(func() { r.generations.maintain(ctx) })
	served := r.generations.serving.Next()
	watching.Go(func() { r.generations.keepIndexes(ctx, served) })
	var again switchRequest
	pauses := backoff.New(p.cfg.Backoff)
	for {
		began := time.Now()
		err := r.start(ctx, again)
		if p.isFenced(err) { // any other error was logged, and Status shows it
			return err
		}
		if time.Since(began) > servedWell {
			pauses.Reset()
		}
		var due <-chan time.Time
		if p.cfg.RetryFatal {
			due = time.After(pauses.Next())
		}
		if again, err = p.mailbox.awaitRestart(ctx, err, due); err != nil {
			return err
		}
	}
}

// servedWell is how long a runner must run before the pause between restarts is reset to its minimum.
const servedWell = time.Minute

// Run follows the journal until the context is done, whose cause it returns, or until a fatal error. It first builds a
// generation if none can be continued. An error stops only this projector, and Status shows it, too. Run may be called
// again after it has returned, as Serve does.
//
// While Run is running, the journal keeps every event that the runner needs. After Run has returned, it may trim them.
// A runner that stays stopped for longer than the journal's retention builds its view again.
func (r *Runner) Run(ctx context.Context) error { return r.start(ctx, switchRequest{}) }

// start is Run, but first builds a generation if the request asks for one.
func (r *Runner) start(ctx context.Context, again switchRequest) error {
	p := r.projector
	if !p.status.running.CompareAndSwap(false, true) {
		again.answer(ErrRunning)
		return fmt.Errorf("projector %s: %w", p.cfg.Name, ErrRunning)
	}
	defer p.status.running.Store(false)
	defer r.generations.reachableIsCurrent.Store(false)
	p.cfg.Congestion.join(r)
	defer p.cfg.Congestion.leave(r)
	defer p.cfg.Circuit.Join(p.cfg.Name)()
	if again.asked() {
		r.generations.term.Store(0) // a person has decided that this process writes the view
	}
	err := supervise(ctx, r.generations, again)
	if ctx.Err() != nil {
		p.status.stop(nil)
		return context.Cause(ctx)
	}
	err = fmt.Errorf("projector %s: %w", p.cfg.Name, err)
	if p.isFenced(err) {
		p.watermark.reset(mirror.Progress{}) // the sink may go back, and only the successor would notice
		p.status.stop(nil)
		p.log.Info("projector replaced", "reason", err)
		return err
	}
	p.status.stop(err)
	p.log.Error("projector stopped", "error", err, "hint", sink.Hint(err))
	return err
}
