package mirror

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// Snapshot is the mirror at one point in commit order. It may be used from several goroutines, and must be closed.
type Snapshot struct {
	m        *Mirror
	db       keyvalue.Reader
	progress Progress
	declared *declarations
	undone   *undone // what a Past shows in place of the snapshot; nil without a Past

	mu      sync.Mutex
	points  []keyvalue.Iterator // to be used again, for single keys
	cursors []*cursor           // to be used again
	scans   int                 // of whole tables, under way
	strayed int                 // how often no cursor was near the wanted key
	keys    sync.Pool           // *[]byte

	shared sharedRows
}

// Record is a row as it was written.
type Record struct {
	Schema *row.Schema   // the version of the table whose columns Row has; find them by name, as versions differ
	Row    row.Row       //
	LSN    pglogrepl.LSN // commit LSN of the transaction that wrote it, or the consistent point it was loaded at
}

// Snapshot takes a snapshot of the mirror as it is. Inside a large transaction it waits for its end.
func (m *Mirror) Snapshot(ctx context.Context) (*Snapshot, error) {
	s, err := broadcast.Await(ctx, m.trySnapshot, func(s *Snapshot) bool { return s != nil })
	if err != nil {
		return nil, fmt.Errorf("wait for the end of a large transaction: %w", err)
	}
	return s, nil
}

// trySnapshot takes a snapshot. Inside a transaction, it returns nil and a channel to wait on.
func (m *Mirror) trySnapshot() (*Snapshot, <-chan struct{}) {
	m.commit.Lock()
	defer m.commit.Unlock()
	if !m.pos.whole {
		return nil, m.changed.Next()
	}
	s := &Snapshot{m: m, db: m.db.NewSnapshot(), progress: m.pos.progress, declared: m.declared.Load()}
	s.keys.New = func() any { return new([]byte) }
	return s, nil
}

// Progress returns the progress of the mirror at which the snapshot was taken.
func (s *Snapshot) Progress() Progress { return s.progress }

// Close releases the snapshot. No visit may be under way.
func (s *Snapshot) Close() error {
	s.mu.Lock()
	defer s.mu.Unlock()
	var errs []error
	for _, it := range s.points {
		errs = append(errs, it.Close())
	}
	for _, c := range s.cursors {
		errs = append(errs, c.it.Close())
	}
	s.points, s.cursors = nil, nil
	s.shared.release(&s.m.shared)
	errs = append(errs, s.db.Close())
	return errors.Join(errs...)
}

// Get returns the row with this key (row.Schema.AppendKey), and reports whether there is one. The caller may keep the
// row.
func (s *Snapshot) Get(oid uint32, key []byte) (Record, bool, error) {
	var rec Record
	found, err := s.read(oid, key, func(v []byte) error {
		var err error
		rec, err = s.record(append(make([]byte, 0, len(v)), v...))
		return err
	})
	return rec, found && err == nil, err
}

// Visit visits the row with this key (row.Schema.AppendKey), if there is one, and reports whether there is. The
// record's row is valid only during the visit. An error of the visitor is returned as it is.
func (s *Snapshot) Visit(oid uint32, key []byte, visit func(key []byte, rec Record) error) (found bool, err error) {
	return s.read(oid, key, func(v []byte) error {
		rec, err := s.record(v)
		if err != nil {
			return err
		}
		return visit(key, rec)
	})
}

// read calls use with the bytes of a row, which are valid during the call, and reports whether there is one.
func (s *Snapshot) read(oid uint32, key []byte, use func(v []byte) error) (bool, error) {
	buf := s.keys.Get().(*[]byte)
	defer s.keys.Put(buf)
	*buf = append(appendPrefix((*buf)[:0], spaceRow, oid), key...)
	if s.undone != nil {
		if v, held, err := s.undone.get(oid, *buf); held || err != nil {
			if v == nil || err != nil {
				return false, err
			}
			return true, use(v)
		}
	}
	it, err := s.point()
	if err != nil {
		return false, err
	}
	if !it.SeekPrefixGE(*buf) {
		if err := it.Error(); err != nil {
			return false, fmt.Errorf("read row %s of table %d: %w", printKey(key), oid, closeWith(it, err))
		}
		s.release(it)
		return false, nil
	}
	v, err := it.ValueAndErr()
	if err == nil {
		err = use(v)
	}
	s.release(it)
	return true, err
}

// point returns an iterator for reading single keys, if possible one that was used before.
func (s *Snapshot) point() (keyvalue.Iterator, error) {
	s.mu.Lock()
	if n := len(s.points); n > 0 {
		defer s.mu.Unlock()
		it := s.points[n-1]
		s.points = s.points[:n-1]
		return it, nil
	}
	s.mu.Unlock()
	return s.db.Iterate(nil, nil)
}

func (s *Snapshot) record(v []byte) (Record, error) {
	rec, err := decodeRecord(v)
	if err != nil {
		return Record{}, err
	}
	schema, err := s.m.schema(rec.schema)
	if err != nil {
		return Record{}, err
	}
	return Record{Schema: schema, Row: rec.row, LSN: rec.lsn}, nil
}

