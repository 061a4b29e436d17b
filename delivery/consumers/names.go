package consumers

import (
	"fmt"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/schemas"
)

// Reading has the tables and columns that the file of a consumer or a process names.
type Reading struct {
	// Reads reports whether the file may select events of a type.
	Reads func(eventType string) bool
	// Mentions reports whether a filter has the name of a table. Default: it has none.
	Mentions func(*row.Schema) bool
	// Columns returns the columns that are read in the changes of a type.
	Columns func(eventType string) envelopes.ColumnUses
}

// Tables has what is known about the tables of a deployment.
type Tables struct {
	Registry *schemas.Registry
	Captured func() []*row.Schema
	// Applied has the tables as they were when the file was applied. The registry may not know their names yet.
	Applied  []*row.Schema
	Bindings envelopes.Bindings
}

// Bind updates the bindings for a file that is applied to some tables. See envelopes.Bindings.Next.
func (t *Tables) Bind(file string, names []string, tables []*row.Schema) {
	t.Bindings = t.Bindings.Next(file, names, tables, func(oid uint32) (versions []*row.Schema) {
		if latest, ok := t.Registry.Latest(oid); ok && !t.Registry.Ended(latest) {
			versions, _ = t.Registry.Era(latest)
		}
		return versions
	})
}

// Names compares the names in a file with those in the changes of tables. A change from before a rename is read with
// the later names that the file has. A change that lacks one of the file's names is not read at all, because a filter
// would skip it. Names is safe for concurrent use.
type Names struct {
	reading Reading
	tables  Tables
	known   sync.Map // changeKind → namedTable; errors are not stored, because any migration can end them
}

type changeKind struct {
	table *row.Schema
	op    event.Op
}

type namedTable struct {
	table   *row.Schema
	renames int         // how many the registry had
	latest  *row.Schema // the table's definition at that time
}

// NewNames returns the names of one version of a file.
func NewNames(r Reading, t Tables) *Names { return &Names{reading: r, tables: t} }

// Table returns the definition of an event's table, with the names that the file has. It is ev.Schema itself if they do
// not differ. An error has the name that the event lacks, and the correction of the file.
func (n *Names) Table(ev *event.Event) (*row.Schema, error) { return n.table(ev, false) }

// Admit returns the error of Table for an event that is yet to be handed on. A migration can lead back to a definition
// that was admitted before, so Admit decides again after each one. Table keeps its answer for the admitted events.
func (n *Names) Admit(ev *event.Event) error {
	_, err := n.table(ev, true)
	return err
}

func (n *Names) table(ev *event.Event, isNew bool) (*row.Schema, error) {
	s := ev.Schema
	if s == nil || ev.Derived || s.Namespace == "lanternist" || tablename.IsLedger(s.Name) {
		return s, nil
	}
	kind, renames := changeKind{s, ev.Op}, len(n.tables.Registry.Renames())
	latest, _ := n.tables.Registry.Latest(s.OID)
	stored, _ := n.known.Load(kind)
	if known, ok := stored.(namedTable); ok && known.renames == renames && (!isNew || known.latest == latest) {
		return known.table, nil
	}
	h := n.historyOf(s)
	named, err := n.nameTable(ev.Op, s, h)
	if typ := event.Type(ev.Op, named); err == nil && ev.Op != event.Truncate && n.reading.Reads(typ) {
		uses := n.reading.Columns(typ)
		if named, err = n.tables.Bindings.Rename(named, uses, h); err == nil {
			err = uses.Check(named, h, n.isInAnyTable)
		}
	}
	if err != nil {
		return s, err
	}
	n.known.Store(kind, namedTable{named, renames, latest})
	return named, nil
}

// Rename returns an envelope of an event with the names that the file has. It returns e itself if they do not differ, or
// if e is not the change.
func (n *Names) Rename(ev *event.Event, e *event.Envelope) *event.Envelope {
	table, err := n.Table(ev)
	if err != nil || table == ev.Schema || e.Type != ev.Type() {
		return e
	}
	change, renamed := *ev, *e
	change.Schema = table
	as := change.Envelope(event.Source{})
	renamed.Type, renamed.Subject, renamed.Key, renamed.Data = as.Type, as.Subject, as.Key, as.Data
	return &renamed
}

