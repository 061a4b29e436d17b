package verify

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/projectors"
)

// tenanted is a Projector whose watermark may leave out some tenants.
type tenanted interface {
	Stale() projectors.Stale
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
	for {
		_, changed := t.Watermark()
		stale, paused := t.Stale().Branches, t.Stale().Paused
		if len(stale) == 0 {
			return nil
		}
		for _, name := range stale {
			if why, ok := paused[name]; ok {
				return fmt.Errorf("tenant %s of projector %s is paused: %s", name, p.Status().Projector, why)
			}
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return fmt.Errorf("wait until projector %s has compared its changed tables: %w", p.Status().Projector, context.Cause(ctx))
		}
	}
}
