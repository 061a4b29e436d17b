package privacy

import (
	"slices"

	"github.com/lanternist/lanternist/row"
)

// Columns returns the names of the personal columns in one version of a table, sorted. It follows renames.
func (r Rules) Columns(s *row.Schema, versions Versions) (names []string) {
	for kind := range r {
		t, _, _ := r.of(kind, s, versions)
		for _, name := range t.Columns {
			if i := place(s, name, versions); i >= 0 {
				names = append(names, s.Columns[i].Name)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
