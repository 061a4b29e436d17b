package mirror

import (
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/keyvalue"
	"github.com/lanternist/lanternist/internal/row"
)

// Schemas returns the version of a table that a stored row was written with. It must be safe for concurrent use.
type Schemas interface {
	Schema(id uint32) (*row.Schema, bool)
}

// Mirror is the local copy of the captured tables. Its methods may be called from any goroutine; see Begin,
// DropTable and the methods of loading for which of them wait for each other.
//
// Locks are taken in this order: writer, a table's mu (the batch holds those of all its tables), commit, posMu.
type Mirror struct {
	cfg     Config
	given   Config // without defaults
	schemas Schemas
	log     *slog.Logger
	db      keyvalue.DB
	lock    *pebble.Lock

	writer   sync.Mutex // held from Begin to Commit or Discard, and while tables or indexes are redefined
	expected records    // keys, while Batch.Expect has writer

	tablesMu sync.RWMutex
	tables   map[uint32]*table

	ensuring chan struct{}                // held while indexes are filled
	declared atomic.Pointer[declarations] // replaced under writer

	commit  sync.Mutex       // makes a batch and its position visible together; may be held across disk waits
	posMu   sync.Mutex       // locked after commit, and only briefly; pos and changed are written with both held
	pos     position         // read with either held
	changed broadcast.Signal // of the progress

	summaries summaries

	stored sync.Map // the arguments of SetStored, by OID
	doubts sync.Map // Doubt by OID; written under writer

	loads Loads            // guarded by writer; nil if no other mirror has the same loads
	clock func() time.Time // guarded by writer; see SetClock

	scratchMu sync.Mutex
	scratch   *Mirror // may be nil

	damage *damage

	failures atomic.Uint64 // of tables

	durable atomic.Uint64 // offset that has surely been persisted
	shared  atomic.Int64  // bytes that snapshots cache in sharedRows

	filesDir string // of files that are loaded (bulkfile.go)
	files    atomic.Uint64
}

// Open opens the mirror in cfg.Dir, or begins a new one. It returns ErrLocked when the folder is in use.
func Open(cfg Config, schemas Schemas, log *slog.Logger) (*Mirror, error) {
	given := cfg
	cfg = cfg.withDefaults()
	damage := newDamage()
	db, lock, err := openDB(cfg, damage, log)
	if err != nil {
		return nil, err
	}
	m := &Mirror{
		cfg: cfg, given: given, schemas: schemas, log: log, db: db, lock: lock, damage: damage,
		tables: map[uint32]*table{}, ensuring: make(chan struct{}, 1), clock: time.Now,
	}
	m.summaries.queue.added = make(chan struct{}, 1)
	if err := m.restore(); err != nil {
		return nil, errors.Join(fmt.Errorf("open mirror %s: %w", cfg.Dir, damagedAtOpen(err)), db.Close(), lock.Close())
	}
	return m, nil
}

// restore reads what is kept in memory.
func (m *Mirror) restore() error {
	if err := m.checkFormat(); err != nil {
		return err
	}
	if err := m.prepareFiles(); err != nil {
		return err
	}
	v, err := m.meta(metaPosition)
	if err != nil {
		return err
	}
	m.pos = position{whole: true}
	if v != nil {
		if m.pos, err = decodePosition(v); err != nil {
			return err
		}
	}
	if err := m.restoreTables(); err != nil {
		return err
	}
	if err := m.restoreDoubts(); err != nil {
		return err
	}
	if err := m.restoreIndexes(); err != nil {
		return err
	}
	if err := m.dropStoredSummaries(); err != nil {
		return err
	}
	m.durable.Store(uint64(m.pos.offset)) // Pebble has synced the log that it replayed to its tables
	return nil
}

// Close writes what is in memory to disk and releases the folder. Snapshots must be closed and the batch be over.
func (m *Mirror) Close() error {
	m.writer.Lock()
	defer m.writer.Unlock()
	var errs []error
	if err := m.db.Flush(); err != nil {
		errs = append(errs, fmt.Errorf("flush mirror: %w", err))
	}
	if err := m.db.Close(); err != nil {
		errs = append(errs, fmt.Errorf("close mirror: %w", err))
	}
	if err := m.lock.Close(); err != nil {
		errs = append(errs, fmt.Errorf("unlock mirror: %w", err))
	}
	return errors.Join(errs...)
}

// Position returns the offset of the last event applied. Catching up from the journal continues after it. It may be
// inside a large transaction.
func (m *Mirror) Position() event.Offset {
	m.posMu.Lock()
	defer m.posMu.Unlock()
	return m.pos.offset
}

// Sync makes everything that was committed durable, and returns DurableOffset. Before that, a crash of the machine, but
// not of the process, may take the mirror back to the previous DurableOffset.
func (m *Mirror) Sync() (event.Offset, error) {
	offset := m.Position()
	if err := keyvalue.Pebble(m.db).LogData([]byte("sync"), pebble.Sync); err != nil {
		return m.DurableOffset(), fmt.Errorf("sync mirror: %w", err)
	}
	broadcast.Raise(&m.durable, uint64(offset))
	return m.DurableOffset(), nil
}

// DurableOffset returns the offset up to which the mirror survives a crash of the machine. The journal must keep the
// events after it. Sync advances it.
func (m *Mirror) DurableOffset() event.Offset { return event.Offset(m.durable.Load()) }

// schema returns the registered schema with this ID.
func (m *Mirror) schema(id uint32) (*row.Schema, error) {
	s, ok := m.schemas.Schema(id)
	if !ok {
		return nil, fmt.Errorf("%w: %d, of a stored row", ErrUnknownSchema, id)
	}
	return s, nil
}