// Synonyms returns the types that the changes of a type have under all names of their table, if it was renamed.
func (n *Names) Synonyms(eventType string) (types []string) {
	tables := slices.Clone(n.tables.Applied)
	for _, r := range n.tables.Registry.Renames() {
		for _, name := range []row.TableName{r.From, r.To} {
			tables = append(tables, &row.Schema{OID: r.OID, Namespace: name.Namespace, Name: name.Name})
		}
	}
	for _, applied := range n.tables.Applied {
		if latest, ok := n.tables.Registry.Latest(applied.OID); ok && !sameName(latest, applied) {
			tables = append(tables, latest)
		}
	}
	for _, s := range tables {
		for _, op := range rowOps {
			if event.Type(op, s) != eventType {
				continue
			}
			for _, other := range tables {
				if other.OID == s.OID && !sameName(other, s) {
					types = append(types, event.Type(op, other))
				}
			}
		}
	}
	return types
}

var rowOps = []event.Op{event.Insert, event.Update, event.Delete, event.Truncate, event.Existing}

func (n *Names) historyOf(s *row.Schema) envelopes.TableHistory {
	all, latest := n.tables.Registry.Era(s)
	h := envelopes.TableHistoryOf(s, all, latest)
	for _, applied := range n.tables.Applied {
		if applied.OID == s.OID && !slices.ContainsFunc(all, func(v *row.Schema) bool { return sameName(v, applied) }) {
			h.Later = slices.Insert(h.Later, 0, applied)
		}
	}
	return h
}

// interest is how much a file is concerned with the changes of a table under one of its names.
type interest int

const (
	unread interest = iota
	read
	mentioned
)

func (n *Names) interestIn(op event.Op, s *row.Schema) interest {
	switch {
	case !n.reading.Reads(event.Type(op, s)):
		return unread
	case n.reading.Mentions != nil && n.reading.Mentions(s):
		return mentioned
	}
	return read
}

// nameTable returns s with the name of its table that the file has. It fails if that is an earlier one. A name that
// passes from one table to another does not count, because the file means the table that has it at the time.
func (n *Names) nameTable(op event.Op, s *row.Schema, h envelopes.TableHistory) (*row.Schema, error) {
	own := n.interestIn(op, s)
	for _, later := range h.Later {
		if n.interestIn(op, later) > own && !n.wasNameOfAnother(later) {
			named := *s
			named.Namespace, named.Name = later.Namespace, later.Name
			return &named, nil
		}
	}
	for _, earlier := range h.All {
		if earlier.ID < s.ID && n.interestIn(op, earlier) > own && !isNameOfAnother(n.tables.Captured(), earlier) {
			return s, fmt.Errorf("table %s is now %s; write %s in place of %s",
				earlier.QualifiedName(), s.QualifiedName(), event.Type(op, s), event.Type(op, earlier))
		}
	}
	return s, nil
}

func (n *Names) wasNameOfAnother(s *row.Schema) bool {
	return slices.ContainsFunc(n.tables.Registry.Tables(), func(other *row.Schema) bool {
		versions, _ := n.tables.Registry.Era(other)
		return !n.tables.Registry.Ended(other) && isNameOfAnother(versions, s)
	})
}

func isNameOfAnother(tables []*row.Schema, s *row.Schema) bool {
	return slices.ContainsFunc(tables, func(other *row.Schema) bool { return other.OID != s.OID && sameName(other, s) })
}

func sameName(a, b *row.Schema) bool { return row.NameOf(a) == row.NameOf(b) }

// isInAnyTable reports whether a captured table that the file reads has a column.
func (n *Names) isInAnyTable(column string) bool {
	return slices.ContainsFunc(n.tables.Captured(), func(s *row.Schema) bool {
		return s.Column(column) >= 0 && slices.ContainsFunc(rowOps, func(op event.Op) bool { return n.reading.Reads(event.Type(op, s)) })
	})
}
