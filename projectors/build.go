package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
)

// Progress receives the progress of a build: the number of root rows that were composed, and their estimated total. The
// last call of a rebuild passes the number of documents as both values; it is lower if the view leaves rows out. While
// an older generation catches up, the values count batches of the journal. One goroutine calls it.
type Progress func(done, total int64)

// errAsked ends a phase because a caller has requested another generation.
type errAsked struct{ request switchRequest }

func (errAsked) Error() string { return "another definition was asked for" }

// waitForLoad waits until the mirror has all rows of every table that a build needs, and none is in doubt. A
// request that arrives on asked ends it with an errAsked; asked may be nil.
func (gs *generationSet) waitForLoad(ctx context.Context, def *definition, asked <-chan switchRequest) error {
	if !gs.hasRows(def.View) {
		gs.log.Info("waiting for the initial load")
	}
	unready := func(v *views.View) bool { return !gs.hasRows(v) || gs.doubted(v, gs.mirror.Position()) != nil }
	for slices.ContainsFunc(branchesWithout(def.View, gs.omittable(def.View)), unready) {
		// A table can become complete without a change of the mirror's progress, so this also polls.
		_, changed := gs.mirror.Progress()
		select {
		case <-time.After(50 * time.Millisecond):
		case <-changed:
		case request := <-asked:
			return errAsked{request}
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}

// hasRows reports whether all tables of a view are loaded.
func (p *projector) hasRows(v *views.View) bool {
	for _, oid := range v.Tables() {
		if !p.mirror.Loaded(oid) {
			return false
		}
	}
	return true
}

// stillLoaded returns an error if a table of the view is being loaded again. A load sends no events for what it
// changes, and a document must not be composed from a partly loaded table.
func (p *projector) stillLoaded(def *definition) error {
	if p.hasRows(def.View) {
		return nil
	}
	return errLoading
}

// checkRows is projector.stillLoaded without the tenants that the build leaves out.
func (u *updater) checkRows() error {
	for _, oid := range u.neededTables() {
		if !u.set.mirror.Loaded(oid) {
			return errLoading
		}
	}
	return nil
}

// build fills a new generation and lets it catch up with the mirror. Readers do not see it. After a failure, build
// removes the generation if the sink allows; the next start removes anything left. The caller holds gs.building.
func (gs *generationSet) build(ctx context.Context, def *definition, progress Progress) (*updater, error) {
	if err := gs.confirm(ctx); err != nil {
		return nil, err
	}
	u, err := gs.create(ctx, def)
	if err != nil {
		return nil, err
	}
	u.omit(gs.omittable(def.View))
	if err := u.fill(ctx, progress); err != nil {
		gs.abandon(ctx, u)
		return nil, fmt.Errorf("build generation %d: %w", u.info.Number, err)
	}
	gs.status.change.enter(StepCatchingUp)
	at := u.start(ctx)
	if err := u.catchUp(at); err != nil {
		gs.abandon(ctx, u)
		return nil, fmt.Errorf("build generation %d: catch up: %w", u.info.Number, err)
	}
	gs.status.change.stepDone()
	gs.status.change.enter(StepVerifying)
	if err := u.verify(at); err != nil {
		gs.abandon(ctx, u)
		return nil, fmt.Errorf("verify generation %d: %w", u.info.Number, err)
	}
	gs.status.change.stepDone()
	u.stopSaving()
	return u, nil
}

// newInfo describes the first generation of a view.
func (c *Config) newInfo(v *views.View) sink.Info {
	info := sink.Info{Number: 1, Hash: v.Hash(), Definition: v.Stored(), Binding: v.Binding(), Epoch: c.Epoch, Behavior: sink.Behavior, Created: time.Now().UTC()}
	if len(c.Deployments) > 0 {
		info.Deployment = c.Deployments[0]
	}
	return info
}

// create creates the generation with the next number.
func (gs *generationSet) create(ctx context.Context, def *definition) (*updater, error) {
	infos, err := gs.infos(ctx)
	if err != nil {
		return nil, err
	}
	info := gs.cfg.newInfo(def.View)
	for _, other := range infos {
		info.Number = max(info.Number, other.Number+1)
		if !other.Live && gs.owned(other) == nil {
			gs.inventory.addUnknown(other)
		}
	}
	gs.status.change.enter(StepCreating)
	var generation sink.Generation
	err = gs.ask(ctx, fmt.Sprintf("create generation %d", info.Number), func() (err error) {
		generation, err = def.Store.Create(ctx, info)
		return err
	})
	if err != nil {
		return nil, err
	}
	gs.status.change.stepDone()
	if def.View.Embedding() != nil {
		gs.compiled.keep(def) // for EmbeddingHashes
	}
	gs.inventory.put(info)
	gs.standings.Delete(info.Number) // an emptied sink reuses generation numbers
	gs.log.Info("generation created", "generation", info.Number)
	// The journal keeps everything from a position at or before the snapshot, which fill takes later.
	from, _ := gs.mirror.Progress()
	return gs.newUpdater(def, generation, info, sink.Checkpoint{Offset: from.Offset, JournalID: gs.journalID}), nil
}

// fill writes the documents of all root rows from one snapshot, and saves the checkpoint of that snapshot.
func (u *updater) fill(ctx context.Context, progress Progress) error {
	r := u.set
	r.status.change.enter(StepFilling)
	loaded, err := u.loadedAt() // before the snapshot, so that later loads count as newer than the snapshot
	if err != nil {
		return err
	}
	snapshot, err := r.mirror.Snapshot(ctx)
	if err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	defer r.closeSnapshot(snapshot)
	if err := u.checkRows(); err != nil {
		return err
	}
	total, err := u.def.View.Estimate(snapshot)
	if err != nil {
		return err
	}
	report := func(done int64) {
		r.status.change.count(done, max(done, total))
		if progress != nil {
			progress(done, max(done, total))
		}
	}
	report(0)
	began := time.Now()
	pressure := r.cfg.Congestion.begin()
	defer pressure.end()
	defer r.status.change.setHeldBack("")
	u.pool.begin(ctx, snapshot)
	u.pool.pace = newPacer(r.cfg.Workers, r.cfg.RebuildRate, pressure.look, r.status.change.setHeldBack)
	defer func() { u.pool.pace = nil }()
	defer u.pool.end()
	rows, err := u.scan(snapshot, report)
	if err != nil {
		return err
	}
	if err := u.pool.drain(); err != nil {
		return err
	}
	r.status.change.count(rows, max(rows, total))
	if settled := u.pool.tally.read(); progress != nil {
		composed := settled.documents + settled.parked
		progress(composed, composed)
	}
	r.status.change.stepDone()
	at := snapshot.Progress()
	at.LSN = max(at.LSN, loaded)
	u.position, u.round, u.next = at.Offset, at.Offset, max(at.Offset.Sequence(), r.journal.First())
	u.mark = at
	r.log.Info("generation filled", "generation", u.info.Number, "offset", at.Offset, "rows", rows, "took", time.Since(began).Round(time.Millisecond))
	// If the process dies after the promotion, a generation without a checkpoint could not be continued.
	r.status.change.enter(StepSaving)
	u.saver.offer(u.checkpoint(at.LSN), u.events, true)
	if err := u.saver.save(ctx); err != nil {
		return err
	}
	r.status.change.stepDone()
	return nil
}

// abandon removes a generation that was not promoted.
func (gs *generationSet) abandon(ctx context.Context, u *updater) {
	u.stop(ctx, false)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), gs.cfg.StopTimeout)
	defer cancel()
	err := u.letters.discard(ctx)
	if err == nil {
		err = gs.confirm(ctx) // a successor process may be using this number
	}
	if err == nil {
		err = u.def.Store.Retire(ctx, u.info.Number)
	}
	if gs.postponeIfBlocked(err) || gs.isFenced(err) { // a later retry or the next holder removes it
		return
	}
	if err != nil {
		gs.log.Warn("abandoned generation not retired; it will be at the next start", "generation", u.info.Number, "error", err)
		return
	}
	gs.inventory.remove(u.info.Number)
	gs.log.Info("generation abandoned", "generation", u.info.Number)
}

