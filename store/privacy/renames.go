package privacy

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// entry is the part of the rules that applies to a definition, with the names that its columns have there.
type entry struct {
	Table
	name     string   // in Rules
	schema   string   // in which name matches the table
	listed   []string // the personal columns as in Rules
	personal []string // those, and all names that they got later
}

// renamesOf returns the renames of all tables, if versions knows them.
func renamesOf(versions Versions) []row.Rename {
	if all, ok := versions.(interface{ Renames() []row.Rename }); ok {
		return all.Renames()
	}
	return nil
}

// of returns the rules for a table. Personal data stays personal: a new name counts like the listed one, also for a
// table or column that replaces the renamed one, and in other tenants.
func (r Rules) of(kind string, s *row.Schema, versions Versions) (e entry, ok bool) {
	names := r.namesOf(kind, s, versions)
	for _, n := range names {
		if e.name, ok = r.named(kind, n); ok {
			e.Table, e.schema = r[kind][e.name], n.Namespace
			break
		}
	}
	if !ok {
		return e, false
	}
	var renames []row.Rename
	for _, rename := range renamesOf(versions) {
		// Before a rename, the new name may have meant another column. Definitions without numbers are not in order.
		later := rename.OID == s.OID && s.ID != 0 && s.Width > 0 && rename.ID > s.ID
		if !later && slices.ContainsFunc(names, func(n row.TableName) bool { return r.sameTable(kind, n, rename.To) }) {
			renames = append(renames, rename)
		}
	}
	e.ID = firstIn(s, laterNames(e.ID, renames), versions)
	e.listed, e.Columns = e.Columns, slices.Clone(e.Columns)
	for i, column := range e.listed {
		all := laterNames(column, renames)
		e.Columns[i], e.personal = firstIn(s, all, versions), append(e.personal, all...)
	}
	return e, true
}

// namesOf returns the name of a definition, the other names of its table, and the names that were renamed to those.
func (r Rules) namesOf(kind string, s *row.Schema, versions Versions) []row.TableName {
	names := []row.TableName{row.NameOf(s)}
	if versions == nil {
		return names
	}
	for _, other := range slices.Backward(versions.Versions(s.OID)) {
		names = appendNew(names, row.NameOf(other))
	}
	for _, rename := range slices.Backward(renamesOf(versions)) {
		for _, n := range names {
			if n == rename.To {
				names = appendNew(names, rename.From)
			} else if r.sameTable(kind, n, rename.To) {
				names = appendNew(names, row.TableName{Namespace: n.Namespace, Name: rename.From.Name})
			}
		}
	}
	return names
}

// sameTable reports whether two names are equal, or differ only in the tenant.
func (r Rules) sameTable(kind string, a, b row.TableName) bool {
	if a.Name != b.Name {
		return false
	}
	for name := range r[kind] {
		pattern, _, _ := strings.Cut(name, ".")
		if tablename.MatchSchema(pattern, a.Namespace) && tablename.MatchSchema(pattern, b.Namespace) {
			return true
		}
	}
	return a == b
}

// named returns the entry of the rules that is the name of a table, or a pattern for it.
func (r Rules) named(kind string, table row.TableName) (string, bool) {
	qualified := table.Namespace + "." + table.Name
	if _, ok := r[kind][qualified]; ok {
		return qualified, true
	}
	for name := range r[kind] {
		if tablename.Match(name, table.Namespace, table.Name) {
			return name, true
		}
	}
	return "", false
}

// laterNames returns the name of a column, followed by the names that renames have given it.
func laterNames(column string, renames []row.Rename) []string {
	names := []string{column}
	for _, rename := range renames {
		for _, name := range names {
			if to, ok := rename.Columns[name]; ok {
				names = appendNew(names, to)
			}
		}
	}
	return names
}

// firstIn returns the first name that matches a column of s. It tries current names, then former names, and falls back
// to names[0].
func firstIn(s *row.Schema, names []string, versions Versions) string {
	if i := slices.IndexFunc(names, func(name string) bool { return s.Column(name) >= 0 }); i >= 0 {
		return names[i]
	}
	return names[max(0, slices.IndexFunc(names, func(name string) bool { return place(s, name, versions) >= 0 }))]
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}
