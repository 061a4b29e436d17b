package projectors

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/projectors/sink"
)

// ErrNoRollback is returned by Rollback if it can use none of the older generations. The error's text gives the reason
// for each.
var ErrNoRollback = errors.New("there is no generation to go back to")

// Rollback sends readers back to the generation that was live last before the present one. That generation first
// catches up from its own checkpoint, while the present one stays live and up to date. The present one is kept, so that
// a second Rollback returns to it. If the older generation was built by another definition of the view, readers see
// documents of that definition again, and Status.Pending reports it.
//
// Rollback returns when readers see the other generation, or with an error as Rebuild does. The error is ErrNoRollback
// if there is no other generation, or if the journal no longer has the events after its checkpoint. progress may be
// nil; it counts batches of the journal.
//
// If a fatal error has stopped the runner and Serve waits, the runner starts again with the older generation.
func (r *Runner) Rollback(ctx context.Context, progress Progress) error {
	if err := r.change(ctx, switchRequest{back: true, progress: progress}); err != nil {
		return fmt.Errorf("roll back %s: %w", r.projector.cfg.Name, err)
	}
	return nil
}

// reopen opens the generation for a rollback and lets it catch up. Readers do not see it. After an error, only its
// position may have changed. The caller holds gs.building.
func (gs *generationSet) reopen(ctx context.Context, progress Progress) (*updater, error) {
	var refusals []string
	for _, g := range gs.inventory.others() {
		info := g.info
		gs.status.change.enter(StepOpening)
		u, err := gs.reopenOne(ctx, info)
		if refused, ok := errors.AsType[errBuild](err); ok {
			refusals = append(refusals, fmt.Sprintf("generation %d %s", info.Number, refused.reason))
			continue
		}
		if err != nil {
			return nil, err
		}
		gs.status.change.stepDone()
		gs.log.Info("going back", "generation", info.Number, "offset", u.position)
		if err := u.catchUpReporting(ctx, progress); err != nil {
			gs.putBack(ctx, u)
			return nil, fmt.Errorf("generation %d: catch up: %w", info.Number, err)
		}
		return u, nil
	}
	if len(refusals) == 0 {
		refusals = append(refusals, "only the live one is held; projectors.keep_generations says how many older ones stay after a promotion")
	}
	return nil, fmt.Errorf("%w: %s", ErrNoRollback, strings.Join(refusals, "; "))
}

// reopenOne opens a generation and continues from its checkpoint. It returns an errBuild if that is impossible.
func (gs *generationSet) reopenOne(ctx context.Context, info sink.Info) (*updater, error) {
	def, err := gs.definitionOf(ctx, info)
	if err != nil {
		return nil, errBuild{refusedDefinition(err)}
	}
	if _, err := gs.examine(ctx, info, def); err != nil {
		return nil, err
	}
	generation, cp, err := gs.resume(ctx, def, info)
	if _, unusable := errors.AsType[errBuild](err); unusable || err == nil {
		gs.inventory.saved(info.Number, cp)
	}
	if err != nil {
		return nil, err
	}
	// Retain first, so that the journal cannot trim the events after the check below.
	name := gs.generationName(info.Number)
	gs.claims.retain(name, cp.Offset)
	if err = gs.refusal(info, cp); err == nil {
		err = gs.follows(ctx, cp)
	}
	if err != nil {
		gs.claims.release(name)
		return nil, err
	}
	if err := gs.stillLoaded(def); err != nil {
		gs.claims.release(name)
		return nil, errBuild{err.Error()}
	}
	return gs.newUpdater(def, generation, info, cp), nil
}

// catchUpReporting catches up with the mirror and reports the progress in batches of the journal. If it returns no
// error, the updater has stopped saving checkpoints.
func (u *updater) catchUpReporting(ctx context.Context, progress Progress) error {
	r, from := u.set, u.next
	u.report = func() {
		done := int64(u.reading - from)
		total := max(done, int64(r.mirror.Position().Sequence())+1-int64(from))
		r.status.change.count(done, total)
		if progress != nil {
			progress(done, total)
		}
	}
	r.status.change.enter(StepCatchingUp)
	u.reading = from
	u.report()
	if err := u.catchUp(u.start(ctx)); err != nil {
		return err
	}
	u.reading = max(u.reading, u.position.Sequence()+1)
	u.report()
	u.report = nil
	u.stopSaving()
	r.status.change.stepDone()
	return nil
}

// putBack stops the updater of a generation that was opened for a rollback. The generation is kept for another one.
func (gs *generationSet) putBack(ctx context.Context, u *updater) {
	u.stop(ctx, true)
	gs.log.Info("generation put back", "generation", u.info.Number, "offset", u.position)
}
