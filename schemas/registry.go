package schemas

import (
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/control"
)

// The keys of the registry in the control store.
const (
	prefix       = "schemas/"       // + ID in ten digits: a definition
	latestPrefix = "schema-latest/" // + relation OID in ten digits: the ID that was registered last
)

// Registry holds all definitions. It is safe for concurrent use; reads take no lock.
type Registry struct {
	store control.Store
	mu    sync.Mutex // held by Register
	known atomic.Pointer[definitions]
	seen  atomic.Pointer[func(*row.Schema)]

	follows bool // another process registers: see Follow; guarded by mu
}

// OnNew sets a function that is called with each new definition, before Register returns the definition. So no row of
// it is stored anywhere yet. f must not call Register.
func (r *Registry) OnNew(f func(*row.Schema)) { r.seen.Store(&f) }

// definitions is an immutable state of the registry.
type definitions struct {
	byID   []*row.Schema            // index is the ID; 0 is nil
	tables map[uint32][]*row.Schema // by relation OID, in order of their IDs
	latest map[uint32]*row.Schema   // by relation OID, the one registered last

	renames []row.Rename

	use     Use      // may be nil
	storing sync.Map // caches a storage for each *row.Schema

	ends       map[uint32][]eraEnd        // by OID and era
	endsByName map[row.TableName][]eraEnd // by the last name of the table
}

// Open reads what the store holds.
func Open(ctx context.Context, store control.Store) (*Registry, error) {
	known := &definitions{byID: []*row.Schema{nil}, tables: map[uint32][]*row.Schema{}, latest: map[uint32]*row.Schema{}}
	if err := known.read(ctx, store); err != nil {
		return nil, err
	}
	r := &Registry{store: store}
	r.known.Store(known)
	return r, nil
}

// read adds the stored definitions that d does not have, and reads which one is the latest of each table.
func (d *definitions) read(ctx context.Context, store control.Store) error {
	// These are read first, because they must not name a definition that another process stores during the call.
	latest, had := map[string]string{}, len(d.byID)
	err := store.List(ctx, latestPrefix, func(key string, value []byte) error {
		latest[key] = string(value)
		return nil
	})
	if err == nil {
		err = control.ListAfter(ctx, store, prefix, schemaKey(uint32(len(d.byID)-1)), d.addStored)
	}
	if err == nil && len(d.byID) > had {
		err = d.readEnds(ctx, store, d.byID[had:])
	}
	if err != nil {
		return fmt.Errorf("read schemas: %w", err)
	}
	for key, value := range latest {
		id, err := strconv.ParseUint(value, 10, 32)
		if err != nil || id == 0 || id >= uint64(len(d.byID)) {
			return fmt.Errorf("read schemas: %s names schema %q, which does not exist: the control store is damaged", key, value)
		}
		if s := d.byID[id]; s.Era == d.latest[s.OID].Era { // the first definition of an era is stored before this key
			d.latest[s.OID] = s
		}
	}
	return nil
}

// addStored adds an entry of the control store, which must have the next ID.
func (d *definitions) addStored(key string, value []byte) error {
	s := new(row.Schema)
	if err := json.Unmarshal(value, s); err != nil {
		return fmt.Errorf("%s: %w", key, err)
	}
	if want := len(d.byID); s.ID != uint32(want) || key != schemaKey(s.ID) {
		return fmt.Errorf("%s holds schema %d, want %d: the control store is damaged", key, s.ID, want)
	}
	d.add(s)
	return nil
}

// schemaKey returns the control store's key of a schema. Ten digits hold every uint32, so key order is ID order.
func schemaKey(id uint32) string { return fmt.Sprintf("%s%010d", prefix, id) }

// latestKey returns the control store's key of the definition that was registered last for a table.
func latestKey(oid uint32) string { return fmt.Sprintf("%s%010d", latestPrefix, oid) }

// add puts s, whose ID is the next, into d.
func (d *definitions) add(s *row.Schema) {
	if r, renamed := renameOf(s, d.tables[s.OID]); renamed {
		d.renames = append(d.renames, r)
	}
	d.byID = append(d.byID, s)
	d.tables[s.OID] = append(d.tables[s.OID], s)
	d.latest[s.OID] = s
}

