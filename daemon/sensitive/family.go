package sensitive

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
)

// family is the same table in the schemas of all tenants, or one table that belongs to no tenant.
type family struct {
	schema, name string // schema is a pattern for tenants
	tables       []*row.Schema
}

// families groups tables of the same name. They belong to tenants if one pattern of names matches their schemas, if
// their schemas begin with the same word, or if they have the same columns. names has the form of source.tables.
func families(names []string, tables []*row.Schema) (all []family) {
	rest := slices.SortedFunc(slices.Values(tables), func(a, b *row.Schema) int { return cmp.Compare(a.Namespace, b.Namespace) })
	// take makes families of at least some tables. key returns the pattern, and what else the tables must agree in.
	take := func(least int, key func(*row.Schema) (schema, more string)) {
		groups, taken := map[[3]string][]*row.Schema{}, map[*row.Schema]bool{}
		for _, s := range rest {
			if schema, more := key(s); tablename.MatchSchema(schema, s.Namespace) {
				k := [3]string{schema, s.Name, more}
				groups[k] = append(groups[k], s)
			}
		}
		for k, group := range groups {
			if len(group) >= least {
				all = append(all, family{k[0], k[1], group})
				for _, s := range group {
					taken[s] = true
				}
			}
		}
		rest = slices.DeleteFunc(rest, func(s *row.Schema) bool { return taken[s] })
	}
	for _, name := range names {
		if pattern, _, _ := strings.Cut(name, "."); tablename.IsSchemaPattern(pattern) {
			take(1, func(*row.Schema) (string, string) { return strings.Trim(pattern, `"`), "" })
		}
	}
	take(2, func(s *row.Schema) (string, string) { return firstWordPattern(s.Namespace), "" })
	take(2, func(s *row.Schema) (string, string) { return "*", allColumns(s) })
	take(1, func(s *row.Schema) (string, string) { return s.Namespace, "" })
	slices.SortFunc(all, func(a, b family) int {
		return cmp.Or(cmp.Compare(a.tables[0].Namespace, b.tables[0].Namespace), cmp.Compare(a.name, b.name))
	})
	return all
}

// firstWordPattern returns "tenant_*" for tenant_a, "org*" for org12, and "" for a single word.
func firstWordPattern(schema string) string {
	at := strings.IndexAny(schema, "_-0123456789")
	if at <= 0 {
		return ""
	}
	return strings.TrimRight(schema[:at+1], "0123456789") + "*"
}

// allColumns returns the names of a table's columns, also of those that are not captured.
func allColumns(s *row.Schema) string {
	var names []string
	for _, c := range s.Columns {
		names = append(names, c.Name)
	}
	for _, u := range s.Unsent {
		names = append(names, u.Name)
	}
	slices.Sort(names)
	return strings.Join(names, "\x00")
}

// columns returns the names of the columns that any of the tables captures.
func (f family) columns() (names []string) {
	seen := map[string]bool{}
	for _, s := range f.tables {
		for _, c := range s.Columns {
			if !seen[c.Name] && !c.Unused() {
				seen[c.Name], names = true, append(names, c.Name)
			}
		}
	}
	return names
}

// where returns the tables that satisfy a condition.
func (f family) where(keep func(*row.Schema) bool) []*row.Schema {
	return slices.DeleteFunc(slices.Clone(f.tables), func(s *row.Schema) bool { return !keep(s) })
}
