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
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// errCannotFollow means that the journal no longer has what follows the updater's position. The generation must be
// built again.
var errCannotFollow = errors.New("generation cannot follow the journal")

// updater keeps one generation up to date with the journal, in rounds. Its methods are called by one goroutine.
type updater struct {
	set        *generationSet // that has the generation
	def        *definition    // the generation's own
	view       *views.View    // def's view, ignoring the suspended tenants
	stale      staleTenants
	generation sink.Generation
	info       sink.Info
	name       string // of the generation in the journal; the saver reads it, while continueWith may replace info
	letters    letterbox
	live       bool            // readers see the generation
	served     bool            // readers have seen it
	vectors    *updaterVectors // nil if the generation has none
	pool       *pool
	saver      *saver
	stopSaver  func() // nil while the updater rests
	// withdrawn is set while the generation is known to have no older state of a parked document.
	withdrawn atomic.Bool
	// uncertain is set if a write to the live generation has failed as a whole since the watermark last moved.
	uncertain atomic.Bool

	position event.Offset    // every event up to it is applied or parked; documents may already show events up to round
	round    event.Offset    // the watermark stays until position reaches it; above position only if a round is unfinished
	repaired event.Offset    // see Checkpoint.Repaired
	next     uint64          // sequence of the batch to read next
	mark     mirror.Progress // where the last whole round ended
	events   uint64          // read by this updater
	busy     bool            // the last round had documents, so the next one probably has some, too

	requested writeRequest // documents that the round writes even if no event affects them
	report    func()       // called for each batch that was read; may be nil
	reading   uint64       // sequence of the batch to read next, also within a round; for report
}

// newUpdater continues from a checkpoint. The journal keeps everything from there.
func (gs *generationSet) newUpdater(def *definition, g sink.Generation, info sink.Info, cp sink.Checkpoint) *updater {
	u := &updater{
		set: gs, def: def, view: def.View, generation: g, info: info, live: info.Live, served: info.Live || cp.Served, letters: gs.letterbox(info.Number, !info.Live),
		position: cp.Offset, round: cp.Round, mark: watermarkOf(cp), next: cp.Offset.Sequence(), vectors: gs.vectorsOf(def.View, g),
		repaired: cp.Repaired, name: gs.generationName(info.Number),
	}
	if u.next == 0 { // at the journal's beginning
		u.next = gs.journal.First()
	}
	u.claim(cp.Offset)
	u.saver = newSaver(gs.projector, g, cp, func(cp sink.Checkpoint) {
		u.claim(cp.Offset)
		gs.inventory.saved(info.Number, cp)
	})
	gs.inventory.saved(info.Number, cp)
	if u.stale.restore(cp); cp.Stale != nil {
		u.publishStale()
	}
	if u.served && !cp.Served { // as when the process died between the promotion and the next checkpoint
		u.saver.offer(u.checkpoint(cp.LSN), 0, true)
	}
	u.pool = newPool(u)
	return u
}

// watermarkOf returns the watermark of a checkpoint. Its offset is unknown, and 0, in the middle of a round.
func watermarkOf(cp sink.Checkpoint) mirror.Progress {
	if cp.Round > cp.Offset || cp.Stale.Has("") {
		return mirror.Progress{LSN: cp.LSN}
	}
	return mirror.Progress{Offset: cp.Offset, LSN: cp.LSN}
}

// claim makes the journal keep what this updater would need after a restart.
func (u *updater) claim(from event.Offset) {
	u.set.claims.retain(u.name, from)
}

// start begins to save checkpoints. Work with the updater uses the returned context. It ends with an error as its
// cause if a checkpoint can never be saved.
func (u *updater) start(ctx context.Context) context.Context {
	ctx, cancel := context.WithCancelCause(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		if err := u.saver.run(ctx, u.name); err != nil {
			cancel(err)
		}
	})
	u.stopSaver = func() {
		cancel(context.Canceled)
		running.Wait()
	}
	return ctx
}

// stopSaving stops saving checkpoints until start is called again.
func (u *updater) stopSaving() {
	if u.stopSaver != nil {
		u.stopSaver()
		u.stopSaver = nil
	}
}