// clone copies d so that adding to the copy does not change d.
func (d *definitions) clone() *definitions {
	c := &definitions{byID: slices.Clone(d.byID), tables: make(map[uint32][]*row.Schema, len(d.tables)+1), latest: maps.Clone(d.latest)}
	c.renames, c.ends, c.endsByName, c.use = slices.Clip(d.renames), d.ends, d.endsByName, d.use
	for oid, list := range d.tables {
		c.tables[oid] = slices.Clip(list)
	}
	return c
}

// Schema returns the definition with the given ID. It takes no lock and does not allocate.
func (r *Registry) Schema(id uint32) (*row.Schema, bool) {
	byID := r.known.Load().byID
	if id == 0 || uint64(id) >= uint64(len(byID)) {
		return nil, false
	}
	return byID[id], true
}

// Register returns the registered definition that is identical to s, with its ID and Version. When there is none it
// makes one and stores it before returning. The ID and Version of s itself are ignored, and s is not kept. Latest then
// returns the same definition, even if it is an old one because a change was taken back.
func (r *Registry) Register(ctx context.Context, s *row.Schema) (*row.Schema, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	known := r.known.Load()
	return r.register(ctx, known.withSwitches(withMissing(s, known.current(s.OID)), nil))
}

// register is Register for a complete definition. The caller holds mu.
func (r *Registry) register(ctx context.Context, s *row.Schema) (*row.Schema, error) {
	known := r.known.Load()
	if r.follows {
		return known.latestLike(s)
	}
	for _, old := range known.current(s.OID) {
		if !identical(old, s) {
			continue
		}
		if err := r.complete(ctx, old, s); err != nil { // also one with other details, because rows refer to it
			return nil, err
		}
	}
	known = r.known.Load()
	if latest := known.latest[s.OID]; latest != nil && !r.Ended(latest) && identical(latest, s) && sameDetails(latest, s) {
		return latest, nil
	}
	for _, old := range known.current(s.OID) {
		if identical(old, s) && sameDetails(old, s) {
			return old, r.setLatest(ctx, known.clone(), old)
		}
	}
	added := clone(s)
	added.ID, added.Era = uint32(len(known.byID)), len(known.ends[s.OID])
	added.Version = versionOf(known.tables[s.OID], s)
	if err := jsonrecord.Write(ctx, r.store, schemaKey(added.ID), added); err != nil {
		return nil, fmt.Errorf("register schema %d of %s: %w", added.ID, s.QualifiedName(), err)
	}
	next := known.clone()
	next.add(added)
	r.known.Store(next) // it is stored: its ID must not be given again, even if what follows fails
	if f := r.seen.Load(); f != nil {
		(*f)(added)
	}
	if len(next.tables[s.OID]) == 1 {
		return added, nil // the only one is the last one
	}
	return added, r.setLatest(ctx, next.clone(), added)
}

// complete adds to a stored definition what only the identical s has: that the table is partitioned, and the values
// that its older rows have in added columns. Older releases did not store that. The definition keeps its ID.
func (r *Registry) complete(ctx context.Context, old, s *row.Schema) error {
	completed := clone(old)
	completed.Partitioned = old.Partitioned || s.Partitioned
	for i := range completed.Columns {
		if c := &completed.Columns[i]; c.Missing == nil {
			c.Missing = s.Columns[i].Missing
		}
	}
	if completed.Partitioned == old.Partitioned && slices.EqualFunc(completed.Columns, old.Columns, sameMissing) {
		return nil
	}
	if err := jsonrecord.Write(ctx, r.store, schemaKey(old.ID), completed); err != nil {
		return fmt.Errorf("complete schema %d of %s: %w", old.ID, old.QualifiedName(), err)
	}
	next := r.known.Load().clone()
	next.byID[old.ID] = completed
	next.tables[old.OID] = slices.Clone(next.tables[old.OID])
	next.tables[old.OID][slices.Index(next.tables[old.OID], old)] = completed
	if next.latest[old.OID] == old {
		next.latest[old.OID] = completed
	}
	r.known.Store(next)
	return nil
}

// setLatest records s as the definition that was registered last for its table, in the store and in next. next then
// becomes the state.
func (r *Registry) setLatest(ctx context.Context, next *definitions, s *row.Schema) error {
	if err := r.store.Put(ctx, latestKey(s.OID), strconv.AppendUint(nil, uint64(s.ID), 10)); err != nil {
		return fmt.Errorf("register schema %d of %s: %w", s.ID, s.QualifiedName(), err)
	}
	next.latest[s.OID] = s
	r.known.Store(next)
	return nil
}

