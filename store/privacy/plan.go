package privacy

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

var (
	// ErrUnknownKind means that the configuration has no such kind of subject.
	ErrUnknownKind = errors.New("unknown subject")
	// ErrRules means that the rules do not fit a table.
	ErrRules = errors.New("personal data does not match the table")
)

// Versions knows all versions of a table's definition. It is *schemas.Registry. If it has the registry's method Renames,
// too, the rules also apply to tables and columns that take the name of a renamed one.
type Versions interface {
	Versions(oid uint32) []*row.Schema
}

// personalColumns describes the personal data of one kind of subject in a table's rows.
type personalColumns struct {
	kind     string // as in Rules
	subjects string // Subject.Kind
	id       int    // column
	prefix   string
	columns  []int // that are personal
}

// plan returns the personal data that rows of a definition have, or nil if there is none.
func (r Rules) plan(s *row.Schema, versions Versions) ([]personalColumns, error) {
	var plan []personalColumns
	for _, kind := range slices.Sorted(maps.Keys(r)) {
		t, ok := r.of(kind, s, versions)
		if !ok {
			continue
		}
		h := personalColumns{kind: kind, subjects: r.kindIn(kind, t.schema), prefix: t.Prefix, id: place(s, t.ID, versions)}
		for _, name := range t.Columns {
			i := place(s, name, versions)
			switch {
			case i < 0: // it was dropped
				continue
			case slices.Contains(s.Key, i):
				return nil, fmt.Errorf("%w: privacy.subjects.%s: column %s of %s is part of its key, which must stay readable after the subject was erased; take it out of columns",
					ErrRules, kind, s.Columns[i].Name, s.QualifiedName())
			}
			h.columns = append(h.columns, i)
		}
		h.columns = append(h.columns, r.replacedColumns(t, s, versions)...)
		if len(h.columns) == 0 || h.id < 0 && superseded(s, versions) {
			continue // rows from before the column that names the subject belong to no subject
		}
		if h.id < 0 {
			return nil, fmt.Errorf("%w: privacy.subjects.%s: %s no longer has column %s, so the subjects of its rows are not known; name the column that has their id",
				ErrRules, kind, s.QualifiedName(), t.ID)
		}
		plan = append(plan, h)
	}
	return plan, nil
}

// superseded reports whether there is a newer version of the definition.
func superseded(s *row.Schema, versions Versions) bool {
	if versions == nil {
		return false
	}
	all := versions.Versions(s.OID)
	return len(all) > 0 && all[len(all)-1].ID != s.ID
}

// place returns the place of a column, also when it was renamed meanwhile: personal data stays personal. It returns -1
// if the column does not exist any more.
func place(s *row.Schema, name string, versions Versions) int {
	if i := s.Column(name); i >= 0 || versions == nil {
		return i
	}
	all := versions.Versions(s.OID)
	for _, a := range slices.Backward(all) {
		was := a.Column(name)
		if was < 0 {
			continue
		}
		if now, presence := s.Place(&a.Columns[was]); presence == row.Present {
			return now
		}
	}
	return -1
}

// Misfit is a place of the rules that does not fit the captured tables.
type Misfit struct {
	Kind, Table string
	Field       string // of Table: "id", "columns", or "" for all of it
	Text        string
}

// Misfits compares the rules with the captured tables. Each table that they name must be captured and have the columns.
// No personal column may be part of the key. For a pattern, one of its tables must have each personal column.
func (r Rules) Misfits(tables []*row.Schema, versions Versions) (found []Misfit) {
	byName := map[string]*row.Schema{}
	for _, s := range tables {
		byName[s.QualifiedName()] = s
	}
	for _, kind := range slices.Sorted(maps.Keys(r)) {
		for _, name := range slices.Sorted(maps.Keys(r[kind])) {
			switch applied := r.appliedTo(kind, name, tables, versions); {
			case tablename.HasSchemaPattern(name):
				found = append(found, r.patternMisfits(kind, name, applied, versions)...)
			case len(applied) == 0:
				hint := diag.Suggestion(name, slices.Sorted(maps.Keys(byName)))
				found = append(found, Misfit{kind, name, "", fmt.Sprintf("no table %s is captured%s", name, hint)})
			default:
				// Beside the table of that name, or else the newest one, there may be those that it has replaced.
				t := slices.MaxFunc(applied, func(a, b appliedEntry) int { return cmp.Compare(a.table.OID, b.table.OID) })
				if i := slices.IndexFunc(applied, func(a appliedEntry) bool { return a.table == byName[name] }); i >= 0 {
					t = applied[i]
				}
				found = append(found, t.misfits(kind, name, t.table, versions)...)
			}
		}
	}
	return found
}

// appliedEntry is an entry of the rules with one of its tables.
type appliedEntry struct {
	entry
	table *row.Schema
}

// appliedTo returns the tables to which an entry of the rules applies.
func (r Rules) appliedTo(kind, name string, tables []*row.Schema, versions Versions) (applied []appliedEntry) {
	only := Rules{kind: {name: r[kind][name]}}
	for _, s := range tables {
		if other, listed := r.named(kind, row.NameOf(s)); listed && other != name && !tablename.Match(name, s.Namespace, s.Name) {
			continue // it was renamed, and has an entry of its own
		}
		if e, ok := only.of(kind, s, versions); ok {
			applied = append(applied, appliedEntry{e, s})
		}
	}
	return applied
}

// misfits compares an entry of the rules with one of its tables.
func (t Table) misfits(kind, entry string, s *row.Schema, versions Versions) (found []Misfit) {
	add := func(field, format string, args ...any) {
		found = append(found, Misfit{kind, entry, field, fmt.Sprintf(format, args...)})
	}
	name := s.QualifiedName()
	var columns []string
	for i := range s.Columns {
		columns = append(columns, s.Columns[i].Name)
	}
	if place(s, t.ID, versions) < 0 {
		add("id", "%s has no column %s%s", name, t.ID, diag.Suggestion(t.ID, columns))
	}
	for _, column := range t.Columns {
		switch i := place(s, column, versions); {
		case i < 0:
			add("columns", "%s has no column %s%s", name, column, diag.Suggestion(column, columns))
		case slices.Contains(s.Key, i):
			add("columns", "%s is part of the key of %s, which must stay readable after the subject was erased: it cannot be personal", column, name)
		}
	}
	return found
}
