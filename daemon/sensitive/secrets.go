package sensitive

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/starter"
)

// SecretKey returns a column of a table's key that looks like a secret and is not in the list, or "".
func (l Columns) SecretKey(s *row.Schema) string {
	for _, at := range s.Key {
		if c := s.Columns[at]; s.Namespace != "lanternist" && starter.IsSecret(s, c) && !l.Has(s, c.Name) {
			return c.Name
		}
	}
	return ""
}

// secretWarnings returns the columns of keys that look like secrets, and the stored columns that another tenant excludes.
func (f family) secretWarnings(excluded, reviewed Columns) (warnings []Warning) {
	for _, column := range f.columns() {
		siblings := f.where(func(s *row.Schema) bool { return excluded.Has(s, column) })
		found := f.where(func(s *row.Schema) bool {
			at := s.Column(column)
			return at >= 0 && (len(siblings) > 0 || slices.Contains(s.Key, at) && starter.IsSecret(s, s.Columns[at])) && !reviewed.Has(s, column) && !excluded.Has(s, column)
		})
		if len(found) == 0 {
			continue
		}
		entry, what := entryOf(f.schema, f.name, column), " is in the key, and so in the subject of events, although it may be a secret"
		fix := "list the tables in source.tables without " + f.schema + "." + f.name + ", or give it another primary key and exclude the column"
		if !slices.Contains(found[0].Key, found[0].Column(column)) {
			what = " is stored and sent in events, although it is excluded in " + siblings[0].Namespace
			fix = "add " + yamlText(entry) + " to source.exclude_columns and run lanternist apply"
		}
		warnings = append(warnings, Warning{"source", describe(found, column) + what, fix + orReviewed(entry)})
	}
	return warnings
}
