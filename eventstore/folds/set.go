package folds

import (
	"context"
	"encoding/json"
	"fmt"
	"hash/fnv"
	"log/slog"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/mirror"
)

// keyRecord begins the key of a fold's record in the control store. The name of the fold follows.
const keyRecord = "folds/"

// firstOID is the first of the numbers that tables of folds have in the place of an OID. Postgres counts OIDs up from
// 16384, one for each object ever made.
const firstOID = 1<<32 - 1<<16

// oidOf returns the number that the table of a fold gets, unless another one has it already. It is the same everywhere,
// so that plans can be compared.
func oidOf(name string) uint32 {
	h := fnv.New32a()
	h.Write([]byte(name))
	return firstOID + h.Sum32()%(1<<16)
}

// Owns reports whether a table is that of a fold.
func Owns(oid uint32) bool { return oid >= firstOID }

// record is what the control store has of a fold. It stays after the fold is not declared any more, so that no other
// fold gets its number.
type record struct {
	OID uint32 `json:"oid"`
	// Hash is that of the fold whose rows the table has, or is being filled with. It is empty when there is none.
	Hash string `json:"hash,omitempty"`
	// Events and LoadedAt identify the load of the event store that the rows are made of.
	Events   uint32        `json:"events,omitempty"`
	LoadedAt pglogrepl.LSN `json:"loaded_at,omitempty"`
}

// Set is the declared folds with their tables. Derive and Derives are those of ingest.Deriver.
type Set struct {
	control  control.Store
	registry *schemas.Registry
	mirror   *mirror.Mirror
	events   func() *row.Schema
	log      *slog.Logger
	tables   atomic.Pointer[[]*table] // replaced only between two deliveries
	wake     chan struct{}            // makes Run look at the tables
	retired  []uint32                 // tables of folds that are not declared any more

	mu      sync.Mutex
	records map[string]record // as stored, by name; also of folds that are not declared any more

	later map[string]int // see last
}

// table is a fold with its table. Fields that are not marked as safe may only be used by the pump, or by a function
// that it runs between two deliveries.
type table struct {
	*envelopes.Fold
	schema *row.Schema // registered
	record record
	live   bool // each event changes it
	// absent has the streams without a row, with the version of their last event. The fold ignores most of their
	// events, or the last one deleted the row.
	absent   map[string]int64
	log      *slog.Logger
	told     time.Time     // when the log was told last of an event that could not be applied
	failures atomic.Uint64 // events that could not be applied, each time that it was tried; safe
	built    atomic.Bool   // the table is complete; safe

	failedStream atomic.Pointer[string] // of some row with an error, or nil; safe
	searched     atomic.Bool            // failedStream is current; safe

	building  sync.Mutex                              // held during a build
	interrupt atomic.Pointer[context.CancelCauseFunc] // ends that build
	leaving   atomic.Bool                             // the fold is being replaced or removed, or was; safe
}

// Open registers the tables of compiled folds; there may be none. The tables do not change before Attach.
func Open(ctx context.Context, declared []*envelopes.Fold, store control.Store, registry *schemas.Registry, log *slog.Logger) (*Set, error) {
	records, err := readRecords(ctx, store)
	if err != nil {
		return nil, err
	}
	s := &Set{control: store, registry: registry, log: log, wake: make(chan struct{}, 1), records: records}
	for name, r := range records {
		if !slices.ContainsFunc(declared, func(f *envelopes.Fold) bool { return f.Name == name }) {
			s.retired = append(s.retired, r.OID)
		}
	}
	var tables []*table
	for _, f := range declared {
		t, err := s.register(ctx, f)
		if err != nil {
			return nil, err
		}
		tables = append(tables, t)
	}
	s.tables.Store(&tables)
	return s, nil
}

