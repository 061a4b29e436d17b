package follow

import (
	"cmp"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// StoredFile is used instead of a file name in messages about a stored definition.
const StoredFile = "stored definition"

// PrecedentOf returns what the next compilation of a view inherits from an earlier one, which may be nil. Unless views
// follow migrations, it only leaves out new tenants that do not fit.
func PrecedentOf(earlier *views.View, follows bool, registry *schemas.Registry) views.Precedent {
	if earlier == nil {
		return views.Precedent{Lenient: follows}
	}
	if follows {
		return views.Precedent{Names: NamesOf(earlier, registry), Lenient: true, Earlier: earlier}
	}
	_, hasTenants := earlier.Declared().Tenancy()
	return views.Precedent{Lenient: hasTenants, Required: earlier.Branches()}
}

// Merge returns newer, with the tables and columns that only older has.
func Merge(older, newer views.Names) views.Names {
	all := views.Names{}
	maps.Copy(all, older)
	for name, table := range newer {
		columns := map[string]views.NamedColumn{}
		if older[name].OID == table.OID { // the numbers of columns belong to one table
			maps.Copy(columns, older[name].Columns)
		}
		maps.Copy(columns, table.Columns)
		table.Columns = columns
		all[name] = table
	}
	return all
}

// Accepted compiles a view as it was accepted. It uses file, which may be nil, if that has the same text. It returns
// nil if nothing was accepted, or if this version cannot compile it; the view then has no precedent.
func Accepted(a shared.Acceptance, file *views.Definition, registry *schemas.Registry) *views.View {
	if file == nil || file.Source() != a.Source {
		defs, err := views.ParseStored(StoredFile, a.Source)
		if err != nil || len(defs) != 1 {
			return nil
		}
		file = defs[0]
	}
	list, err := views.Compile([]*views.Definition{file.After(views.Precedent{Names: a.Aliases})}, Definitions(a.Tables, registry))
	if err != nil {
		return nil
	}
	return list[0]
}

// OnlyAdds reports whether a newer definition of a table has only more columns, or facts of types that a release has not
// stored. now may be nil.
func OnlyAdds(was, now *row.Schema) bool {
	if now == nil || now.QualifiedName() != was.QualifiedName() || len(now.Columns) < len(was.Columns) || !slices.Equal(now.Key, was.Key) {
		return false
	}
	return slices.EqualFunc(was.Columns, now.Columns[:len(was.Columns)], func(a, b row.Column) bool {
		x, y := a.Type.Element(), b.Type.Element()
		return a.Name == b.Name && a.Number == b.Number && a.Type.OID == b.Type.OID && a.Type.Mod == b.Type.Mod &&
			(was.Incomplete || x.Collation == y.Collation && x.Labels == y.Labels) &&
			cmp.Or(x.Casing, y.Casing) == y.Casing && cmp.Or(x.Shift, y.Shift) == y.Shift
	})
}

// Definitions returns the definitions of tables that have some IDs, the newest first.
func Definitions(ids map[uint32]uint32, registry *schemas.Registry) (tables []*row.Schema) {
	for _, id := range slices.Backward(slices.Sorted(maps.Values(ids))) {
		if s, ok := registry.Schema(id); ok {
			tables = append(tables, completed(s, registry))
		}
	}
	return tables
}

// completed adds the bases, labels and collations to a definition that a release has stored without them. It takes them
// from the table's first definition that has them.
func completed(s *row.Schema, registry *schemas.Registry) *row.Schema {
	if !s.Incomplete {
		return s
	}
	versions := registry.Versions(s.OID)
	i := slices.IndexFunc(versions, func(later *row.Schema) bool { return !later.Incomplete && later.Era == s.Era })
	if i < 0 {
		return s
	}
	later := versions[i]
	if later.Version == s.Version {
		return later
	}
	made := *s
	made.Columns, made.Incomplete = slices.Clone(s.Columns), false
	for i := range made.Columns {
		c := &made.Columns[i]
		if at, presence := later.Place(c); presence == row.Present && later.Columns[at].Type.OID == c.Type.OID && later.Columns[at].Type.Mod == c.Type.Mod {
			c.Type = later.Columns[at].Type
		}
	}
	return &made
}

// Reproduce returns the first compilation of one of the definitions with one of the catalogs that has a hash and a
// binding, or nil.
func Reproduce(hash, binding string, defs []*views.Definition, catalogs ...[]*row.Schema) *views.View {
	for _, catalog := range catalogs {
		for i := range defs {
			if list, err := views.Compile(defs[i:i+1], catalog); err == nil && list[0].Hash() == hash && list[0].Binding() == binding {
				return list[0]
			}
		}
	}
	return nil
}
