package mirror

import (
	"bytes"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/RaduBerinde/btreemap"
	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/internal/row"
)

// ErrNotKnown is wrapped by the errors of reading a table whose state at the time of a Past is not known.
var ErrNotKnown = errors.New("what the table was then is not known")

// Past shows a snapshot as of an earlier time: it undoes the changes of some tables in memory, the newest first. All
// methods of the snapshot then show these tables as they were before the last undone change, and all others as they
// are. A Past is not safe for concurrent use. The caller must still close the snapshot.
type Past struct {
	*Snapshot
	bytes    int
	loadedAt pglogrepl.LSN // the newest of all tables'
	loadedBy time.Time     // the newest of all tables'; zero if one is unknown
	key      []byte
	entry    []byte
	offset   event.Offset // of the change that is being undone
}

// undone has what a Past shows in place of the snapshot. The keys are those of the database; a nil value means that the
// key does not exist.
type undone struct {
	entries any // see entriesOf
	tables  map[uint32]*undoneTable
	lookups []Lookup
	sought  map[string]bool // the keys and prefixes of lookups
	byEntry bool            // the next row is read for an entry of an index, whose lookup covers it
}

type undoneEntry struct {
	value  []byte
	offset event.Offset // of the oldest undone change of the key
}

// Lookup is a read of the rows of a table that have certain values.
type Lookup struct {
	OID    uint32
	index  *index // nil for a prefix of the primary key
	values [][]byte
}

// Values returns the texts that such rows have in a definition of the table, by the index of their column. Columns
// that the lookup compares in another form are missing. The text of a null is empty.
func (l Lookup) Values(s *row.Schema) map[int]string {
	values := map[int]string{}
	for i, text := range l.values {
		switch {
		case l.index == nil && i < len(s.Key):
			values[s.Key[i]] = string(text)
		case l.index != nil && !l.index.Several() && l.index.Form(i).Plain():
			values[l.index.origins(s)[i].at] = string(text)
		}
	}
	return values
}

// Lookups returns the different lookups of the Past's tables so far, the oldest first. The result of a lookup only
// depends on the changes whose row has its values, before or after. Other changes need not be undone for it.
func (p *Past) Lookups() []Lookup { return p.undone.lookups }

// note records the lookup of a key of the database, or of a prefix.
func (u *undone) note(oid uint32, key []byte) {
	if u.tables[oid] == nil || u.sought[string(key)] {
		return
	}
	l := Lookup{OID: oid, values: row.SplitKey(bytes.Clone(key[prefixLen:]))}
	for _, ix := range u.tables[oid].indexes {
		if bytes.HasPrefix(key, appendPrefix(nil, spaceIndex, ix.ID)) {
			l.index = ix
		}
	}
	u.sought[string(key)], u.lookups = true, append(u.lookups, l)
}

// entriesOf returns u.entries with its concrete type. A field of that type would make every importer compile its
// methods again. An interface with these methods would move the visitors of all scans to the heap.
func entriesOf(u *undone) *btreemap.BTreeMap[[]byte, undoneEntry] {
	return u.entries.(*btreemap.BTreeMap[[]byte, undoneEntry])
}

// undoneTable is a table whose changes are undone.
type undoneTable struct {
	name     string
	loadedAt pglogrepl.LSN
	indexes  []*index
	origins  map[*row.Schema][][]origin // of each index
	unknown  error                      // why its rows are not known any more; nil while they are
}

func (t *undoneTable) isKnown() bool { return t.unknown == nil }

// entryBytes is about what an entry takes in memory beside its key and value.
const entryBytes = 64

// Past returns a Past for these tables, which must be loaded. Nothing else may read the snapshot from then on.
func (s *Snapshot) Past(oids []uint32) (*Past, error) {
	p := &Past{Snapshot: s}
	timed := true
	u := &undone{entries: btreemap.New[[]byte, undoneEntry](32, bytes.Compare), tables: map[uint32]*undoneTable{}, sought: map[string]bool{}}
	for _, oid := range oids {
		state, err := s.table(oid)
		if err != nil {
			return nil, err
		}
		t := &undoneTable{name: state.Name, loadedAt: state.LoadedAt, origins: map[*row.Schema][][]origin{}}
		for _, r := range state.Ranges { // older versions stored only these
			t.loadedAt = max(t.loadedAt, r.ConsistentPoint)
		}
		if !state.Complete {
			t.unknown = fmt.Errorf("%w: %s is not loaded", ErrNotKnown, t.name)
		}
		for _, ix := range s.declared.Indexes {
			if ix.Ready && ix.OID == oid {
				t.indexes = append(t.indexes, ix)
			}
		}
		p.loadedAt, timed = max(p.loadedAt, t.loadedAt), timed && !state.LoadedBy.IsZero()
		if state.LoadedBy.After(p.loadedBy) {
			p.loadedBy = state.LoadedBy
		}
		u.tables[oid] = t
	}
	if !timed {
		p.loadedBy = time.Time{}
	}
	s.undone = u
	return p, nil
}

