package sensitive

import (
	"slices"

	"github.com/lanternist/lanternist/internal/base/tablename"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// Exclusions returns entries of source.exclude_columns for the secrets of tables, with patterns for tenants. names has
// the form of source.tables.
func Exclusions(names []string, tables []*row.Schema) (entries []string) {
	secrets, namesakes := map[*row.Schema][]string{}, map[string][]*row.Schema{}
	for _, s := range tables {
		secrets[s], namesakes[s.Name] = views.SecretColumns(s), append(namesakes[s.Name], s)
	}
	for _, f := range families(names, tables) {
		for _, column := range f.columns() {
			matched := family{tables: namesakes[f.name]}.where(func(s *row.Schema) bool { return tablename.MatchSchema(f.schema, s.Namespace) })
			isSecret := func(s *row.Schema) bool { return slices.Contains(secrets[s], column) }
			found, entry := f.where(isSecret), entryOf(f.schema, f.name, column)
			switch {
			case len(found) == 0:
			case slices.ContainsFunc(matched, func(s *row.Schema) bool { return s.Column(column) >= 0 && !isSecret(s) }):
				for _, s := range found { // the pattern would also match a key, or a column that a view uses
					entries = append(entries, entryOf(s.Namespace, s.Name, column))
				}
			case len(found) < len(matched):
				entries = append(entries, entry+" if exists")
			default:
				entries = append(entries, entry)
			}
		}
	}
	return entries
}

// secretWarnings returns the captured columns that look like secrets, or that another tenant excludes.
func (f family) secretWarnings(excluded, reviewed columnList) (warnings []Warning) {
	secrets := map[*row.Schema][]string{}
	for _, s := range f.tables {
		keyless := *s // SecretColumns skips the key
		keyless.Key = nil
		secrets[s] = views.SecretColumns(&keyless)
	}
	for _, column := range f.columns() {
		siblings := f.where(func(s *row.Schema) bool { return excluded.has(s, column) })
		found := f.where(func(s *row.Schema) bool {
			return (len(siblings) > 0 || slices.Contains(secrets[s], column)) && s.Column(column) >= 0 && !reviewed.has(s, column) && !excluded.has(s, column)
		})
		if len(found) == 0 {
			continue
		}
		entry, why := entryOf(f.schema, f.name, column), "its name indicates a secret"
		if len(siblings) > 0 {
			why = "it is excluded in " + siblings[0].Namespace
		}
		what, fix := " is stored and sent in events, although ", "add "+yamlText(entry)+" to source.exclude_columns and run lanternist apply"
		if slices.Contains(found[0].Key, found[0].Column(column)) {
			what = " is in the key, and so in the subject of events, although "
			fix = "list the tables in source.tables without " + f.schema + "." + f.name + ", or give it another primary key and exclude the column"
		}
		warnings = append(warnings, Warning{"source", describe(found, column) + what + why, fix + orReviewed(entry)})
	}
	return warnings
}
