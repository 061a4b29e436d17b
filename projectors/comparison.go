package projectors

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// compareBatch is how many documents a comparison reads back, or hands to a round, at once.
const compareBatch = 1000

// comparison finds the documents of some tenants that differ between one snapshot and the sink. It runs beside the
// updater, which writes them in its rounds from newer snapshots. So versions, observers, vectors and dead letters work
// as for any change.
type comparison struct {
	set        *generationSet
	view       *views.View
	generation sink.Generation
	tenants    map[string]*staleTenant
	cancel     context.CancelFunc

	snapshot  *mirror.Snapshot
	ids       []string // that differ, and are not written yet
	different int
}

func (c *comparison) run(ctx context.Context) (err error) {
	if c.snapshot, err = c.set.mirror.Snapshot(ctx); err != nil {
		return fmt.Errorf("take a snapshot: %w", err)
	}
	defer func() { err = errors.Join(err, c.snapshot.Close()) }()
	if err := c.findParked(ctx); err != nil {
		return err
	}
	for name := range c.tenants {
		if err := c.findChanged(ctx, name); err != nil {
			return err
		}
	}
	if err := c.findOrphans(ctx); err != nil {
		return err
	}
	if err := c.flush(ctx); err != nil {
		return err
	}
	// The offset may not have moved, so searches would not wait for these writes. Make them visible now.
	if holder, ok := c.generation.(sink.VectorHolder); ok {
		return c.set.ask(ctx, "show writes", func() error { return holder.ShowWrites(ctx) })
	}
	return nil
}

// findParked adds the documents that have dead letters. Their rows may have changed, or be gone.
func (c *comparison) findParked(ctx context.Context) error {
	return c.set.visitParked(ctx, c.set.cfg.Name, c.snapshot.Progress().Offset, func(id string) error {
		if c.tenants[c.view.TenantOf(id)] == nil {
			return nil
		}
		return c.add(ctx, id)
	})
}

// findChanged adds the documents of a tenant's root rows that the sink lacks, or has with another body.
func (c *comparison) findChanged(ctx context.Context, tenant string) error {
	all := c.tenants[tenant].empty || !c.view.ShowsLookups()
	composer := c.view.Composer()
	composer.SetContext(ctx)
	var composed []views.Document
	size := 0
	err := c.view.TenantKeys(c.snapshot, tenant, func(key []byte, rec mirror.Record) error {
		if all {
			return c.add(ctx, c.view.ID(key))
		}
		d, err := composer.ComposeRow(c.snapshot, key, rec)
		if err != nil && sink.Class(err) != sink.Permanent {
			return err
		}
		if err != nil {
			d.Body = []byte(err.Error()) // differs from any stored body, so a round parks the document
		}
		if composed, size = append(composed, d), size+len(d.Body); len(composed) < compareBatch && size < verifyBytes {
			return nil
		}
		err = c.readBack(ctx, composed)
		composer.Reset()
		composed, size = composed[:0], 0
		return err
	})
	if err != nil || len(composed) == 0 {
		return err
	}
	return c.readBack(ctx, composed)
}

// readBack adds the documents that differ in the sink. An expired document is added too, to update its lookups.
func (c *comparison) readBack(ctx context.Context, composed []views.Document) error {
	ids := make([]string, len(composed))
	for i := range composed {
		ids[i] = composed[i].ID
	}
	held, err := c.set.readBack(ctx, c.generation, ids)
	if err != nil {
		return err
	}
	var different []string
	for i, id := range ids {
		if CompareBodies(held[i].Body, composed[i].Body, AsBytes) != Equal {
			different = append(different, id)
		}
	}
	return c.add(ctx, different...)
}

// findOrphans adds the documents in the sink that have no root row.
func (c *comparison) findOrphans(ctx context.Context) error {
	visit := func(id string) error {
		if c.tenants[c.view.TenantOf(id)] == nil {
			return nil
		}
		if orphan, err := IsOrphan(c.view, c.snapshot, id); !orphan {
			return err
		}
		return c.add(ctx, id)
	}
	lister, byPrefix := c.generation.(sink.PrefixLister)
	for name, t := range c.tenants {
		if t.empty {
			continue
		}
		if !byPrefix {
			return c.set.visitIDs(ctx, c.generation.IDs, visit)
		}
		list := func(ctx context.Context, visit func(string) error) error {
			return lister.IDsWithPrefix(ctx, c.view.TenantPrefix(name), visit)
		}
		if err := c.set.visitIDs(ctx, list, visit); err != nil {
			return err
		}
	}
	return nil
}

// add notes documents that must be written, and writes them when there are enough.
func (c *comparison) add(ctx context.Context, ids ...string) error {
	if c.ids = append(c.ids, ids...); len(c.ids) < compareBatch {
		return context.Cause(ctx)
	}
	return c.flush(ctx)
}

func (c *comparison) flush(ctx context.Context) error {
	if len(c.ids) == 0 {
		return nil
	}
	slices.Sort(c.ids)
	q := writeRequest{ids: slices.Compact(c.ids)}
	c.ids, c.different = nil, c.different+len(q.ids)
	return c.set.mailbox.write(ctx, q).err
}
