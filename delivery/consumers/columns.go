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

// number returns s with likely numbers from the positions of its columns, if it lacks a used name. Older releases stored
// no number for a name that existed only between two migrations. The columns that an earlier definition shares with the
// latest are in every definition between them, so they are the columns of s if it has no others.
func (uses columnUses) number(s *row.Schema, h history) *row.Schema {
	if s.Width != 0 || !slices.ContainsFunc(uses, func(u ColumnUse) bool { return s.Column(u.Column) < 0 }) {
		return s
	}
	for i, was := range h.all {
		isLatest := slices.EqualFunc(was.Columns, h.latest.Columns, func(a, b row.Column) bool { return a.Name == b.Name })
		if was.ID >= s.ID || i > 0 && isLatest { // the catalog's definition may be registered before the stream's older one
			continue
		}
		kept := slices.DeleteFunc(slices.Clone(h.latest.Columns), func(c row.Column) bool {
			return c.Number == 0 || !slices.ContainsFunc(was.Columns, func(old row.Column) bool { return old.Number == c.Number })
		})
		fits := func(c, k row.Column) bool { return c.Type.OID == k.Type.OID && (c.Likely == 0 || c.Likely == k.Number) }
		if slices.EqualFunc(s.Columns, kept, fits) {
			numbered := *s
			numbered.Columns = slices.Clone(s.Columns)
			for at := range kept {
				numbered.Columns[at].Likely = kept[at].Number
			}
			return &numbered
		}
	}
	return s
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
		case presence == row.Nameless && h.latest.Column(use.Column) >= 0:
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
