package envelopes

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
)

// ColumnUse is a column that a setting reads in the changes of tables.
type ColumnUse struct {
	Setting, Column string
	// Optional reports that the setting expects changes without the column, as a test with has does.
	Optional bool
}

// ColumnUses has the columns that one file reads.
type ColumnUses []ColumnUse

// has reports whether a setting names a column. One that has both names of a renamed column reads all its changes.
func (uses ColumnUses) has(setting, column string) bool {
	return slices.ContainsFunc(uses, func(u ColumnUse) bool { return u.Setting == setting && u.Column == column })
}

// number returns a copy of s with likely column numbers, if s lacks a used name and has a column without any number.
// Older releases stored no number for a name that existed only between two migrations.
func (uses ColumnUses) number(s *row.Schema, h TableHistory) *row.Schema {
	if s.Width != 0 || !slices.ContainsFunc(s.Columns, func(c row.Column) bool { return c.Likely == 0 }) ||
		!slices.ContainsFunc(uses, func(u ColumnUse) bool { return s.Column(u.Column) < 0 }) {
		return s
	}
	known := slices.DeleteFunc(slices.Clone(h.All), func(v *row.Schema) bool { return v.ID >= s.ID })
	slices.Reverse(known)
	numbered := *s
	numbered.Columns = slices.Clone(s.Columns)
	cdc.GuessByPosition(&numbered, h.Latest, known)
	return &numbered
}

// rename returns s with the used names that its columns have in later definitions, or s itself if there are none.
func (uses ColumnUses) rename(s *row.Schema, later []*row.Schema) *row.Schema {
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

// Check returns an error for the first used column that s lacks. A column that the table never had is no error if it
// is meant for another table.
func (uses ColumnUses) Check(s *row.Schema, h TableHistory, isInAnyTable func(column string) bool) error {
	for _, use := range uses {
		if s.Column(use.Column) >= 0 {
			continue
		}
		at, presence := -1, row.Nameless
		known := lastNamed(h.All, use.Column)
		if known != nil {
			at, presence = s.Locate(known)
		}
		var why string
		switch {
		case at >= 0 && uses.has(use.Setting, s.Columns[at].Name):
			continue
		case at >= 0:
			name := s.Columns[at].Name
			if now, _ := h.Latest.Locate(known); now >= 0 { // it may have been renamed again
				name = h.Latest.Columns[now].Name
			}
			why = fmt.Sprintf("is now %q; write that name", name)
		case use.Optional, known == nil && isInAnyTable(use.Column):
			continue
		case known == nil:
			why = "does not exist; correct the name, or run the migration that renames a column to it"
		case presence == row.NotYet:
			why = "was added after the next change; test for it with has(), and decide about such changes by other columns"
		case presence == row.Nameless && h.Latest.Column(use.Column) >= 0:
			why = "is missing or has another name in the next change; test for it with has(), and read the other name or other columns in such changes"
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
