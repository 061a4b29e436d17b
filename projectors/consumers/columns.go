package consumers

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// ColumnUse is a column that a setting reads in the changes of tables.
type ColumnUse struct {
	Setting, Column string
	// Optional reports that the setting expects changes without the column, as a test with has does.
	Optional bool
}

type columnUses []ColumnUse

// has reports whether a setting names a column. One that has both names of a renamed column reads all its changes.
func (uses columnUses) has(setting, column string) bool {
	return slices.ContainsFunc(uses, func(u ColumnUse) bool { return u.Setting == setting && u.Column == column })
}

// rename returns s with the used names that its columns have in later definitions, or s itself if there are none.
func (uses columnUses) rename(s *row.Schema, later []*row.Schema) *row.Schema {
	for _, use := range uses {
		for _, v := range later {
			there := v.Column(use.Column)
			if there < 0 || s.Column(use.Column) >= 0 {
				continue
			}
			if at, _ := s.Locate(&v.Columns[there]); at >= 0 && !uses.has(use.Setting, s.Columns[at].Name) {
				named := *s
				named.Columns = slices.Clone(s.Columns)
				named.Columns[at].Name, s = use.Column, &named
			}
		}
	}
	return s
}

// check returns an error for the first used column that s lacks. A column that the table never had is no error if it
// is meant for another table.
func (uses columnUses) check(s *row.Schema, h history, isInAnyTable func(column string) bool) error {
	for _, use := range uses {
		if s.Column(use.Column) >= 0 {
			continue
		}
		at, presence := -1, row.Nameless
		known := lastNamed(h.all, use.Column)
		if known != nil {
			at, presence = s.Locate(known)
		}
		var why string
		switch {
		case at >= 0 && uses.has(use.Setting, s.Columns[at].Name):
			continue
		case at >= 0:
			name := s.Columns[at].Name
			if now, _ := h.latest.Locate(known); now >= 0 { // it may have been renamed again
				name = h.latest.Columns[now].Name
			}
			why = fmt.Sprintf("is now %q; write that name", name)
		case use.Optional, known == nil && isInAnyTable(use.Column):
			continue
		case known == nil:
			why = "does not exist; correct the name, or run the migration that renames a column to it"
		case presence == row.NotYet:
			why = "was added after the next change; test for it with has(), and decide about such changes by other columns"
		default:
			why = "was dropped; remove it, or test for it with has()"
		}
		return fmt.Errorf("%s reads the column %q of %s, which %s", use.Setting, use.Column, s.QualifiedName(), why)
	}
	return nil
}

// lastNamed returns the column with a name in the last definition that has one, or nil.
func lastNamed(versions []*row.Schema, name string) *row.Column {
	for _, v := range slices.Backward(versions) {
		if at := v.Column(name); at >= 0 {
			return &v.Columns[at]
		}
	}
	return nil
}