// register stores the number and the definition of a fold's table, and returns a table that events do not change yet.
func (s *Set) register(ctx context.Context, f *envelopes.Fold) (t *table, err error) {
	schema := *f.Schema()
	s.mu.Lock()
	t, schema.OID = &table{Fold: f, record: s.records[f.Name], absent: map[string]int64{}, log: s.log}, s.oidFor(f.Name, nil)
	s.mu.Unlock()
	if t.record.OID == 0 {
		if err := s.put(ctx, t, record{OID: schema.OID}); err != nil {
			return nil, err
		}
	}
	for _, had := range s.registry.Versions(schema.OID) {
		if had.QualifiedName() != schema.QualifiedName() {
			return nil, fmt.Errorf("table %d of fold %s is %s in the source: the two cannot be told apart", schema.OID, f.Name, had.QualifiedName())
		}
	}
	if t.schema, err = s.registry.Register(ctx, &schema); err != nil {
		return nil, fmt.Errorf("register the table of fold %s: %w", f.Name, err)
	}
	return t, nil
}

// oidFor returns the number that a fold's table has. A new fold gets one that is neither stored nor among taken. The
// caller holds mu.
func (s *Set) oidFor(name string, taken []uint32) uint32 {
	if r, known := s.records[name]; known {
		return r.OID
	}
	taken = slices.Clone(taken)
	for _, r := range s.records {
		taken = append(taken, r.OID)
	}
	oid := oidOf(name)
	for slices.Contains(taken, oid) {
		oid = firstOID + (oid+1)%(1<<16)
	}
	return oid
}

// all returns the present tables. The slice must not be changed.
func (s *Set) all() []*table {
	if tables := s.tables.Load(); tables != nil {
		return *tables
	}
	return nil
}

// find returns the table of the fold with a name, or nil.
func (s *Set) find(name string) *table {
	for _, t := range s.all() {
		if t.Name == name {
			return t
		}
	}
	return nil
}

// Definitions returns the definitions of the tables that folds will have. They are not registered, and serve to check
// views without a mirror.
func Definitions(declared []*envelopes.Fold) []*row.Schema {
	all := make([]*row.Schema, len(declared))
	for i, f := range declared {
		schema := *f.Schema()
		schema.OID = oidOf(f.Name)
		all[i] = &schema
	}
	return all
}

// Schemas returns the registered definitions of the folds' tables.
func (s *Set) Schemas() []*row.Schema {
	all := []*row.Schema{}
	for _, t := range s.all() {
		all = append(all, t.schema)
	}
	return all
}

// Derives implements ingest.Deriver.
func (s *Set) Derives(oid uint32) bool { return Owns(oid) }

// Attach connects the folds with their tables in the mirror. Call it when the mirror has caught up with the journal,
// and before the pump changes it. Tables that cannot be continued are dropped, and Run builds them again. events
// returns the table of the event store as it is captured at that time, or nil.
func (s *Set) Attach(m *mirror.Mirror, events func() *row.Schema) error {
	s.mirror, s.events = m, events
	for _, oid := range s.retired {
		// New events do not change this table. Its rows would be wrong if the fold were declared again.
		if err := m.DropTable(oid); err != nil {
			return err
		}
	}
	for _, t := range s.all() {
		t.live = s.current(t)
		if t.built.Store(t.live); t.live {
			continue
		}
		if err := m.DropTable(t.schema.OID); err != nil {
			return err
		}
	}
	return nil
}

// current reports whether a table is up to date: it has all streams of the present load of the event store, by the
// present declaration of the fold.
func (s *Set) current(t *table) bool {
	load, ok := s.load()
	return ok && s.mirror.Loaded(t.schema.OID) && t.record.Hash == t.Hash() && t.record.Events == load.Events && t.record.LoadedAt == load.LoadedAt
}

// load returns which load of the event store the mirror has. It reports false if none is complete.
func (s *Set) load() (record, bool) {
	events := s.events()
	if events == nil {
		return record{}, false
	}
	state, _, err := s.mirror.LoadState(events.OID)
	return record{Events: events.OID, LoadedAt: state.LoadedAt}, err == nil && state.Complete
}

func (s *Set) put(ctx context.Context, t *table, r record) error {
	text, err := json.Marshal(r)
	if err == nil {
		err = s.control.Put(ctx, keyRecord+t.Name, text)
	}
	if err != nil {
		return fmt.Errorf("write the state of fold %s: %w", t.Name, err)
	}
	t.record = r
	s.mu.Lock()
	defer s.mu.Unlock()
	s.records[t.Name] = r
	return nil
}
