package privacy

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Columns returns the names of the personal columns in one version of a table, sorted. It follows renames.
func (r Rules) Columns(s *row.Schema, versions Versions) (names []string) {
	for kind := range r {
		t, _ := r.of(kind, s, versions)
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

// IDColumns returns the names of the columns that name subjects in one version of a table. It follows renames.
func (r Rules) IDColumns(s *row.Schema, versions Versions) (names []string) {
	for kind := range r {
		t, _ := r.of(kind, s, versions)
		if i := place(s, t.ID, versions); i >= 0 {
			names = append(names, s.Columns[i].Name)
		}
	}
	return names
}

// replacedColumns returns the places of further columns that may have had a personal name of t in an earlier definition.
// They stay personal, unless they are in the key or the rules now name them in another way.
func (r Rules) replacedColumns(t entry, s *row.Schema, versions Versions) (places []int) {
	if versions == nil || len(t.Columns) == 0 {
		return nil
	}
	taken := slices.Clone(s.Key)
	for kind := range r {
		other, _ := r.of(kind, s, versions)
		for _, name := range append([]string{other.ID}, other.Columns...) {
			taken = append(taken, place(s, name, versions))
		}
	}
	for i, c := range s.Columns {
		if slices.Contains(t.personal, c.Name) && !slices.Contains(taken, i) {
			places, taken = append(places, i), append(taken, i)
		}
	}
	for _, earlier := range versions.Versions(s.OID) {
		if earlier.ID == s.ID {
			break
		}
		for at, c := range earlier.Columns {
			if !slices.Contains(t.listed, c.Name) && (s.Width > 0 || !slices.Contains(t.personal, c.Name)) {
				continue
			}
			for _, i := range possiblePlaces(s, earlier, at) {
				if !slices.Contains(taken, i) {
					places, taken = append(places, i), append(taken, i)
				}
			}
		}
	}
	return places
}

// possiblePlaces returns where a column of an earlier definition may be in s. A definition that was replaced before the
// daemon read it has no column numbers. Any column with a new name may then be the renamed one, unless it is further
// right: a column moves only left, when others are dropped.
func possiblePlaces(s, earlier *row.Schema, at int) (places []int) {
	i, presence := s.Place(&earlier.Columns[at])
	if presence == row.Present && (s.Width > 0 || i <= at) {
		return []int{i}
	}
	if s.Width > 0 {
		return nil
	}
	for i, c := range s.Columns[:min(at+1, len(s.Columns))] {
		if earlier.Column(c.Name) < 0 {
			places = append(places, i)
		}
	}
	return places
}