// promote sends readers to the new generation. After an error it is unknown whether they see it, because the sink's
// answer may have been lost. Only ErrBlocked means that nothing has changed.
func (gs *generationSet) promote(ctx context.Context, u *updater, request switchRequest) error {
	number := u.info.Number
	gs.unsettled = request
	gs.status.change.enter(StepPromoting)
	undo := gs.addReachable(u.def)
	if err := gs.switchReaders(ctx, u); err != nil {
		if errors.Is(err, sink.ErrBlocked) {
			gs.unsettled = switchRequest{}
			undo()
		}
		return err
	}
	gs.interrupted = nil
	gs.setReachable(u.info, u.def, true)
	gs.stale.Store(u.stale.saved)
	gs.watermark.wake()
	gs.observers.open(u)
	shown := u.generation
	gs.shown.Store(&shown)
	gs.refused.Store(nil)
	gs.status.change.stepDone()
	gs.settle(u.def)
	u.live, u.served, u.info.Live, u.letters = true, true, true, gs.letterbox(number, false)
	u.withdrawn.Store(false) // the projector's name may hold more letters of this generation
	gs.status.live.Store(int64(number))
	gs.inventory.promoted(number)
	u.saver.offer(u.checkpoint(u.mark.LSN), u.events, true) // marks the generation as served
	gs.log.Info("generation promoted", "generation", number, "offset", u.position)
	gs.status.change.enter(StepAdoptingLetters)
	// From here on the generation is live, even if a later step fails. The next start then adopts the letters, and the
	// next promotion removes old generations.
	if err := u.letters.adopt(ctx); err != nil {
		gs.log.Warn("letters not adopted; they will be at the next start", "generation", number, "error", err)
	}
	gs.status.change.stepDone()
	gs.watermark.advance(u.mark)
	gs.shownStanding.Store(int32(Current))
	gs.observers.reached(&gs.watermark)
	return nil
}

