package projectors

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/mirror"
)

// errBuild is the reason why no generation can be continued, so that one must be built.
type errBuild struct{ reason string }

func (e errBuild) Error() string { return e.reason }

var errStale = errBuild{"has documents that were not compared with their changed tables"}

// errRedefined means that the view has another definition, and that the live generation cannot be followed by its own.
type errRedefined struct{ errBuild }

func (e errRedefined) Unwrap() error { return e.errBuild }

// open continues the live generation from its checkpoint. It returns an errBuild if a generation must be built instead.
// Readers then still see the old one, if there is one, with the watermark that it had.
func (gs *generationSet) open(ctx context.Context) (*updater, error) {
	gs.fenced.Store(false)
	infos, err := gs.fencedInfos(ctx)
	if err != nil {
		return nil, err
	}
	live := liveOf(infos)
	if live.Number == 0 && len(infos) > 0 {
		if live, err = gs.reinstate(ctx, infos); err != nil {
			return nil, err
		}
		if live.Number != 0 {
			if infos, err = gs.infos(ctx); err != nil {
				return nil, err
			}
		}
	}
	gs.shown.Store(nil)
	if err := gs.owned(live); err != nil {
		gs.status.live.Store(int64(live.Number))
		return nil, err
	}
	if err := gs.survey(ctx, infos, live.Number); err != nil {
		return nil, err
	}
	gs.status.live.Store(int64(live.Number))
	if live.Number == 0 {
		gs.shownStanding.Store(int32(Current))
		gs.reachable.Store(&[]Reachable{})
		gs.watermark.reset(mirror.Progress{})
		return nil, errBuild{"there is no live generation"}
	}
	return gs.openLive(ctx, live)
}

// openLive is the part of open that follows once the live generation is known.
func (gs *generationSet) openLive(ctx context.Context, live sink.Info) (*updater, error) {
	def, changed := gs.unsettled.def, error(nil)
	if def == nil || !def.built(live) {
		def, changed = gs.definitionOf(ctx, live)
	}
	var standing Standing
	err := gs.ask(ctx, fmt.Sprintf("examine generation %d", live.Number), func() (err error) {
		standing, err = gs.examine(ctx, live, def)
		return err
	})
	if err != nil {
		return nil, err
	}
	gs.shownStanding.Store(int32(standing))
	if changed != nil {
		def = gs.wanted.Load() // the wanted definition's store can open any generation
	}
	generation, cp, err := gs.resume(ctx, def, live)
	if err == nil && gs.rebinds(live, cp) {
		def, changed = gs.wanted.Load(), nil
	}
	if err == nil {
		gs.stale.Store(cp.Stale)
	}
	gs.setReachable(live, def, changed == nil)
	if err == nil && gs.lost != nil && !gs.lost.built(live) && !gs.wanted.Load().built(live) {
		cp, err = sink.Checkpoint{}, errBuild{"the sink has gone back to an earlier definition"} // which no token may read
	}
	if err == nil {
		err = gs.awaitMirror(ctx, cp)
	}
	if err == nil {
		err = gs.beforeRestore(ctx, cp)
	}
	gs.shown.Store(&generation)
	gs.inventory.saved(live.Number, cp)
	if err != nil {
		promise := gs.inherited(live, cp)
		gs.watermark.reset(mirror.Progress{LSN: promise.LSN}) // a restored journal gives the same offsets to other events
		return nil, err
	}
	if standing == Unreadable {
		gs.firstHead.CompareAndSwap(nil, new(gs.journal.Head().Offset)) // for Compose
		return nil, errEarlierVersion
	}
	broken, r := gs.discontinuity(ctx, live, cp), repair{gs, def, generation, live, cp}
	repairs := changed == nil && r.resolves(broken)
	if repairs {
		gs.stale.Store(r.stale())
	}
	gs.watermark.reset(gs.inherited(live, cp))
	switch {
	case repairs:
		gs.log.Warn("repairing the live generation", "generation", live.Number, "reason", broken)
		if err := r.begin(ctx); err != nil {
			return nil, err
		}
		live, cp = r.info, r.cp
	case broken != nil:
		return nil, broken
	}
	if reasons := gs.paused(); changed != nil && len(reasons) > 0 {
		return nil, fmt.Errorf("%w: %w", errPaused, changed)
	}
	if changed != nil {
		return nil, errRedefined{errBuild{fmt.Sprintf("the view's definition has changed, and the live generation cannot be followed: %v", changed)}}
	}
	if err := gs.letterbox(live.Number, true).adopt(ctx); err != nil {
		return nil, err
	}
	if live, err = gs.confirmCurrent(ctx, def, live); err != nil {
		return nil, err
	}
	gs.settle(def)
	if err := gs.retireOthers(ctx); err != nil && !gs.postponeIfBlocked(err) { // a crash may have left them
		gs.log.Warn("other generations not retired", "generation", live.Number, "error", err)
	}
	return gs.newUpdater(def, generation, live, cp).unlessTrimmed(ctx, cp)
}