// Lookup visits the rows whose columns of ix have these values (row.AppendColumns), in the order of their keys.
// key and the record's row are valid only during the visit. A visitor's ErrStop ends the lookup without error.
// It returns ErrNoIndex when ix is not one that EnsureIndexes had built before the snapshot.
func (s *Snapshot) Lookup(ix Index, values []byte, visit func(key []byte, rec Record) error) error {
	return s.LookupKeys(ix, values, func(key []byte) error { return s.visitRowOfEntry(ix, key, visit) })
}

func (s *Snapshot) visitRowOfEntry(ix Index, key []byte, visit func(key []byte, rec Record) error) error {
	if s.undone != nil {
		s.undone.byEntry = true
	}
	found, err := s.Visit(ix.OID, key, visit)
	if err == nil && !found {
		return fmt.Errorf("%w: index %v has an entry for row %s, which does not exist", ErrCorrupt, ix, printKey(key))
	}
	return err
}

// LookupKeys is Lookup for the keys only: it reads no rows.
func (s *Snapshot) LookupKeys(ix Index, values []byte, visit func(key []byte) error) error {
	have, err := s.indexFor(ix, values)
	if err != nil {
		return err
	}
	if have.Several() {
		return s.lookupSeveral(have, values, visit)
	}
	return s.visitEntries(have, values, visit)
}

// indexFor returns the declared index in which to look up some values.
func (s *Snapshot) indexFor(ix Index, values []byte) (*index, error) {
	have := s.m.find(s.declared, ix)
	if have == nil {
		return nil, fmt.Errorf("%w: %v", ErrNoIndex, ix)
	}
	if rest := skipParts(values, len(ix.Columns)); rest == nil || len(rest) > 0 {
		return nil, fmt.Errorf("look up %v: want the values of %d columns, got %q", ix, len(ix.Columns), values)
	}
	return have, nil
}

// visitEntries visits the keys of the rows that have an entry with these values.
func (s *Snapshot) visitEntries(ix *index, values []byte, visit func(key []byte) error) error {
	return s.visitExcerpts(ix, values, func(key, _ []byte) error { return visit(key) })
}

// visitExcerpts is visitEntries with the value of each entry.
func (s *Snapshot) visitExcerpts(ix *index, values []byte, visit func(key, excerpt []byte) error) error {
	buf := s.keys.Get().(*[]byte)
	defer s.keys.Put(buf)
	*buf = append(appendPrefix((*buf)[:0], spaceIndex, ix.ID), values...)
	n := len(*buf)
	*buf = appendAfter(*buf, *buf)
	return s.visit(ix.OID, (*buf)[:n:n], (*buf)[n:], func(key, value []byte) error { return visit(key[n:], value) })
}

// Scan visits the table's rows whose keys begin with prefix, or all when it is nil, in the order of their keys. key and
// the record's row are valid only during the visit. A visitor's ErrStop ends the scan without error.
func (s *Snapshot) Scan(oid uint32, prefix []byte, visit func(key []byte, rec Record) error) error {
	if prefix == nil {
		s.scanning(1)
		defer s.scanning(-1)
	}
	buf := s.keys.Get().(*[]byte)
	defer s.keys.Put(buf)
	*buf = append(appendPrefix((*buf)[:0], spaceRow, oid), prefix...)
	n := len(*buf)
	*buf = appendAfter(*buf, *buf)
	err := s.visit(oid, (*buf)[:n:n], (*buf)[n:], func(key, value []byte) error {
		rec, err := s.record(value)
		if err != nil {
			return fmt.Errorf("row %s: %w", printKey(key[prefixLen:]), err)
		}
		return visit(key[prefixLen:], rec)
	})
	if err != nil {
		return fmt.Errorf("scan table %d: %w", oid, err)
	}
	return nil
}

// visit goes through the keys of a table from lower up to upper.
func (s *Snapshot) visit(oid uint32, lower, upper []byte, each func(key, value []byte) error) error {
	c, near, err := s.cursor(lower)
	if err != nil {
		return err
	}
	c.begin(lower, upper, near)
	if s.undone == nil {
		err = c.forward(nil, each)
	} else {
		err = s.undone.merge(oid, c, lower, upper, each)
	}
	if failed := c.end(); failed != nil {
		return closeWith(c.it, failed)
	}
	s.keepCursor(c)
	if errors.Is(err, ErrStop) {
		return nil
	}
	return err
}

func (s *Snapshot) release(it keyvalue.Iterator) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.points = append(s.points, it)
}

// Count returns about how many rows the table has. It is exact, except for what happens while the table is being
// loaded.
func (s *Snapshot) Count(oid uint32) (int64, error) {
	v, err := readValue(s.db, spaceKey(spaceCount, oid, nil))
	switch {
	case err != nil:
		return 0, fmt.Errorf("count table %d: %w", oid, err)
	case v == nil:
		return 0, nil
	case len(v) != 8:
		return 0, fmt.Errorf("%w: count of table %d", ErrCorrupt, oid)
	}
	return int64(binary.BigEndian.Uint64(v)), nil
}
