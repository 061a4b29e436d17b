package projectors

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
)

// Recheck makes the runner ask its sink whether it still has what was written. It does not wait for the answer. Call it
// when a reader finds that the live generation is missing.
func (r *Runner) Recheck() {
	select {
	case r.projector.mailbox.recheck <- struct{}{}:
	default:
	}
}

// watchSink makes the live updater check its sink after each Recheck, and every watchEvery unless it is paused. It
// returns when ctx ends.
func (p *projector) watchSink(ctx context.Context) {
	ticker := time.NewTicker(watchEvery)
	defer ticker.Stop()
	for {
		ticks := ticker.C
		now, changed := p.mailbox.watch()
		if now.phase == phasePaused {
			ticks = nil
		}
		check := (*liveLoop).recheck
		select {
		case <-p.mailbox.recheck:
		case <-ticks:
			check = (*liveLoop).stillLive
		case <-changed:
			continue
		case <-ctx.Done():
			return
		}
		if p.mailbox.post(ctx, check) != nil {
			return
		}
	}
}

func (l *liveLoop) recheck() error {
	if err := l.u.recheck(l.at); err != nil {
		return err
	}
	return l.stillLive() // the sink may have kept the checkpoint, but lost the promotion
}

func (l *liveLoop) stillLive() error {
	if l.paused() {
		return nil
	}
	return l.u.stillLive(l.at)
}

// recheck returns ErrLost if the sink's checkpoint is missing, or older than the one that was saved last.
func (u *updater) recheck(ctx context.Context) error {
	held := u.saver.held()
	var cp sink.Checkpoint
	var found bool
	err := u.set.ask(ctx, "read checkpoint", func() (err error) {
		cp, found, err = u.generation.Checkpoint(ctx)
		return err
	})
	switch {
	case err != nil:
		return err
	case !found:
		return fmt.Errorf("generation %d has no checkpoint: %w", u.info.Number, sink.ErrLost)
	case cp.Offset < held:
		return fmt.Errorf("generation %d has checkpoint %s, not %s: %w", u.info.Number, cp.Offset, held, sink.ErrLost)
	}
	return nil
}