// unlessTrimmed stops a new updater if its checkpoint is at the journal's beginning, and that was trimmed while the
// claims were suspended. The updater would silently begin at a later batch. With any other checkpoint, the first round
// detects the loss.
func (u *updater) unlessTrimmed(ctx context.Context, cp sink.Checkpoint) (*updater, error) {
	if cp.Offset != 0 {
		return u, nil
	}
	if err := u.set.follows(ctx, cp); err != nil {
		u.stop(ctx, false)
		return nil, err
	}
	return u, nil
}

// inherited returns the watermark of a checkpoint, or zero if the checkpoint belongs to another journal or history.
func (p *projector) inherited(live sink.Info, cp sink.Checkpoint) mirror.Progress {
	if cp.JournalID != p.journalID || !p.sameHistory(live.Epoch) {
		return mirror.Progress{}
	}
	return p.promised(live, cp)
}

func (gs *generationSet) infos(ctx context.Context) (infos []sink.Info, err error) {
	err = gs.ask(ctx, "list generations", func() (err error) {
		infos, err = gs.wanted.Load().Store.Generations(ctx)
		return err
	})
	return infos, err
}

// liveOf returns the generation that readers see. Its number is 0 if no generation is live.
func liveOf(infos []sink.Info) sink.Info {
	for _, info := range infos {
		if info.Live {
			return info
		}
	}
	return sink.Info{}
}

// survey records which generations the sink has besides the live one. It removes those that a crash left half built:
// they are newer than the live one, and readers have never seen them. It also removes the dead letters of missing
// generations.
func (gs *generationSet) survey(ctx context.Context, infos []sink.Info, live int) error {
	gs.inventory.reset(infos)
	for _, info := range infos {
		if info.Live {
			continue
		}
		_, cp, found, err := gs.look(ctx, gs.wanted.Load(), info.Number)
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		switch {
		case gs.isFenced(err):
			return err
		case err != nil && !isMissing(err):
			// An error of another generation does not delay the live one.
			gs.log.Warn("generation cannot be looked at", "generation", info.Number, "error", err)
		case info.Number < live, found && cp.Served && live != 0:
			gs.inventory.saved(info.Number, cp)
			gs.examineKept(ctx, info)
		default:
			gs.log.Info("half-built generation found", "generation", info.Number, "created", info.Created)
			if err := gs.retire(ctx, info.Number); gs.postponeIfBlocked(err) {
				gs.inventory.saved(info.Number, sink.Checkpoint{})
			} else if err != nil {
				return err
			}
		}
	}
	return gs.discardStrayLetters(ctx, infos)
}

// isMissing reports whether an error means that a generation, or a part of it, is missing.
func isMissing(err error) bool {
	return errors.Is(err, sink.ErrNoGeneration) || errors.Is(err, sink.ErrLost)
}

// discardStrayLetters removes the dead letters of generations that no longer exist.
func (gs *generationSet) discardStrayLetters(ctx context.Context, infos []sink.Info) error {
	if len(infos) == 0 {
		return nil
	}
	for number := 1; number <= infos[len(infos)-1].Number; number++ {
		if _, held := gs.inventory.get(number); held {
			continue
		}
		if err := gs.letterbox(number, true).discard(ctx); err != nil {
			return fmt.Errorf("discard letters of generation %d: %w", number, err)
		}
	}
	return nil
}

