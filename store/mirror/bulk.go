package mirror

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/cockroachdb/pebble/v2"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

const (
	// bulkBytes is how many bytes a Bulk collects before it writes them to disk.
	bulkBytes = 16 << 20
	// bulkBytesMin is the least number of bytes that is worth a file of its own: a file costs some syncs of the disk.
	bulkBytesMin = 256 << 10
	// loadBytes is about how many bytes are loaded row by row each time the table is locked.
	loadBytes = 512 << 10
	// severalFactor divides bulkBytes if a row can have many entries in one index. These entries take many times the
	// memory of their row.
	severalFactor = 16
)

// Bulk loads many rows with the same result as Load, but faster. It sorts the rows and writes them as files, which the
// database ingests, bypassing its log and its memtables. Rows that are already in the mirror, or that the stream has
// changed or removed, are loaded as Load does.
//
// A Bulk is not safe for concurrent use. Several may load different rows of a table at once; they and the stream block
// each other only for moments.
type Bulk struct {
	m      *Mirror
	t      *table
	schema *row.Schema
	point  pglogrepl.LSN

	sorter  *sorter
	rows    *records // the sorter's buffer
	entries *records // of one index
	known   []bool   // by sorted row: true if it is loaded as by Load, not through a file
	fresh   int      // how many are not known
	key     []byte
	spent   BulkSpent

	// The state of the table at the beginning of a flush.
	load    *loading
	watch   *watch
	indexes []*index
	plan    *plan
}

// BulkSpent has the time that a Bulk has spent, by kind of work.
type BulkSpent struct {
	Waiting   time.Duration // for the stream, for other loads, and for compactions
	Writing   time.Duration // files
	Ingesting time.Duration // files into the database
	Loading   time.Duration // rows one by one, and waiting for it
	OneByOne  int           // rows
}

// buffers has the buffers of closed Bulks. They are dropped when they have not been needed for a while.
var buffers = sync.Pool{New: func() any { return &records{} }}

// Bulk begins the load of rows from a snapshot; see Load. It must be closed.
func (m *Mirror) Bulk(oid uint32, schema *row.Schema, consistentPoint pglogrepl.LSN) *Bulk {
	s := m.newSorter(m.cfg.bulkBytes)
	return &Bulk{m: m, t: m.table(oid), schema: schema, point: consistentPoint, sorter: s, rows: s.buffer, entries: buffers.Get().(*records)}
}

// Close discards the rows that have not been flushed.
func (b *Bulk) Close() {
	if err := b.sorter.close(); err != nil {
		b.m.log.Warn("file of a load not closed", "err", err)
	}
	b.entries.reset()
	buffers.Put(b.entries)
	b.rows, b.entries = nil, nil
}

// Spent returns how the time was spent so far.
func (b *Bulk) Spent() BulkSpent { return b.spent }

// Add adds rows. The caller may reuse them after it has returned. Some or all of the rows may then be in the mirror;
// after Flush all are.
func (b *Bulk) Add(ctx context.Context, rows []row.Row) error {
	most := b.m.cfg.bulkBytes
	if slices.ContainsFunc(b.m.declared.Load().Indexes, func(ix *index) bool { return ix.OID == b.t.oid && ix.Several() }) {
		most = max(most/severalFactor, min(most, b.m.cfg.bulkBytesMin))
	}
	b.sorter.most = most
	for _, r := range rows {
		if r.HasUnchanged() {
			return b.wrap(fmt.Errorf("%w: rows of a snapshot must have all values", ErrUnknownValue))
		}
		key, ok := b.schema.AppendKey(appendPrefix(b.key[:0], spaceRow, b.t.oid), r)
		if b.key = key; !ok {
			return b.wrap(fmt.Errorf("%w: a row's key is null", ErrNoKey))
		}
		stored{lsn: loadedLSN(b.schema, b.point), schema: b.schema.ID}.put(b.rows.add(key, recordHeader, r))
		if b.rows.bytes >= most {
			if err := b.makeRoom(ctx); err != nil {
				return err
			}
		}
	}
	return nil
}

// makeRoom empties the buffer. If the rows arrived in key order, it loads them. Otherwise it writes them to disk until
// Flush, because their file would overlap the next one, and the database would merge the files several times.
func (b *Bulk) makeRoom(ctx context.Context) error {
	if b.sorter.file == nil && b.rows.isSorted() {
		return b.Flush(ctx)
	}
	began := time.Now()
	defer func() { b.spent.Writing += time.Since(began) }()
	return b.wrap(b.sorter.writeRun())
}