// stop ends the updater, and the journal no longer keeps anything for it. With save it first saves the last
// checkpoint, which takes at most Config.StopTimeout, even if the context has ended.
func (u *updater) stop(ctx context.Context, save bool) {
	u.stale.stopComparing()
	u.stopPasses()
	u.stopSaving()
	u.pool.resetRetries()
	if save && !u.set.cfg.Circuit.Works(u.set.cfg.Name) {
		u.set.log.Warn("last checkpoint not saved, for the sink does not take it; what came after it will be applied again", "generation", u.info.Number)
	} else if save {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), u.set.cfg.StopTimeout)
		defer cancel()
		if err := u.saver.last(ctx); err != nil && !u.set.isFenced(err) {
			u.set.log.Warn("last checkpoint not saved; what came after it will be applied again", "generation", u.info.Number, "error", err)
		}
	}
	u.set.claims.release(u.name)
}

// behind reports whether the mirror has events that the updater has not applied. If only the mirror's LSN has changed,
// it advances the watermark to that LSN.
func (u *updater) behind(progress mirror.Progress) bool {
	if progress.Offset > u.position {
		return true
	}
	if progress.Offset == u.position && u.round <= u.position {
		u.advanceWatermark(progress)
		u.saver.follow(u.checkpoint(u.mark.LSN))
	}
	return false
}

// advanceWatermark records the end of a round and, if readers see this generation, moves the watermark there. It never
// lowers the LSN, although after a start the mirror has forgotten the idle positions that it had passed. The watermark
// does not move while documents may lack changes that had no events.
func (u *updater) advanceWatermark(progress mirror.Progress) {
	if u.moveWatermark(progress) {
		u.set.observers.reached(&u.set.watermark)
	}
}

// moveWatermark is advanceWatermark without the observers. It reports whether they must be notified.
func (u *updater) moveWatermark(progress mirror.Progress) bool {
	u.reached()
	if u.stale.saved.Has("") || u.set.holdsWatermark(u.def.View, progress.Offset) {
		return false
	}
	progress.LSN = max(progress.LSN, u.mark.LSN)
	u.mark, u.stale.covered = progress, time.Now()
	if u.live {
		u.set.watermark.advance(progress)
		u.uncertain.Store(false)
	}
	return u.live
}

// reached updates the status with the position of the live updater.
func (u *updater) reached() {
	if u.live {
		u.set.status.position.Store(uint64(u.position))
	}
}

// checkpoint returns a checkpoint at the updater's position. lsn is its watermark.
func (u *updater) checkpoint(lsn pglogrepl.LSN) sink.Checkpoint {
	return sink.Checkpoint{
		Offset: u.position, Round: max(u.round, u.position), LSN: lsn, JournalID: u.set.journalID, Served: u.served,
		Stale: u.stale.saved, Repaired: u.repaired,
	}
}

// catchUp runs rounds until the updater has reached the progress that the mirror had at the call.
func (u *updater) catchUp(ctx context.Context) error {
	if err := u.withdrawParked(ctx); err != nil {
		return err
	}
	target, _ := u.set.mirror.Progress()
	for u.mark.Offset < target.Offset || u.mark.LSN < target.LSN {
		progress, changed := u.set.mirror.Progress()
		if err := u.stillLoaded(); err != nil {
			return err
		}
		if u.behind(progress) {
			if err := u.step(ctx); err != nil {
				return err
			}
			continue
		}
		if u.mark.Offset >= target.Offset && u.mark.LSN >= target.LSN {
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
func (u *updater) step(ctx context.Context) error { return u.handleRoundError(ctx, u.runRound(ctx)) }

// handleRoundError returns nil for a stalled round, which is begun again, and adds the position to other errors.
func (u *updater) handleRoundError(ctx context.Context, err error) error {
	if errors.Is(err, errStalled) {
		u.set.log.Info("round begun again from a newer snapshot", "generation", u.info.Number, "position", u.position)
		return nil
	}
	if err != nil && ctx.Err() == nil {
		return fmt.Errorf("round after %s: %w", u.position, err)
	}
	return err
}
