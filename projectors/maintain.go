package projectors

import (
	"context"
	"time"
)

// maintained is implemented by a Store that offers its documents in a second form, which users can damage.
type maintained interface {
	// Maintain repairs that form, unless owned returns an error for the live generation.
	Maintain(ctx context.Context, owned func(live Info) error) error
	// Warnings returns what could not be repaired. It does no I/O.
	Warnings() []string
}

// maintain calls the store's Maintain at once and then every watchEvery, in any state of the runner, until ctx ends.
func (gs *generationSet) maintain(ctx context.Context) {
	ticks := time.NewTicker(watchEvery)
	defer ticks.Stop()
	for {
		store, ok := gs.served.Load().Store.(maintained)
		if !ok {
			return
		}
		// The store warns of an error that lasts, and the runner of a sink that is down.
		if err := store.Maintain(ctx, gs.owned); err != nil && ctx.Err() == nil {
			gs.log.Debug("maintenance failed and will be repeated", "error", err)
		}
		select {
		case <-ctx.Done():
			return
		case <-ticks.C:
		}
	}
}

// warnings returns Status.Warnings.
func (d *definition) warnings() []string {
	if store, ok := d.Store.(maintained); ok {
		return store.Warnings()
	}
	return nil
}