// Flush loads the added rows into the mirror. Like Load it does not make them durable.
func (b *Bulk) Flush(ctx context.Context) (err error) {
	for last := false; !last && err == nil; {
		began := time.Now()
		_, last, err = b.sorter.next()
		b.spent.Writing += time.Since(began)
		if err == nil && len(b.rows.items) > 0 {
			err = b.flush(ctx)
		}
		if err == nil && !last {
			err = context.Cause(ctx)
		}
	}
	return b.wrap(errors.Join(err, b.sorter.reset()))
}

func (b *Bulk) wrap(err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("load rows of %s at %s: %w", b.schema.QualifiedName(), b.point, err)
}

// flush loads the sorted rows in memory.
func (b *Bulk) flush(ctx context.Context) error {
	if b.rows.bytes < b.m.cfg.bulkBytesMin {
		return b.oneByOne(func(int) bool { return true })
	}
	defer b.end()
	if err := b.begin(); err != nil {
		return err
	}
	if b.fresh < len(b.rows.items) {
		if err := b.oneByOne(func(i int) bool { return b.known[i] }); err != nil {
			return err
		}
	}
	if b.fresh == 0 {
		return nil
	}
	files, err := b.write()
	if err != nil {
		return err
	}
	defer func() { b.m.removeFiles(files) }()
	if err := b.awaitCompactions(ctx); err != nil {
		return err
	}
	if b.m.cfg.beforeIngest != nil {
		b.m.cfg.beforeIngest()
	}
	files, err = b.ingest(ctx, files)
	return err
}

// begin marks the rows that the mirror may already know: those whose key has a row or a tombstone. That covers every
// row that the stream has changed, and every former key of a row with unchanged values. From then on, b.watch collects
// the keys that the stream changes.
func (b *Bulk) begin() error {
	began := time.Now()
	b.t.mu.Lock()
	b.spent.Waiting += time.Since(began)
	rows, tombstones, err := b.startWatch()
	b.t.mu.Unlock()
	if err != nil {
		return err
	}
	if err = closeWith(rows, b.marks(rows, spaceRow)); err == nil {
		err = b.marks(tombstones, spaceTombstone)
	}
	return closeWith(tombstones, err)
}

// startWatch opens iterators over the rows and tombstones of the table, and registers b.watch. The caller holds the table's
// lock, so no batch that has changed the table is in progress.
func (b *Bulk) startWatch() (rows, tombstones keyvalue.Iterator, err error) {
	if err := b.t.mayLoad(b.point); err != nil {
		return nil, nil, err
	}
	b.known = slices.Grow(b.known[:0], len(b.rows.items))[:len(b.rows.items)]
	clear(b.known)
	b.fresh = len(b.known)
	b.load, b.indexes, b.plan = b.t.load, b.t.indexes, b.t.planOf(b.schema)
	if rows, err = b.m.db.Iterate(bounds(spaceRow, b.t.oid)); err != nil {
		return nil, nil, err
	}
	if tombstones, err = b.m.db.Iterate(bounds(spaceTombstone, b.t.oid)); err != nil {
		return nil, nil, closeWith(rows, err)
	}
	b.watch = &watch{}
	b.load.watches = append(b.load.watches, b.watch)
	return rows, tombstones, nil
}

// marks marks the rows whose keys are in space s, which it iterates over. It seeks from one existing key to the next,
// so its cost depends on how many keys there are between the rows.
func (b *Bulk) marks(it keyvalue.Iterator, s space) error {
	var at []byte
	for i := 0; i < len(b.known); {
		at = append(at[:0], b.rows.key(b.rows.items[i])...)
		at[0] = byte(s)
		if !it.SeekGE(at) {
			return it.Error()
		}
		found := it.Key()[prefixLen:]
		c := -1
		for ; i < len(b.known) && c < 0; i++ {
			if c = bytes.Compare(b.rows.key(b.rows.items[i])[prefixLen:], found); c == 0 {
				b.mark(i)
			}
		}
		if c > 0 {
			i-- // this row is after the found key and needs its own seek
		}
	}
	return it.Error()
}

func (b *Bulk) mark(i int) {
	if !b.known[i] {
		b.known[i] = true
		b.fresh--
	}
}

// changed marks the rows that the stream has changed since begin, and returns their indexes.
func (b *Bulk) changed() (places []int) {
	for _, k := range b.watch.keys {
		b.key = append(appendPrefix(b.key[:0], spaceRow, b.t.oid), k...)
		if i, ok := b.rows.find(b.key); ok && !b.known[i] {
			b.mark(i)
			places = append(places, i)
		}
	}
	return places
}

