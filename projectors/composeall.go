package projectors

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/mirror"
)

// composeAll writes the document of every root row of the snapshot, once in a round. A TRUNCATE needs this, because no
// event lists the affected documents. No rows are kept in memory.
func (r *round) composeAll() error {
	if r.composed {
		return nil
	}
	r.composed = true
	r.u.set.log.Info("reconciling all documents", "generation", r.u.info.Number, "offset", r.end.Offset)
	_, err := r.u.scan(r.snapshot, nil)
	return err
}

// composeBranches writes again those branches of a union that use a table, once in a round. The other branches still
// need the remaining events.
func (r *round) composeBranches(ctx context.Context, table *row.Schema) error {
	view := r.u.view
	if !r.composed && !r.composedUsing[table.OID] {
		if r.composedUsing == nil {
			r.composedUsing = map[uint32]bool{}
		}
		r.composedUsing[table.OID] = true
		r.u.set.log.Info("reconciling the branches of a table", "table", table.QualifiedName(), "generation", r.u.info.Number, "offset", r.end.Offset)
		if err := view.KeysUsing(r.snapshot, table.OID, r.u.pool.addRoot); err != nil {
			return fmt.Errorf("scan view %s: %w", view.Name(), err)
		}
	}
	if !view.IsRoot(table.OID) {
		return nil
	}
	return r.removeOrphans(ctx)
}

// removeOrphans deletes all documents without a root row in the snapshot, once in a round. No ids are kept in memory.
func (r *round) removeOrphans(ctx context.Context) error {
	if r.listed {
		return nil
	}
	r.listed = true
	// The sink may not list a parked document, so visit the letters too. The deletion resolves the letter.
	if err := r.u.set.visitParked(ctx, r.u.letters.name, r.end.Offset, r.removeOrphan); err != nil {
		return err
	}
	return r.u.set.visitIDs(ctx, r.u.generation.IDs, r.removeOrphan)
}

// visitIDs calls list, such as Generation.IDs, and repeats it after transient errors. An error of visit ends it.
func (p *projector) visitIDs(ctx context.Context, list func(context.Context, func(string) error) error, visit func(id string) error) error {
	var own error // the error of visit, which must not cause a retry
	err := p.repeat(ctx, "visit document ids", func() error {
		err := list(ctx, func(id string) error {
			own = visit(id)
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

// scan adds every root row of a snapshot to the pool and returns their number. It reports the progress regularly.
func (u *updater) scan(snapshot *mirror.Snapshot, scanned func(rows int64)) (int64, error) {
	view := u.def.View
	rows := int64(0)
	err := view.Keys(snapshot, func(key []byte, rec mirror.Record) error {
		if err := u.pool.addRoot(key, rec); err != nil {
			return err
		}
		if rows++; scanned != nil && rows%1024 == 0 {
			scanned(rows)
		}
		return nil
	})
	if err != nil {
		return rows, fmt.Errorf("scan view %s: %w", view.Name(), err)
	}
	return rows, nil
}

// removeOrphan deletes a document without a root row, unless its tenant is suspended.
func (r *round) removeOrphan(id string) error {
	view := r.u.def.View
	key, own := RootKey(view, id)
	if !own {
		return r.u.pool.remove(id)
	}
	if r.u.skips(key) {
		return nil
	}
	orphan, err := IsOrphan(view, r.snapshot, id)
	if err != nil {
		return sink.Fatalf("", "%w", err)
	}
	if !orphan {
		return nil
	}
	return r.u.pool.add(key) // deleted, because it has no root row
}
