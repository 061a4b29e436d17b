package mirror

import (
	"context"
	"fmt"
	"slices"

	"github.com/cockroachdb/pebble/v2"
)

// BuildProgress is called after each chunk of a table with the number of rows that EnsureIndexes has scanned so far.
// done is true when it has scanned all.
type BuildProgress func(oid uint32, rows int64, done bool)

// Limits of a chunk: its rows, and about the bytes of their index entries. Batches and loads of the table wait while
// the entries of a chunk are written.
const (
	chunkRows  = 4096
	chunkBytes = 1 << 20
)

// EnsureIndexes makes exactly these indexes exist. It may be called while batches are committed and tables are loaded.
//
// A missing index is first declared; from then on every batch maintains it. Then EnsureIndexes fills it: it scans the
// table in chunks, between batches. Finally the index is declared ready. Until then a lookup in it returns ErrNoIndex,
// and in snapshots taken before it always does.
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
	select {
	case m.ensuring <- struct{}{}:
	case <-ctx.Done():
		return context.Cause(ctx)
	}
	defer func() { <-m.ensuring }()
	missing, err := declare()
	if err != nil {
		return fmt.Errorf("declare indexes: %w", err)
	}
	for _, f := range m.fillings(missing) {
		for done := false; !done && err == nil; {
			if done, err = f.step(ctx, chunkRows); err == nil {
				f.report(progress, done)
			}
		}
		if err == nil {
			err = f.finish()
		}
		if err != nil {
			return fmt.Errorf("build indexes of table %d: %w", f.t.oid, err)
		}
	}
	return nil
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
	for _, ix := range wanted {
		if err := ix.check(); err != nil {
			return nil, err
		}
		if slices.ContainsFunc(next.Indexes, func(have *index) bool { return m.serves(have, ix) }) {
			continue
		}
		missing = append(missing, next.add(m.identify(ix)))
	}
	if kv.Empty() && len(missing) == 0 {
		return nil, nil
	}
	return missing, m.declare(kv, next)
}

// declareAgain declares a second index with the columns of ix, in place of one that an interrupted call has left.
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
	fresh := next.add(m.identify(ix))
	if old := m.find(next, ix); old != nil {
		fresh.replaces = old.ID
	}
	return []*index{fresh}, m.declare(kv, next)
}

// without returns a copy that lacks some indexes, and stages the removal of their entries.
func (d *declarations) without(kv *pebble.Batch, drop func(*index) bool) (*declarations, error) {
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

// add declares an index that is to be filled. d is not yet shared.
func (d *declarations) add(ix Index) *index {
	fresh := &index{Index: ix, ID: d.Next, Rules: ix.rules(), filling: true}
	d.Next, d.Indexes = d.Next+1, append(d.Indexes, fresh)
	return fresh
}

// declare stores the declarations together with the writes in kv, and makes every table use them. Snapshots see all of
// it or nothing. The caller holds writer, so no batch is in progress.
func (m *Mirror) declare(kv *pebble.Batch, d *declarations) error {
	m.tablesMu.Lock()
	defer m.tablesMu.Unlock()
	for _, t := range m.tables {
		t.mu.Lock() // no load uses the old declarations any more
		defer t.mu.Unlock()
	}
	if err := setJSON(kv, metaKey(metaIndexes), d); err != nil {
		return err
	}
	if err := kv.Set(metaKey(metaFormat), []byte{d.format()}, nil); err != nil {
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

func (m *Mirror) applyDeclared(kv *pebble.Batch, d *declarations) error {
	m.commit.Lock()
	defer m.commit.Unlock()
	if err := m.db.Apply(kv, pebble.Sync); err != nil {
		return err
	}
	m.declared.Store(d)
	return nil
}

// filling fills the new indexes of one table. Rows that are written meanwhile get their entries from their writer. If
// the scan reaches them later, it writes the same entries again.
type filling struct {
	m       *Mirror
	t       *table
	indexes []*index
	columns map[uint32][][]origin // by schema, for each index
	next    []byte                // key of the database from which the scan continues
	rows    int64
}

// fillings returns the fillings of indexes, one for each table.
func (m *Mirror) fillings(missing []*index) (fillings []*filling) {
	for _, ix := range missing {
		i := slices.IndexFunc(fillings, func(f *filling) bool { return f.t.oid == ix.OID })
		if i < 0 {
			i = len(fillings)
			lower, _ := bounds(spaceRow, ix.OID)
			fillings = append(fillings, &filling{m: m, t: m.table(ix.OID), columns: map[uint32][][]origin{}, next: lower})
		}
		fillings[i].indexes = append(fillings[i].indexes, ix)
	}
	return fillings
}

// step writes the entries of the next rows, and reports whether these were the last ones. It holds the table's lock, so
// the rows do not change until their entries are written.
func (f *filling) step(ctx context.Context, most int) (done bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, context.Cause(ctx)
	}
	f.t.mu.Lock()
	defer f.t.mu.Unlock()
	_, upper := bounds(spaceRow, f.t.oid)
	it, err := f.m.db.NewIter(&pebble.IterOptions{LowerBound: f.next, UpperBound: upper})
	if err != nil {
		return false, err
	}
	defer func() { err = closeWith(it, err) }()
	kv := f.m.db.NewBatch()
	defer kv.Close()
	n := 0
	valid := it.First()
	for ; valid && n < most && kv.Len() < chunkBytes; valid = it.Next() {
		if err := f.add(kv, it.Key()[prefixLen:], it.Value()); err != nil {
			return false, err
		}
		n++
	}
	if err := it.Error(); err != nil {
		return false, err
	}
	var next []byte
	if valid {
		next = slices.Clone(it.Key())
	}
	if err := f.m.db.Apply(kv, pebble.NoSync); err != nil {
		return false, err
	}
	f.next, f.rows = next, f.rows+int64(n)
	return !valid, nil
}

// add stages the entries of one row.
func (f *filling) add(kv *pebble.Batch, key, value []byte) error {
	rec, err := decodeRecord(value)
	if err != nil {
		return err
	}
	at, ok := f.columns[rec.schema]
	if !ok {
		if at, err = f.m.columnsOf(rec.schema, f.indexes); err != nil {
			return err
		}
		f.columns[rec.schema] = at
	}
	var entry []byte
	for i, ix := range f.indexes {
		if ix.Computed() {
			if err := stageEntries(kv, ix, indexedRow{}, indexedRow{at[i], rec.row, key}); err != nil {
				return err
			}
			continue
		}
		var has bool
		if entry, has = appendEntry(entry[:0], ix, at[i], rec.row, key); !has {
			continue
		}
		if err := kv.Set(entry, nil, nil); err != nil {
			return err
		}
	}
	return nil
}

func (f *filling) report(progress []BuildProgress, done bool) {
	for _, report := range progress {
		report(f.t.oid, f.rows, done)
	}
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

// columnsOf returns the places of the indexes' columns in rows of a schema.
func (m *Mirror) columnsOf(id uint32, indexes []*index) ([][]origin, error) {
	s, err := m.schema(id)
	if err != nil {
		return nil, err
	}
	columns := make([][]origin, len(indexes))
	for i, ix := range indexes {
		columns[i] = ix.origins(s)
	}
	return columns, nil
}