// Bytes returns about how much memory the undone changes take.
func (p *Past) Bytes() int { return p.bytes }

// Loaded returns the position of the latest table load. It also returns a time, by the source's clock, at which the
// source had passed that position. The time is zero if the mirror has not recorded it.
func (p *Past) Loaded() (pglogrepl.LSN, time.Time) { return p.loadedAt, p.loadedBy }

// Before notes that everything that committed at lsn or later has been undone, or is about to be. The rows of a table
// that was loaded after lsn are then unknown: before the load, events may be missing, or a changed definition may have
// changed rows.
func (p *Past) Before(lsn pglogrepl.LSN) {
	if p.loadedAt <= lsn {
		return
	}
	for _, t := range p.undone.tables {
		if t.loadedAt > lsn && t.isKnown() {
			t.unknown = fmt.Errorf("%w: %s was loaded as of %s, and what it was before then is not known from its changes", ErrNotKnown, t.name, t.loadedAt)
		}
	}
}

// Unknown returns how many of the tables cannot be read any more.
func (p *Past) Unknown() (n int) {
	for _, t := range p.undone.tables {
		if !t.isKnown() {
			n++
		}
	}
	return n
}

// Undo undoes a change that was read from the journal. If several change a row, the one with the lowest offset counts.
// Changes of tables that the Past does not have are ignored. If the event lacks the previous row, reading the table is
// an error from then on.
func (p *Past) Undo(ev *event.Event) error {
	if ev.Op == event.Gap && ev.Transaction.Recovered {
		return p.undoGap(ev)
	}
	if ev.Schema == nil {
		return nil
	}
	t := p.undone.tables[ev.Schema.OID]
	if t == nil || !t.isKnown() {
		return nil
	}
	switch {
	case ev.Op == event.Truncate:
		t.unknown = fmt.Errorf("%w: %s was truncated by the transaction that committed at %s, and the event does not have the deleted rows",
			ErrNotKnown, t.name, ev.Transaction.CommitLSN)
		return nil
	case ev.Op != event.Insert && (!ev.BeforeComplete || hasUnknown(ev.Schema, ev.Before)), ev.Op != event.Delete && hasUnknown(ev.Schema, ev.After):
		t.unknown = fmt.Errorf("%w: a row of %s was changed by the transaction that committed at %s before the table was loaded",
			ErrNotKnown, t.name, ev.Transaction.CommitLSN)
		return nil
	}
	p.offset = ev.Offset
	if err := p.undo(t, ev); err != nil {
		return fmt.Errorf("undo %s of %s in transaction %s, change %d: %w",
			opName(ev.Op), ev.Schema.QualifiedName(), ev.Transaction.CommitLSN, ev.Ordinal, err)
	}
	return nil
}

// undoGap marks a table as unknown at a GapTableReplaced, because the events after it lack the table's earlier rows.
func (p *Past) undoGap(ev *event.Event) error {
	info, err := event.GapOf(ev)
	if t := p.undone.tables[info.OID]; t != nil && t.isKnown() && slices.Contains(info.Reasons, GapTableReplaced) {
		t.unknown = fmt.Errorf("%w: %s was replaced, or loaded again, before %s", ErrNotKnown, t.name, ev.Transaction.CommitLSN)
	}
	return err
}

func (p *Past) undo(t *undoneTable, ev *event.Event) error {
	var oldKey, newKey []byte
	if ev.Op != event.Delete {
		key, ok := ev.Schema.AppendKey(p.key[:0], ev.After)
		if p.key = key; !ok {
			return fmt.Errorf("%w: key of the new row", ErrNoKey)
		}
		newKey = key
	}
	if ev.Op != event.Insert || ev.BeforeComplete { // an insert may have replaced a stale row
		var ok bool
		if oldKey, ok = ev.Schema.AppendKey(nil, ev.Before); !ok {
			return fmt.Errorf("%w: key of the old row", ErrNoKey)
		}
	}
	if newKey != nil && !bytes.Equal(oldKey, newKey) {
		p.set(spaceKey(spaceRow, ev.Schema.OID, newKey), nil)
	}
	if oldKey != nil {
		rec := stored{schema: ev.Schema.ID, row: ev.Before}
		value := make([]byte, recordHeader+len(rec.row))
		rec.put(value)
		p.set(spaceKey(spaceRow, ev.Schema.OID, oldKey), value)
	}
	for i, columns := range t.originsOf(ev.Schema) {
		if isErased(columns, ev.Before) || isErased(columns, ev.After) {
			t.unknown = fmt.Errorf("%w: the join columns of a row of %s were erased from the transaction that committed at %s",
				ErrNotKnown, t.name, ev.Transaction.CommitLSN)
			return nil
		}
		p.reindex(t.indexes[i], columns, ev, oldKey, newKey)
	}
	return nil
}

