package projectors

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/mirror"
)

// reconcile composes every document: those of all root rows, and those whose root row is missing. The rest of the range
// can then be skipped.
func (p *replay) reconcile(ctx context.Context) error {
	if err := p.scan(ctx); err != nil {
		return err
	}
	if !p.dry {
		if err := p.orphans(ctx); err != nil {
			return err
		}
		if err := p.flush(ctx); err != nil {
			return err
		}
	}
	p.result.Reconciled, p.result.Batches = true, p.result.BatchesTotal
	p.report()
	return nil
}

func (p *replay) scan(ctx context.Context) error {
	view := p.def.View
	if p.dry { // replaces the count so far, because each document counts once
		rows, err := view.Estimate(p.snapshot)
		p.result.Documents = rows
		return err
	}
	err := view.Keys(p.snapshot, func(key []byte, _ mirror.Record) error { return p.add(ctx, key) })
	if err != nil {
		return fmt.Errorf("scan view %s: %w", view.Name(), err)
	}
	return nil
}

// orphans deletes every document whose root row is missing. If another generation has become live meanwhile, there is
// nothing to delete, because it was filled from the mirror.
func (p *replay) orphans(ctx context.Context) error {
	var own error // error that is not from the sink, and must not be repeated
	err := p.runner.repeat(ctx, "visit document ids", func() error {
		var generation Generation
		if generation, own = p.generation(ctx); own != nil {
			return nil //nolint:nilerr // returned below
		}
		err := generation.IDs(ctx, func(id string) error {
			own = p.orphan(ctx, id)
			return own
		})
		if own != nil {
			return nil //nolint:nilerr // returned below
		}
		return err
	})
	if own != nil {
		return own
	}
	return err
}

func (p *replay) orphan(ctx context.Context, id string) error {
	view := p.def.View
	key, err := view.Key(id)
	if err != nil {
		if p.keys.addForeign(id) {
			return p.flush(ctx)
		}
		return nil
	}
	found, err := view.Exists(p.snapshot, key)
	if err != nil {
		return fmt.Errorf("look up root row of %s: %w", id, err)
	}
	if found {
		return nil
	}
	return p.add(ctx, key) // deleted, because it has no root row
}
