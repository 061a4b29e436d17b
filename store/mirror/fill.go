package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"hash/maphash"
	"slices"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/internal/keyvalue"
)

// Limits of a chunk of work: its rows, and about its bytes.
const (
	chunkRows  = 4096
	chunkBytes = 1 << 20
	// correctRows is how many entries of changed rows are corrected while batches and loads of the table wait.
	correctRows = 256
)

// filling writes the entries of some indexes of one table. The table's writers already maintain these indexes. It scans
// the table without its lock, sorts the entries, and stores them in order, so that the database need not merge them.
//
// A row that has changed since the filling began may have other entries by then. So each stored entry of such a row is
// compared with the row afterwards, and corrected. The row's writer has stored any entries that the scan missed.
type filling struct {
	m       *Mirror
	t       *table
	indexes []*index
	plans   map[uint32]*plan // by schema
	sorters []*sorter        // for each index whose entries are not stored yet
	changes *changedKeys
	next    []byte // key of the database from which the scan continues; nil after the scan
	rows    int64

	entry, excerpt []byte
}

// beginFilling begins to fill indexes of a table. The filling must be closed.
func (m *Mirror) beginFilling(t *table, indexes []*index) *filling {
	f := &filling{m: m, t: t, indexes: indexes, plans: map[uint32]*plan{}}
	f.next, _ = bounds(spaceRow, t.oid)
	for range indexes {
		f.sorters = append(f.sorters, m.newSorter(m.cfg.bulkBytes/len(indexes)+1))
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	f.changes = &changedKeys{bits: make([]uint64, min(t.rows/16, changedWords)+1)}
	t.fillings = append(t.fillings, f.changes)
	return f
}

// close releases what the filling holds.
func (f *filling) close() (err error) {
	f.t.mu.Lock()
	f.t.fillings = slices.DeleteFunc(f.t.fillings, func(c *changedKeys) bool { return c == f.changes })
	f.t.mu.Unlock()
	for _, s := range f.sorters {
		err = errors.Join(err, s.close())
	}
	f.sorters = nil
	return err
}

// run does all steps, and closes the filling.
func (f *filling) run(ctx context.Context, progress []BuildProgress) (err error) {
	for done := false; !done; {
		if done, err = f.step(ctx, chunkRows); err != nil {
			break
		}
		for _, report := range progress {
			report(f.t.oid, f.rows, done)
		}
	}
	if err = errors.Join(err, f.close()); err != nil {
		return fmt.Errorf("build indexes of table %d: %w", f.t.oid, err)
	}
	return nil
}

// step scans at most so many rows, or stores some entries. It reports whether all are stored.
func (f *filling) step(ctx context.Context, rows int) (done bool, err error) {
	if err := ctx.Err(); err != nil {
		return false, context.Cause(ctx)
	}
	if f.next != nil {
		return false, f.scan(rows)
	}
	i := len(f.sorters) - 1
	s := f.sorters[i]
	entries, last, err := s.next()
	if err == nil {
		err = f.store(ctx, entries)
	}
	for left := entries; err == nil && len(left.items) > 0; {
		var n int
		n, err = f.correct(i, left)
		left = &records{blocks: left.blocks, items: left.items[n:]}
	}
	if err != nil || !last {
		return false, err
	}
	f.sorters = f.sorters[:i]
	return i == 0, s.close()
}

// scan passes the entries of the next rows to the sorters.
func (f *filling) scan(rows int) (err error) {
	_, upper := bounds(spaceRow, f.t.oid)
	it, err := f.m.db.Iterate(f.next, upper)
	if err != nil {
		return err
	}
	defer func() { err = closeWith(it, err) }()
	valid := it.First()
	for ; valid && rows > 0; valid, rows = it.Next(), rows-1 {
		rec, err := decodeRecord(it.Value())
		for i := 0; err == nil && i < len(f.indexes); i++ {
			err = f.eachEntry(i, it.Key()[prefixLen:], rec, f.sorters[i].add)
		}
		if err != nil {
			return err
		}
		f.rows++
	}
	if f.next = nil; valid {
		f.next = slices.Clone(it.Key())
	}
	return it.Error()
}

// eachEntry visits the entries that a row has in index i.
func (f *filling) eachEntry(i int, key []byte, rec stored, visit func(entry, excerpt []byte) error) error {
	p := f.plans[rec.schema]
	if p == nil {
		schema, err := f.m.schema(rec.schema)
		if err != nil {
			return err
		}
		p = newPlan(schema, f.indexes)
		f.plans[rec.schema] = p
	}
	ix := f.indexes[i]
	if ix.Computed() {
		return visitComputed(ix, indexedRow{p.columns[i], rec.row, key}, visit)
	}
	var has bool
	if f.entry, has = appendEntry(f.entry[:0], ix, p.columns[i], rec.row, key); !has {
		return nil
	}
	f.excerpt = appendExcerpt(f.excerpt[:0], p.included[i], rec)
	return visit(f.entry, f.excerpt)
}

func visitComputed(ix *index, r indexedRow, visit func(entry, excerpt []byte) error) error {
	for entry := range changedEntries(ix, indexedRow{}, r) {
		if err := visit(entry, nil); err != nil {
			return err
		}
	}
	return nil
}

// store puts sorted entries into the database: as a file, unless they are few.
func (f *filling) store(ctx context.Context, entries *records) error {
	if entries.bytes < f.m.cfg.bulkBytesMin {
		kv := f.m.db.NewBatch()
		defer kv.Close()
		for _, it := range entries.items {
			if err := kv.Set(entries.key(it), entries.value(it), nil); err != nil {
				return err
			}
		}
		return kv.Commit(pebble.NoSync)
	}
	path, err := f.m.writeFile(entries, func(int) bool { return true })
	if err != nil {
		return err
	}
	if err := f.m.db.Ingest(context.WithoutCancel(ctx), []string{path}); err != nil {
		f.m.removeFiles([]string{path})
		return fmt.Errorf("ingest %s: %w", path, err)
	}
	return nil
}

// correct makes the first n of the stored entries of index i agree with their rows, and returns n.
func (f *filling) correct(i int, entries *records) (n int, err error) {
	f.t.mu.Lock()
	defer f.t.mu.Unlock()
	if !f.changes.some {
		return len(entries.items), nil
	}
	kv := f.m.db.NewBatch()
	defer kv.Close()
	for rows := 0; n < len(entries.items) && rows < correctRows; n++ {
		entry := entries.key(entries.items[n])
		if key := f.indexes[i].keyOfRow(entry); f.changes.mayHave(key) {
			if err := f.stageEntry(kv, i, entry, key); err != nil {
				return n, fmt.Errorf("row %s: %w", printKey(key), err)
			}
			rows++
		}
	}
	return n, kv.Commit(pebble.NoSync)
}

// stageEntry stages an entry of index i if the row with this key still has it, and otherwise its removal.
func (f *filling) stageEntry(kv keyvalue.Batch, i int, entry, key []byte) error {
	if err := kv.Delete(entry, nil); err != nil {
		return err
	}
	v, err := readValue(f.m.db, spaceKey(spaceRow, f.t.oid, key))
	if v == nil || err != nil {
		return err
	}
	rec, err := decodeRecord(v)
	if err != nil {
		return err
	}
	return f.eachEntry(i, key, rec, func(present, excerpt []byte) error {
		if !bytes.Equal(present, entry) {
			return nil
		}
		return kv.Set(entry, excerpt, nil)
	})
}

// keyOfRow returns the key of the row that an entry belongs to.
func (ix *index) keyOfRow(entry []byte) []byte {
	if key, ok := bytes.CutPrefix(entry[prefixLen:], []byte(overflow)); ok {
		return key
	}
	return skipParts(entry[prefixLen:], len(ix.Columns))
}

// changedWords bounds the memory of changedKeys to 8 MiB.
const changedWords = 1 << 20

// changedKeys has a bit for the hash of each key whose row was written or removed. The table's lock guards it.
type changedKeys struct {
	bits      []uint64
	some, all bool
}

func (c *changedKeys) bit(key []byte) (word *uint64, bit uint64) {
	hash := maphash.Bytes(keySeed, key)
	return &c.bits[hash/64%uint64(len(c.bits))], 1 << (hash % 64)
}

func (c *changedKeys) mayHave(key []byte) bool {
	word, bit := c.bit(key)
	return c.all || *word&bit != 0
}

// noteChange records in the table's fillings that a row is written or removed. The caller holds mu.
func (t *table) noteChange(key []byte) {
	for _, c := range t.fillings {
		word, bit := c.bit(key)
		*word, c.some = *word|bit, true
	}
}

// noteClear is noteChange for all rows.
func (t *table) noteClear() {
	for _, c := range t.fillings {
		c.some, c.all = true, true
	}
}
