package projectors

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/views"
)

// errCannotFollow means that the journal no longer has what follows the follower's position. The generation must be
// built again.
var errCannotFollow = errors.New("generation cannot follow the journal")

// follower keeps one generation up to date with the journal, in rounds. Its methods are called by one goroutine.
type follower struct {
	set        *generationSet // that has the generation
	def        *definition    // the generation's own
	view       *views.View    // that of def, which ignores the suspended tenants
	stale      staleTenants
	generation Generation
	info       Info
	letters    letterbox
	live       bool             // readers see the generation
	served     bool             // readers have seen it
	vectors    *followerVectors // nil if the generation has none
	pool       *pool
	saver      *saver
	stopSaver  func() // nil while the follower rests
	// withdrawn is set while the generation is known to have no older state of a parked document.
	withdrawn atomic.Bool
	// uncertain is set if a write to the live generation has failed as a whole since the watermark last moved.
	uncertain atomic.Bool

	position event.Offset    // every event up to it is applied or parked; documents may already show events up to round
	round    event.Offset    // the watermark stays until position reaches it; above position only if a round is unfinished
	repaired event.Offset    // see Checkpoint.Repaired
	next     uint64          // sequence of the batch to read next
	mark     mirror.Progress // where the last whole round ended
	events   uint64          // read by this follower
	busy     bool            // the last round had documents, so the next one probably has some, too

	requested writeRequest // documents that the round writes even if no event affects them
	report    func()       // called for each batch that was read; may be nil
	reading   uint64       // sequence of the batch to read next, also within a round; for report
}

// newFollower continues from a checkpoint. The journal keeps everything from there.
func (gs *generationSet) newFollower(def *definition, g Generation, info Info, cp Checkpoint) *follower {
	f := &follower{
		set: gs, def: def, view: def.View, generation: g, info: info, live: info.Live, served: info.Live || cp.Served, letters: gs.letterbox(info.Number, !info.Live),
		position: cp.Offset, round: cp.Round, mark: cp.promise(), next: cp.Offset.Sequence(), vectors: gs.vectorsOf(def.View, g),
		repaired: cp.Repaired,
	}
	if f.next == 0 { // at the journal's beginning
		f.next = gs.journal.First()
	}
	f.claim(cp.Offset)
	f.saver = newSaver(gs.projector, g, cp, func(cp Checkpoint) {
		f.claim(cp.Offset)
		gs.inventory.saved(info.Number, cp)
	})
	gs.inventory.saved(info.Number, cp)
	if f.stale.restore(cp); cp.Stale != nil {
		f.publishStale()
	}
	if f.served && !cp.Served { // as when the process died between the promotion and the next checkpoint
		f.saver.offer(f.checkpoint(cp.LSN), 0, true)
	}
	workers := make([]*worker, gs.cfg.Workers)
	for i := range workers {
		workers[i] = f.newWorker()
	}
	f.pool = newPool(workers)
	return f
}

// promise returns the watermark of a checkpoint. In the middle of a round its offset is unknown.
func (cp Checkpoint) promise() mirror.Progress {
	if cp.Round > cp.Offset || cp.Stale.has("") {
		return mirror.Progress{LSN: cp.LSN}
	}
	return mirror.Progress{Offset: cp.Offset, LSN: cp.LSN}
}

// claim makes the journal keep what this follower would need after a restart.
func (f *follower) claim(from event.Offset) {
	f.set.journal.Retain(f.set.generationName(f.info.Number), from)
}

// start begins to save checkpoints. Work with the follower uses the returned context. It ends with an error as its
// cause if a checkpoint can never be saved.
func (f *follower) start(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := f.saver.run(ctx, f.set.generationName(f.info.Number)); err != nil {
			cancel(err)
		}
	})
	f.stopSaver = func() {
		cancel(context.Canceled)
		running.Wait()
	}
	return ctx
}

// stopSaving stops saving checkpoints until start is called again.
func (f *follower) stopSaving() {
	if f.stopSaver != nil {
		f.stopSaver()
		f.stopSaver = nil
	}
}

