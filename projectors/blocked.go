package projectors

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// blockedPauseMax is the longest pause between two attempts of an operation that another client of the sink blocks.
const blockedPauseMax = 2 * time.Second

// whileBlocked repeats an operation for as long as it returns ErrBlocked. Meanwhile Status shows the error, which names
// the client that blocks it.
func (p *projector) whileBlocked(ctx context.Context, do func() error) error {
	attempts := p.repetition()
	defer attempts.over()
	attempts.waits = backoff.New(backoff.Config{Min: p.cfg.Backoff.Min, Max: min(cmp.Or(p.cfg.Backoff.Max, blockedPauseMax), blockedPauseMax)})
	for {
		err := do()
		if !errors.Is(err, sink.ErrBlocked) {
			return err
		}
		if err := attempts.wait(ctx, err); err != nil {
			return err
		}
	}
}

// postponeIfBlocked reports whether an error of removing a generation is ErrBlocked. If so, retireLeftovers tries again.
func (gs *generationSet) postponeIfBlocked(err error) bool {
	if !errors.Is(err, sink.ErrBlocked) {
		return false
	}
	select {
	case gs.leftovers <- struct{}{}:
	default:
	}
	return true
}

// retireLeftovers removes the generations whose removal was blocked, until the context is done. It runs beside the live
// updater, so a client that keeps an unused generation open delays neither documents nor changes.
func (gs *generationSet) retireLeftovers(ctx context.Context) {
	for {
		select {
		case <-gs.leftovers:
		case <-ctx.Done():
			return
		}
		err := gs.whileBlocked(ctx, func() error {
			gs.building.Lock()
			defer gs.building.Unlock()
			return gs.retireOthers(ctx)
		})
		if err != nil && ctx.Err() == nil {
			gs.log.Warn("other generations not retired; they will be at the next start or promotion", "error", err)
		}
	}
}
