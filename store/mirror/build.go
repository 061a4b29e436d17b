package mirror

import (
	"context"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// BuildProgress is called after each chunk of work with the number of rows that EnsureIndexes has scanned so far. done
// is true when all their entries are stored.
type BuildProgress func(oid uint32, rows int64, done bool)

// EnsureIndexes makes exactly these indexes exist. It may be called while batches are committed and tables are loaded.
//
// A missing index is first declared; from then on every batch maintains it. Then EnsureIndexes fills it, while
// batches continue. Finally the index is declared ready. Until then a lookup in it returns ErrNoIndex,
// and in snapshots taken before it always does.
//
// An index that must include other columns is filled in the same way. Lookups use the old entries until then.
//
// Indexes that are not named are dropped at once, but snapshots taken before can still use them. A call waits for the
// previous one.
//
// An interrupted call can be repeated. It begins again with an index that was being filled.
func (m *Mirror) EnsureIndexes(ctx context.Context, indexes []Index, progress ...BuildProgress) error {
	return m.build(ctx, func() ([]*index, error) { return m.redeclare(indexes) }, progress)
}

// RebuildIndex fills an index again from the rows of its table. Lookups use the old entries until the new ones are
// complete. It deletes the table's summaries, because they may have been filled from the old entries.
func (m *Mirror) RebuildIndex(ctx context.Context, ix Index) error {
	if err := m.build(ctx, func() ([]*index, error) { return m.declareAgain(ix) }, nil); err != nil {
		return err
	}
	return m.DropSummaries(ix.OID)
}

// build fills the indexes that declare returns.
func (m *Mirror) build(ctx context.Context, declare func() ([]*index, error), progress []BuildProgress) error {
	release, err := m.excludeFillings(ctx)
	if err != nil {
		return err
	}
	defer release()
	missing, err := declare()
	if err != nil {
		return fmt.Errorf("declare indexes: %w", err)
	}
	for _, indexes := range byTable(missing) {
		f := m.beginFilling(m.table(indexes[0].OID), indexes)
		if err := f.run(ctx, progress); err != nil {
			return err
		}
		if err := f.finish(); err != nil {
			return fmt.Errorf("build indexes of table %d: %w", f.t.oid, err)
		}
	}
	return nil
}

// excludeFillings waits until no index is being filled. No other caller begins to fill one until release is called.
func (m *Mirror) excludeFillings(ctx context.Context) (release func(), err error) {
	select {
	case m.ensuring <- struct{}{}:
		return func() { <-m.ensuring }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}

// byTable returns the indexes of each table.
func byTable(indexes []*index) (tables [][]*index) {
	for _, ix := range indexes {
		i := slices.IndexFunc(tables, func(of []*index) bool { return of[0].OID == ix.OID })
		if i < 0 {
			i, tables = len(tables), append(tables, nil)
		}
		tables[i] = append(tables[i], ix)
	}
	return tables
}

// redeclare drops the entries of indexes that are not wanted or were left half filled, and declares what is new.
func (m *Mirror) redeclare(wanted []Index) (missing []*index, err error) {
	m.writer.Lock()
	defer m.writer.Unlock()
	kv := m.db.NewBatch()
	defer kv.Close()
	next, err := m.declared.Load().without(kv, func(have *index) bool {
		return !have.Ready || !slices.ContainsFunc(wanted, func(ix Index) bool { return m.serves(have, ix) })
	})
	if err != nil {
		return nil, err
	}
	for _, ix := range m.combine(wanted) {
		if err := ix.check(); err != nil {
			return nil, err
		}
		if old := m.find(next, ix); old == nil || !old.suffices(ix) {
			missing = append(missing, next.add(m.identify(ix), old))
		}
	}
	if kv.Empty() && len(missing) == 0 {
		return nil, nil
	}
	return missing, m.declare(kv, next)
}

// declareAgain declares a second index with the columns of ix. It drops any such index left by an interrupted call.
func (m *Mirror) declareAgain(ix Index) ([]*index, error) {
	if err := ix.check(); err != nil {
		return nil, err
	}
	m.writer.Lock()
	defer m.writer.Unlock()
	kv := m.db.NewBatch()
	defer kv.Close()
	next, err := m.declared.Load().without(kv, func(have *index) bool { return !have.Ready && m.serves(have, ix) })
	if err != nil {
		return nil, err
	}
	old := m.find(next, ix)
	if ix.Include = nil; old != nil {
		ix.Include = old.Include // other views may need more than the caller's
	}
	return []*index{next.add(m.identify(ix), old)}, m.declare(kv, next)
}

// without returns a copy that lacks some indexes, and stages the removal of their entries.
func (d *declarations) without(kv keyvalue.Batch, drop func(*index) bool) (*declarations, error) {
	next := &declarations{Next: d.Next}
	for _, ix := range d.Indexes {
		if !drop(ix) {
			next.Indexes = append(next.Indexes, ix)
			continue
		}
		lower, upper := bounds(spaceIndex, ix.ID)
		if err := kv.DeleteRange(lower, upper, nil); err != nil {
			return nil, err
		}
	}
	return next, nil
}

// add declares an index that is to be filled. Once filled, it replaces old, which may be nil. d is not yet shared.
func (d *declarations) add(ix Index, old *index) *index {
	fresh := &index{Index: ix, ID: d.Next, Rules: ix.rules(), filling: true}
	if old != nil {
		fresh.replaces = old.ID
	}
	d.Next, d.Indexes = d.Next+1, append(d.Indexes, fresh)
	return fresh
}

// declare stores the declarations together with the writes in kv, and makes every table use them. Snapshots see all of
// it or nothing. The caller holds writer, so no batch is in progress.
func (m *Mirror) declare(kv keyvalue.Batch, d *declarations) error {
	m.tablesMu.Lock()
	defer m.tablesMu.Unlock()
	for _, t := range m.tables {
		t.mu.Lock() // no load uses the old declarations any more
		defer t.mu.Unlock()
	}
	if err := setJSON(kv, metaKey(metaIndexes), d); err != nil {
		return err
	}
	if err := kv.Set(metaKey(metaFormat), []byte{formatVersion}, nil); err != nil {
		return err
	}
	if err := m.applyDeclared(kv, d); err != nil {
		return err
	}
	for _, t := range m.tables {
		t.redeclare(d)
	}
	return nil
}

func (m *Mirror) applyDeclared(kv keyvalue.Batch, d *declarations) error {
	m.commit.Lock()
	defer m.commit.Unlock()
	if err := kv.Commit(pebble.Sync); err != nil {
		return err
	}
	m.declared.Store(d)
	return nil
}

// finish declares the indexes ready, and drops those that they replace. This also makes everything written before
// durable, including their entries.
func (f *filling) finish() error {
	m := f.m
	m.writer.Lock()
	defer m.writer.Unlock()
	kv := m.db.NewBatch()
	defer kv.Close()
	next, err := m.declared.Load().without(kv, func(have *index) bool {
		return slices.ContainsFunc(f.indexes, func(ix *index) bool { return ix.replaces == have.ID })
	})
	if err != nil {
		return err
	}
	for i, ix := range next.Indexes {
		if slices.Contains(f.indexes, ix) {
			next.Indexes[i] = &index{Index: ix.Index, ID: ix.ID, Rules: ix.Rules, Ready: true}
		}
	}
	if err := m.declare(kv, next); err != nil {
		return err
	}
	m.log.Info("mirror indexes built", "table", f.t.oid, "indexes", len(f.indexes), "rows", f.rows)
	return nil
}