// switchReaders asks the sink to promote a generation. It returns ErrBlocked only if the generation is not live.
func (gs *generationSet) switchReaders(ctx context.Context, u *updater) error {
	number, repeated := u.info.Number, false
	return gs.askUnlessBlocked(ctx, fmt.Sprintf("promote generation %d", number), func() error {
		if err := gs.confirm(ctx); err != nil {
			return err
		}
		err := u.def.Store.Promote(ctx, number)
		if repeated && errors.Is(err, sink.ErrBlocked) { // an earlier attempt may have succeeded without an answer
			infos, listErr := u.def.Store.Generations(ctx)
			if listErr != nil || liveOf(infos).Number == number {
				return listErr
			}
		}
		repeated = true
		return err
	})
}

// retireAfter removes the generations that a promotion has replaced. This can take long, so nothing that follows the
// journal waits for it.
func (gs *generationSet) retireAfter(ctx context.Context) {
	gs.status.change.enter(StepRetiring)
	if err := gs.retireOthers(ctx); err != nil && !gs.postponeIfBlocked(err) {
		gs.log.Warn("other generations not retired; they will be at the next start or promotion", "error", err)
	}
	gs.status.change.stepDone()
}

// prepare does work in advance that makes the promotion shorter, because nothing follows the journal during a
// promotion.
func (gs *generationSet) prepare(ctx context.Context, u *updater) error {
	gs.status.change.enter(StepPreparing)
	if store, ok := u.def.Store.(sink.Preparer); ok {
		number := u.info.Number
		err := gs.ask(ctx, fmt.Sprintf("prepare promotion of generation %d", number), func() error { return store.Prepare(ctx, number) })
		if err != nil {
			return err
		}
	}
	gs.status.change.stepDone()
	return nil
}

// retireOthers keeps the live generation and the Config.KeepGenerations that were live before it. It removes all
// others, including outdated ones. It first examines the generations that could not be examined at the start. If that
// fails again, the generation stays until the next call.
func (gs *generationSet) retireOthers(ctx context.Context) error {
	gs.lookAgain(ctx)
	kept := 0
	for _, g := range gs.inventory.others() {
		if !g.known {
			continue
		}
		if standing, _ := gs.standing(g.info.Number); g.cp.Served && standing == Current && kept < gs.cfg.KeepGenerations {
			kept++
			continue
		}
		if err := gs.retire(ctx, g.info.Number); err != nil {
			return err
		}
	}
	return nil
}

// lookAgain examines the generations whose checkpoint is not known, so that readers may or may not have seen them. A
// crash left them half built, or the sink created them after the requesting process had died.
func (gs *generationSet) lookAgain(ctx context.Context) {
	for _, g := range gs.inventory.others() {
		if g.known {
			continue
		}
		_, cp, _, err := gs.look(ctx, gs.wanted.Load(), g.info.Number)
		if err != nil && !isMissing(err) {
			gs.log.Warn("generation cannot be looked at", "generation", g.info.Number, "error", err)
			continue
		}
		gs.inventory.saved(g.info.Number, cp)
		gs.examineKept(ctx, g.info)
	}
}