// retire removes a generation, and only then its dead letters, because they record which documents it lacks. If another
// client blocks the removal, it returns ErrBlocked without waiting.
func (gs *generationSet) retire(ctx context.Context, number int) error {
	err := gs.askUnlessBlocked(ctx, fmt.Sprintf("retire generation %d", number), func() error {
		if err := gs.confirm(ctx); err != nil { // a successor process may be building it
			return err
		}
		return gs.wanted.Load().Store.Retire(ctx, number)
	})
	if err != nil {
		return err
	}
	gs.status.change.partDone()
	gs.inventory.remove(number)
	gs.log.Info("generation retired", "generation", number)
	if err := gs.letterbox(number, true).discard(ctx); err != nil {
		return fmt.Errorf("discard letters of generation %d: %w", number, err)
	}
	return nil
}

// look opens a generation and reads its checkpoint, without retries.
func (gs *generationSet) look(ctx context.Context, def *definition, number int) (generation sink.Generation, cp sink.Checkpoint, found bool, err error) {
	if generation, err = def.Store.Open(ctx, number); err != nil {
		return nil, cp, false, err
	}
	cp, found, err = generation.Checkpoint(ctx)
	return generation, cp, found, err
}

// resume opens a generation and reads its checkpoint.
func (gs *generationSet) resume(ctx context.Context, def *definition, info sink.Info) (generation sink.Generation, cp sink.Checkpoint, err error) {
	found := false
	err = gs.ask(ctx, fmt.Sprintf("open generation %d", info.Number), func() (err error) {
		generation, cp, found, err = gs.look(ctx, def, info.Number)
		return err
	})
	switch {
	case err != nil && isMissing(err):
		return nil, cp, errBuild{err.Error()}
	case err != nil:
		return nil, cp, err
	case !found:
		return nil, cp, errBuild{"has no checkpoint"}
	}
	return generation, cp, nil
}

// follows returns nil if the journal has everything after a checkpoint. Otherwise it returns the reason why a
// generation must be built.
func (p *projector) follows(ctx context.Context, cp sink.Checkpoint) error {
	if err := p.holds(cp); err != nil || cp.Offset != 0 {
		return err
	}
	if first := p.journal.First(); first > 0 {
		return p.followsFromBeginning(ctx, first)
	}
	return nil
}

// holds does the checks of follows that need no I/O. It cannot check whether the journal still has its beginning.
func (p *projector) holds(cp sink.Checkpoint) error {
	if cp.JournalID != p.journalID {
		return errBuild{fmt.Sprintf("has a checkpoint of journal %s, this is journal %s", cp.JournalID, p.journalID)}
	}
	if err := p.beyondEnd(cp); err != nil || cp.Offset == 0 {
		return err
	}
	// While the archive does not answer, nothing is reported as missing; reading waits for it.
	if gone, ok := errors.AsType[*journal.TrimmedError](p.journal.Retains(cp.Offset)); ok {
		return errBuild{fmt.Sprintf("has its checkpoint at %s, the journal begins at batch %d: what came between is gone, so it can only be built anew", cp.Offset, gone.First)}
	}
	return nil
}

// beyondEnd returns an errBuild if the journal ends before a checkpoint.
func (p *projector) beyondEnd(cp sink.Checkpoint) error {
	if at, head := max(cp.Offset, cp.Round), p.journal.Head().Offset; at > head {
		return errBuild{fmt.Sprintf("has its checkpoint %s beyond the journal's end %s: the journal is an older copy", at, head)}
	}
	return nil
}

// followsFromBeginning checks that the journal still has its first batch, which is the one without parts.
func (p *projector) followsFromBeginning(ctx context.Context, first uint64) error {
	batch, err := p.journal.Read(ctx, first)
	if err != nil {
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
		return errBuild{fmt.Sprintf("the journal's first batch cannot be read: %v", err)}
	}
	if len(batch.Parts) > 0 {
		return errBuild{fmt.Sprintf("has its checkpoint at the journal's beginning, the journal begins at batch %d", first)}
	}
	return nil
}
