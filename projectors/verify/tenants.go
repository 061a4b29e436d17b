package verify

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

// tenanted is a Projector whose watermark may leave out some tenants.
type tenanted interface {
	Stale() sink.Stale
	Watermark() (mirror.Progress, <-chan struct{})
}

var _ tenanted = (*projectors.Runner)(nil)

// awaitTenants waits until the watermark covers all tenants. It returns an error at once if one is paused.
func awaitTenants(ctx context.Context, p Projector) error {
	t, ok := p.(tenanted)
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeoutCause(ctx, reachWithin, fmt.Errorf("not within %v", reachWithin))
	defer cancel()
	var paused error
	_, err := broadcast.Await(ctx, t.Watermark, func(mirror.Progress) bool {
		stale := t.Stale()
		for _, name := range stale.Branches {
			if why, ok := stale.Paused[name]; ok {
				paused = fmt.Errorf("tenant %s of projector %s is paused: %s", name, p.Status().Projector, why)
				return true
			}
		}
		return len(stale.Branches) == 0
	})
	if err != nil {
		return fmt.Errorf("wait until projector %s has compared its changed tables: %w", p.Status().Projector, err)
	}
	return paused
}