// versionOf returns the version for a new definition: that of a definition with the same columns, else the next.
func versionOf(versions []*row.Schema, s *row.Schema) int {
	highest := 0
	for _, version := range slices.Backward(versions) {
		if sameColumns(version.Columns, s.Columns) {
			return version.Version
		}
		highest = max(highest, version.Version)
	}
	return highest + 1
}

// Latest returns the definition of a table that was registered last.
func (r *Registry) Latest(oid uint32) (*row.Schema, bool) {
	s, ok := r.known.Load().latest[oid]
	return s, ok
}

// Versions returns every definition with an OID, of all eras, in the order in which they were first registered.
func (r *Registry) Versions(oid uint32) []*row.Schema {
	return slices.Clone(r.known.Load().tables[oid])
}

// Tables returns the latest definition of each table, sorted by qualified name.
func (r *Registry) Tables() []*row.Schema {
	known := r.known.Load()
	tables := make([]*row.Schema, 0, len(known.latest))
	for _, s := range known.latest {
		tables = append(tables, s)
	}
	slices.SortFunc(tables, func(a, b *row.Schema) int {
		return cmp.Or(cmp.Compare(a.QualifiedName(), b.QualifiedName()), cmp.Compare(a.OID, b.OID))
	})
	return tables
}

// identical reports whether the stored definition old and s are the same, apart from ID, version and what
// sameDetails compares. It also ignores what older releases did not store for partitioned tables: that they are
// partitioned, and Missing. Neither changes for an OID and the number of a column.
func identical(old, s *row.Schema) bool {
	return old.OID == s.OID && old.Namespace == s.Namespace && old.Name == s.Name && old.Identity == s.Identity && old.Width == s.Width &&
		slices.Equal(old.Key, s.Key) && sameColumns(old.Columns, s.Columns) &&
		slices.EqualFunc(old.Columns, s.Columns, func(a, b row.Column) bool {
			return a.Number == b.Number && (sameMissing(a, b) || a.Missing == nil && a.Number != 0 && s.Partitioned)
		})
}

// sameMissing reports whether older rows have the same value in both columns.
func sameMissing(a, b row.Column) bool {
	return (a.Missing == nil) == (b.Missing == nil) && (a.Missing == nil || *a.Missing == *b.Missing)
}

// withMissing returns s with the values of older rows that an earlier definition has for a column. The server forgets
// these values when it rewrites the table, but rows that were stored here before still do not have the column.
func withMissing(s *row.Schema, earlier []*row.Schema) *row.Schema {
	with := s
	for i := range s.Columns {
		c := &s.Columns[i]
		if c.Number == 0 || c.Missing != nil {
			continue
		}
		for _, old := range slices.Backward(earlier) {
			at := slices.IndexFunc(old.Columns, func(have row.Column) bool { return have.Number == c.Number })
			if at < 0 || old.Columns[at].Missing == nil || old.Columns[at].Type.Class != c.Type.Class {
				continue
			}
			if with == s {
				with = clone(s)
			}
			with.Columns[i].Missing = old.Columns[at].Missing
			break
		}
	}
	return with
}

// sameColumns reports whether rows of both definitions have the same columns in the same order. A column that was
// dropped and added again is another one, if the numbers are known.
func sameColumns(a, b []row.Column) bool {
	return slices.EqualFunc(a, b, func(a, b row.Column) bool {
		return a.Name == b.Name && a.NotNull == b.NotNull && a.Switches == b.Switches && sameType(&a.Type, &b.Type) &&
			(a.Number == b.Number || a.Number == 0 || b.Number == 0)
	})
}

// sameType compares types with their elements.
func sameType(a, b *row.Type) bool {
	if a == nil || b == nil {
		return a == b
	}
	return a.OID == b.OID && a.Mod == b.Mod && a.Name == b.Name && a.Class == b.Class && a.Delim == b.Delim && sameType(a.Elem, b.Elem)
}

// clone copies a definition so that no one else can change it.
func clone(s *row.Schema) *row.Schema {
	c := *s
	c.Key = slices.Clone(s.Key)
	c.Columns = slices.Clone(s.Columns)
	for i := range c.Columns {
		c.Columns[i].Type.Elem = cloneType(c.Columns[i].Type.Elem)
	}
	return &c
}

// cloneType copies an element type.
func cloneType(t *row.Type) *row.Type {
	if t == nil {
		return nil
	}
	c := *t
	c.Elem = cloneType(t.Elem)
	return &c
}
