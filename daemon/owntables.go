package daemon

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/schedule"
)

// ownTables implements kind.OwnTables.
type ownTables struct{ reconciler *reconciler }

func (o ownTables) Capture(ctx context.Context, name string) error {
	r := o.reconciler
	return o.change(ctx, func(ctx context.Context) error {
		if _, err := r.tables.Add(ctx, []string{name}); err != nil {
			return err
		}
		loaded, err := r.catalog.Load(ctx, []string{name})
		if err != nil {
			return err
		}
		return r.recorder.recordAndUpdate(ctx, func(next *state) { next.tables = next.tables.with(loaded...) })
	})
}

func (o ownTables) Release(ctx context.Context, name string) error {
	matches, err := cdc.Captures([]string{name})
	if err != nil {
		return err
	}
	r := o.reconciler
	return o.change(ctx, func(ctx context.Context) error {
		err := r.tables.Remove(ctx, []string{name})
		if _, published := errors.AsType[*cdc.PublicationError](err); err != nil && !published { // DROP TABLE unpublishes it later
			return err
		}
		return r.recorder.recordAndUpdate(ctx, func(next *state) {
			next.tables.names = slices.DeleteFunc(slices.Clone(next.tables.names), func(other string) bool { return other == name })
			for _, s := range r.stores.Registry.Tables() {
				if matches(s) {
					next.tables = next.tables.without(s.OID)
				}
			}
		})
	})
}

func (o ownTables) change(ctx context.Context, run func(context.Context) error) error {
	return o.reconciler.steps.Do(ctx, schedule.Step{Name: "change own tables", Locks: []string{lockTables}, Run: run})
}
