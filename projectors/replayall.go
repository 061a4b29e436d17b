package projectors

import (
	"cmp"
	"context"
	"fmt"

	"github.com/lanternist/lanternist/store/mirror"
)

// composeAll writes every document: those of all root rows, and those whose root row is missing. The rest of the range
// can then be skipped.
func (p *replay) composeAll(ctx context.Context) error {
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
	var live writeResult // its error does not come from the listing, so it must not cause a retry
	list := func(ctx context.Context, visit func(string) error) error {
		if live = p.write(ctx); live.err != nil {
			return nil //nolint:nilerr // returned below
		}
		return live.generation.IDs(ctx, visit)
	}
	err := p.set.visitIDs(ctx, list, func(id string) error {
		if orphan, err := IsOrphan(p.def.View, p.snapshot, id); !orphan {
			return err
		}
		p.request.ids = append(p.request.ids, id)
		return p.flushIfFull(ctx)
	})
	return cmp.Or(live.err, err)
}
