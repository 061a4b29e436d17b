package sensitive

import (
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/privacy"
)

// copyAffix matches what migrations add to the name of a column that is to replace another.
var copyAffix = regexp.MustCompile(`^(new|tmp|temp|old|_pgroll_new)_|_(new|tmp|temp|old|copy|backup|v[0-9]+)$`)

// copyWarnings returns the columns in clear text that seem to be copies of personal ones: email_new beside email, and
// email in a table users_backup that has the columns of users.
func copyWarnings(rules privacy.Rules, all []family, reviewed Columns, versions privacy.Versions) (warnings []Warning) {
	personal, originals := map[*row.Schema][]string{}, map[[2]string][]*row.Schema{}
	for _, f := range all {
		for _, s := range f.tables {
			if personal[s] = rules.Columns(s, versions); len(personal[s]) > 0 {
				key := [2]string{s.Namespace, allColumns(s)}
				originals[key] = append(originals[key], s)
			}
		}
	}
	for _, f := range all {
		copies := map[string][]*row.Schema{} // by column
		for _, s := range f.tables {
			var copied []string
			for _, original := range originals[[2]string{s.Namespace, allColumns(s)}] {
				if strings.Contains(s.Name, original.Name) {
					copied = append(copied, personal[original]...)
				}
			}
			for _, c := range s.Columns {
				if len(copied) > 0 && slices.Contains(copied, copyAffix.ReplaceAllString(c.Name, "")) &&
					!slices.Contains(personal[s], c.Name) && !reviewed.Has(s, c.Name) {
					copies[c.Name] = append(copies[c.Name], s)
				}
			}
		}
		for _, column := range slices.Sorted(maps.Keys(copies)) {
			warnings = append(warnings, Warning{"privacy",
				describe(copies[column], column) + " is stored in clear text and cannot be erased, although it looks like the copy of a personal column",
				"add it to privacy.subjects and restart the daemon before you fill it" + orReviewed(entryOf(f.schema, f.name, column))})
		}
	}
	return warnings
}
