package projectors

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Retire removes every generation but the live one from the sink. Rollback is then impossible. After an error, some
// generations may be removed already. progress may be nil; it counts generations. Retire returns ErrNotRunning if no
// live generation is followed or the runner is building one by itself, and ErrRebuilding if another change is running.
func (r *Runner) Retire(ctx context.Context, progress Progress) error {
	err := r.changeFollowed(ctx, func(ctx context.Context) error {
		if _, err := r.endPreparation(ctx, nil); err != nil {
			return err
		}
		return r.retire(ctx, func(sink.Info) bool { return true }, progress)
	})
	if err != nil {
		return fmt.Errorf("retire generations of %s: %w", r.projector.cfg.Name, err)
	}
	return nil
}

// RetireIf is like Runner.Retire for the generations that match, and ends no preparation. If none matches, it does no I/O.
func RetireIf(ctx context.Context, r *Runner, matches func(sink.Info) bool) error {
	if !slices.ContainsFunc(r.generations.inventory.others(), func(g heldGeneration) bool { return matches(g.info) }) {
		return nil
	}
	return r.changeFollowed(ctx, func(ctx context.Context) error { return r.retire(ctx, matches, nil) })
}

// changeFollowed calls change unless another change runs. It cancels change when the runner stops following.
func (r *Runner) changeFollowed(ctx context.Context, change func(context.Context) error) error {
	if !r.changing.CompareAndSwap(false, true) {
		return ErrRebuilding
	}
	defer r.changing.Store(false)
	ctx, cancel, err := r.projector.mailbox.whileFollowed(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	return change(ctx)
}

// retire removes the generations that match.
func (r *Runner) retire(ctx context.Context, matches func(sink.Info) bool, progress Progress) error {
	if !r.generations.building.TryLock() { // held while the runner builds a generation by itself
		return ErrNotRunning
	}
	defer r.generations.building.Unlock()
	others := slices.DeleteFunc(r.generations.inventory.others(), func(g heldGeneration) bool { return !matches(g.info) })
	for i, g := range others {
		if progress != nil {
			progress(int64(i), int64(len(others)))
		}
		if err := r.projector.whileBlocked(ctx, func() error { return r.generations.retire(ctx, g.info.Number) }); err != nil {
			return err
		}
	}
	if progress != nil {
		progress(int64(len(others)), int64(len(others)))
	}
	return nil
}
