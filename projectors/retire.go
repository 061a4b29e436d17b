package projectors

import (
	"context"
	"fmt"
)

// Retire removes every generation but the live one from the sink. Rollback is then impossible. After an error, some
// generations may be removed already. progress may be nil; it counts generations. Retire returns ErrNotRunning if no
// live generation is followed or the runner is building one by itself, and ErrRebuilding if another change is running.
func (r *Runner) Retire(ctx context.Context, progress Progress) error {
	if err := r.retireAll(ctx, progress); err != nil {
		return fmt.Errorf("retire generations of %s: %w", r.projector.cfg.Name, err)
	}
	return nil
}

func (r *Runner) retireAll(ctx context.Context, progress Progress) error {
	if !r.changing.CompareAndSwap(false, true) {
		return ErrRebuilding
	}
	defer r.changing.Store(false)
	ctx, cancel, err := r.projector.mailbox.whileFollowed(ctx)
	if err != nil {
		return err
	}
	defer cancel()
	if _, err := r.endPreparation(ctx, nil); err != nil {
		return err
	}
	if !r.generations.building.TryLock() { // held while the runner builds a generation by itself
		return ErrNotRunning
	}
	defer r.generations.building.Unlock()
	others := r.generations.inventory.others()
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