// end removes b.watch from the table, so that it does not collect keys any more.
func (b *Bulk) end() {
	if b.watch == nil {
		return
	}
	b.t.mu.Lock()
	defer b.t.mu.Unlock()
	b.load.watches = slices.DeleteFunc(b.load.watches, func(w *watch) bool { return w == b.watch })
	b.load, b.watch, b.indexes, b.plan = nil, nil, nil, nil
}

// oneByOne loads the chosen rows as Load does, some at a time.
func (b *Bulk) oneByOne(chosen func(i int) bool) error {
	began := time.Now()
	defer func() { b.spent.Loading += time.Since(began) }()
	var rows []row.Row
	size := 0
	for i, it := range b.rows.items {
		if chosen(i) {
			value := b.rows.value(it)
			rows = append(rows, row.Row(value[recordHeader:]))
			size += len(value)
			b.spent.OneByOne++
		}
		if size < loadBytes && i < len(b.rows.items)-1 || len(rows) == 0 {
			continue
		}
		if err := b.m.Load(b.t.oid, b.schema, b.point, rows); err != nil {
			return err
		}
		rows, size = rows[:0], 0
	}
	return nil
}

// awaitCompactions waits while too many files overlap at the top of the database, until compactions have merged them.
func (b *Bulk) awaitCompactions(ctx context.Context) error {
	began := time.Now()
	defer func() { b.spent.Waiting += time.Since(began) }()
	for keyvalue.Pebble(b.m.db).Metrics().Levels[0].Sublevels >= l0Crowded {
		if err := backoff.Sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

// ingest ingests the files into the database, and loads the rows that the stream has changed since begin. It returns the
// files that are left.
func (b *Bulk) ingest(ctx context.Context, files []string) ([]string, error) {
	t, began := b.t, time.Now()
	t.mu.Lock()
	defer t.mu.Unlock()
	b.spent.Waiting += time.Since(began)
	if t.load != b.load {
		return files, fmt.Errorf("%w: it was restarted or has ended", ErrNotLoading)
	}
	if err := t.mayLoad(b.point); err != nil {
		return files, err
	}
	if b.point <= t.state.TruncatedAt {
		return files, nil // a later TRUNCATE has removed all rows of the snapshot
	}
	changed := b.changed()
	if len(changed) > 0 || !slices.EqualFunc(b.indexes, t.indexes, func(a, b *index) bool { return a.ID == b.ID }) {
		b.m.removeFiles(files)
		b.indexes, b.plan = t.indexes, t.planOf(b.schema)
		var err error
		if files, err = b.write(); err != nil {
			return nil, err
		}
	}
	if err := b.m.noteUnindexed(t); err != nil {
		return files, err
	}
	t.load.loads(b.point)
	return b.commit(ctx, files, changed)
}

// commit ingests the files, and loads the other rows. A crash in between leaves a range that is not finished.
func (b *Bulk) commit(ctx context.Context, files []string, others []int) ([]string, error) {
	kv := b.m.db.NewBatch()
	defer kv.Close()
	s := &b.t.stage
	s.begin(kv, &arena{})
	committed := false
	defer func() { s.end(committed) }()
	p, err := s.plan(b.schema)
	if err != nil {
		return files, err
	}
	for _, i := range others {
		it := b.rows.items[i]
		rec := stored{lsn: loadedLSN(b.schema, b.point), schema: b.schema.ID, row: row.Row(b.rows.value(it)[recordHeader:])}
		if err := s.loadRow(p, b.rows.key(it)[prefixLen:], rec); err != nil {
			return files, fmt.Errorf("row %s: %w", printKey(b.rows.key(it)[prefixLen:]), err)
		}
	}
	s.total += int64(b.fresh)
	if err := s.seal(); err != nil {
		return files, err
	}
	began := time.Now()
	if len(files) > 0 {
		if err := b.m.db.Ingest(context.WithoutCancel(ctx), files); err != nil {
			return files, fmt.Errorf("ingest %d files: %w", len(files), err)
		}
		files = nil
	}
	b.spent.Ingesting += time.Since(began)
	if b.m.cfg.afterIngest != nil {
		b.m.cfg.afterIngest()
	}
	if err := kv.Commit(pebble.NoSync); err != nil {
		return files, err
	}
	committed = true
	return files, nil
}