// stop ends the follower, and the journal no longer keeps anything for it. With save it first saves the last
// checkpoint, which takes at most Config.StopTimeout, even if the context has ended.
func (f *follower) stop(ctx context.Context, save bool) {
	f.stale.stopComparing()
	f.stopPasses()
	f.stopSaving()
	f.pool.resetRetries()
	if save && !f.set.cfg.Circuit.works(f.set.cfg.Name) {
		f.set.log.Warn("last checkpoint not saved, for the sink does not take it; what came after it will be applied again", "generation", f.info.Number)
	} else if save {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), f.set.cfg.StopTimeout)
		defer cancel()
		if err := f.saver.last(ctx); err != nil && !f.set.isFenced(err) {
			f.set.log.Warn("last checkpoint not saved; what came after it will be applied again", "generation", f.info.Number, "error", err)
		}
	}
	f.set.journal.Release(f.set.generationName(f.info.Number))
}

// behind reports whether the mirror has events that the follower has not applied. If only the mirror's position has
// changed, it follows that.
func (f *follower) behind(progress mirror.Progress) bool {
	if progress.Offset > f.position {
		return true
	}
	if progress.Offset == f.position && f.round <= f.position {
		f.advanceWatermark(progress)
		f.saver.follow(f.checkpoint(f.mark.LSN))
	}
	return false
}

// advanceWatermark records the end of a round and, if readers see this generation, moves the watermark there. The LSN never
// decreases: after a start, the mirror does not know the idle positions of the source that it had passed. It stays
// while documents may lack changes that had no events.
func (f *follower) advanceWatermark(progress mirror.Progress) {
	if f.moveWatermark(progress) {
		f.set.observers.reached(&f.set.watermark)
	}
}

// moveWatermark is advanceWatermark without the observers. It reports whether they must be told.
func (f *follower) moveWatermark(progress mirror.Progress) bool {
	f.reached()
	if f.stale.saved.has("") || f.set.holdsWatermark(f.def.View, progress.Offset) {
		return false
	}
	progress.LSN = max(progress.LSN, f.mark.LSN)
	f.mark, f.stale.covered = progress, time.Now()
	if f.live {
		f.set.watermark.advance(progress)
		f.uncertain.Store(false)
	}
	return f.live
}

// reached updates the status with the position of the live follower.
func (f *follower) reached() {
	if f.live {
		f.set.status.position.Store(uint64(f.position))
	}
}

// checkpoint returns a checkpoint at the follower's position. lsn is its watermark.
func (f *follower) checkpoint(lsn pglogrepl.LSN) Checkpoint {
	return Checkpoint{
		Offset: f.position, Round: max(f.round, f.position), LSN: lsn, JournalID: f.set.journalID, Served: f.served,
		Stale: f.stale.saved, Repaired: f.repaired,
	}
}

// catchUp runs rounds until the follower has reached the progress that the mirror had at the call.
func (f *follower) catchUp(ctx context.Context) error {
	if err := f.withdrawParked(ctx); err != nil {
		return err
	}
	target, _ := f.set.mirror.Progress()
	for f.mark.Offset < target.Offset || f.mark.LSN < target.LSN {
		progress, changed := f.set.mirror.Progress()
		if err := f.stillLoaded(); err != nil {
			return err
		}
		if f.behind(progress) {
			if err := f.step(ctx); err != nil {
				return err
			}
			continue
		}
		if f.mark.Offset >= target.Offset && f.mark.LSN >= target.LSN {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// step runs one round. A stalled round is no error, and the next one uses a newer snapshot.
func (f *follower) step(ctx context.Context) error { return f.handleRoundError(ctx, f.runRound(ctx)) }

// handleRoundError updates the follower after a round.
func (f *follower) handleRoundError(ctx context.Context, err error) error {
	if errors.Is(err, errStalled) {
		f.set.log.Info("round begun again from a newer snapshot", "generation", f.info.Number, "position", f.position)
		return nil
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("round after %s: %w", f.position, err)
	}
	return err
}
