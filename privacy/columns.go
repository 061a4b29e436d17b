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
		for _, i := range r.replacedColumns(t, s, versions) {
			names = append(names, s.Columns[i].Name)
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// replacedColumns returns the places of columns that had a personal name of t before another column took that name.
// They stay personal, unless they are in the key or the rules now name them in another way.
func (r Rules) replacedColumns(t Table, s *row.Schema, versions Versions) (places []int) {
	if versions == nil || len(t.Columns) == 0 {
		return nil
	}
	taken := slices.Clone(s.Key)
	for kind := range r {
		other, _, _ := r.of(kind, s, versions)
		for _, name := range append([]string{other.ID}, other.Columns...) {
			taken = append(taken, place(s, name, versions))
		}
	}
	for _, earlier := range versions.Versions(s.OID) {
		if earlier.ID == s.ID {
			break
		}
		for _, c := range earlier.Columns {
			if i, presence := s.Place(&c); presence == row.Present && slices.Contains(t.Columns, c.Name) && !slices.Contains(taken, i) {
				places, taken = append(places, i), append(taken, i)
			}
		}
	}
	return places
}
