package projectors

import (
	"context"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// maintained is implemented by a Store that offers its documents in a second form, which users can damage.
type maintained interface {
	// Maintain repairs that form, unless owned returns an error for the live generation.
	Maintain(ctx context.Context, owned func(live sink.Info) error) error
	// Warnings returns what could not be repaired. It does no I/O.
	Warnings() []string
}

// maintain calls the store's Maintain at once and then every watchEvery, in any state of the runner, until ctx ends.
func (gs *generationSet) maintain(ctx context.Context) {
	_ = backoff.Until(ctx, watchEvery, func() bool { // its only error is the end of ctx
		store, ok := gs.served.Load().Store.(maintained)
		if !ok {
			return true
		}
		// Debug level is enough: the store warns of a lasting error, and the runner warns of a sink that is down.
		if err := store.Maintain(ctx, gs.admit); err != nil && ctx.Err() == nil {
			gs.log.Debug("maintenance failed and will be repeated", "error", err)
		}
		return false
	})
}

// indexer is implemented by a Store that changes the indexes of the live generation after Store.Relabel.
type indexer interface {
	KeepIndexes(ctx context.Context, owned func(live sink.Info) error) error
}

// keepIndexes repeats the store's KeepIndexes until it succeeds. It starts again whenever a generation begins to be
// served. served is the channel that signals the first time.
func (gs *generationSet) keepIndexes(ctx context.Context, served <-chan struct{}) {
	var work sync.WaitGroup
	for stop := func() {}; ; {
		select {
		case <-ctx.Done():
		case <-served:
		}
		stop()
		work.Wait()
		served = gs.serving.Next()
		store, ok := gs.served.Load().Store.(indexer)
		if !ok || ctx.Err() != nil {
			return
		}
		current, cancel := context.WithCancel(ctx)
		stop = cancel
		work.Go(func() {
			pauses := backoff.New(backoff.Config{Min: time.Second, Max: 5 * time.Minute})
			for {
				err := store.KeepIndexes(current, gs.admit)
				if err == nil || pauses.Wait(current) != nil {
					return
				}
				gs.log.Debug("indexes are examined again", "error", err)
			}
		})
	}
}

// warnings returns Status.Warnings.
func (d *definition) warnings() []string {
	if store, ok := d.Store.(maintained); ok {
		return store.Warnings()
	}
	return nil
}