// isErased reports whether one of the columns was erased from a row.
func isErased(columns []origin, r row.Row) bool {
	return r != nil && r.HasErased() && slices.ContainsFunc(columns, func(o origin) bool { return o.value(r).Kind == row.Erased })
}

// originsOf returns where the columns of each index are in rows of a schema.
func (t *undoneTable) originsOf(s *row.Schema) [][]origin {
	all, ok := t.origins[s]
	if !ok {
		for _, ix := range t.indexes {
			all = append(all, ix.origins(s))
		}
		t.origins[s] = all
	}
	return all
}

// reindex puts the index entry of the old row in the place of that of the new one.
func (p *Past) reindex(ix *index, columns []origin, ev *event.Event, oldKey, newKey []byte) {
	if ix.Computed() {
		p.reindexComputed(ix, columns, ev, oldKey, newKey)
		return
	}
	var had, has bool
	p.entry = p.entry[:0]
	if newKey != nil {
		p.entry, has = appendEntry(p.entry, ix, columns, ev.After, newKey)
	}
	var old []byte
	if oldKey != nil {
		old, had = appendEntry(nil, ix, columns, ev.Before, oldKey)
	}
	if had && has && bytes.Equal(old, p.entry) {
		return
	}
	if has {
		p.set(bytes.Clone(p.entry), nil)
	}
	if had {
		p.set(old, []byte{})
	}
}

// reindexComputed puts the entries of the old row in the place of those of the new one.
func (p *Past) reindexComputed(ix *index, columns []origin, ev *event.Event, oldKey, newKey []byte) {
	for entry, added := range changedEntries(ix, indexedRow{columns, ev.After, newKey}, indexedRow{columns, ev.Before, oldKey}) {
		var value []byte
		if added {
			value = []byte{}
		}
		p.set(bytes.Clone(entry), value)
	}
}

// set makes value what the Past shows under key, unless an older change has set it.
func (p *Past) set(key, value []byte) {
	_, old, replaced := entriesOf(p.undone).ReplaceOrInsert(key, undoneEntry{value, p.offset})
	if replaced && old.offset < p.offset {
		entriesOf(p.undone).ReplaceOrInsert(key, old)
		return
	}
	p.bytes += len(value) - len(old.value)
	if !replaced {
		p.bytes += len(key) + entryBytes
	}
}

// table returns the state of a table as the snapshot has it.
func (s *Snapshot) table(oid uint32) (state tableState, err error) {
	v, err := readValue(s.db, spaceKey(spaceTable, oid, nil))
	if err != nil {
		return state, fmt.Errorf("read state of table %d: %w", oid, err)
	}
	if v == nil {
		return tableState{Name: fmt.Sprintf("table %d", oid)}, nil
	}
	if err := jsonrecord.Decode(v, jsonrecord.First, &state); err != nil {
		return state, fmt.Errorf("%w: state of table %d: %w", ErrCorrupt, oid, err)
	}
	return state, nil
}

// known returns the reason why a table cannot be read, or nil.
func (u *undone) known(oid uint32) error {
	if t := u.tables[oid]; t != nil {
		return t.unknown
	}
	return nil
}

// get returns the value that is shown under a key. held reports whether it replaces what the snapshot has.
func (u *undone) get(oid uint32, key []byte) (value []byte, held bool, err error) {
	if !u.byEntry {
		u.note(oid, key)
	}
	u.byEntry = false
	if err := u.known(oid); err != nil {
		return nil, false, err
	}
	_, entry, held := entriesOf(u).Get(key)
	return entry.value, held, nil
}

// merge calls each for everything that is shown from lower up to upper. c is at the snapshot's first key of this range.
func (u *undone) merge(oid uint32, c *cursor, lower, upper []byte, each func(key, value []byte) error) error {
	u.note(oid, lower)
	if err := u.known(oid); err != nil {
		return err
	}
	for key, entry := range entriesOf(u).Ascend(btreemap.GE(lower), btreemap.LT(upper)) {
		if err := c.forward(key, each); err != nil {
			return err
		}
		if c.valid() && bytes.Equal(c.it.Key(), key) {
			c.next()
		}
		if entry.value == nil {
			continue
		}
		if err := each(key, entry.value); err != nil {
			return err
		}
	}
	return c.forward(nil, each)
}
