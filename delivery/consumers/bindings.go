package consumers

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
)

// Bindings records which columns the names in a file mean, because a name can pass from one column to another. It is
// stored as JSON. In the zero value, each name means the first column that had it.
type Bindings struct {
	File  string   `json:"file,omitempty"`  // a digest of the file
	Names []string `json:"names,omitempty"` // of the columns that it reads
	// Numbers has the columns that a name had when the file was applied, the oldest first. See bindingKey.
	Numbers map[string][]int16 `json:"numbers,omitempty"`
}

// bindingKey identifies a table by its first definition, because the source may use an OID again.
func bindingKey(versions []*row.Schema, name string) string {
	return fmt.Sprintf("%d/%s", versions[0].ID, name)
}

// numbers returns the columns that a name means in the table with some definitions.
func (b Bindings) numbers(versions []*row.Schema, name string) []int16 {
	for _, v := range versions {
		if first := numberOf(v, name); first != 0 {
			if stored, ok := b.Numbers[bindingKey(versions, name)]; ok {
				return stored
			}
			return []int16{first}
		}
	}
	return nil
}

// numberOf returns the number of the column with a name, or 0 if there is none or its number is not known.
func numberOf(s *row.Schema, name string) int16 {
	if at := s.Column(name); at >= 0 {
		return s.Columns[at].Number
	}
	return 0
}

// Next returns the bindings after a file that reads some names is applied to tables. A name that the earlier file read
// also keeps its earlier columns, unless a changed file reads these under other names.
func (b Bindings) Next(file string, names []string, tables []*row.Schema, registry *schemas.Registry) Bindings {
	next := Bindings{File: file, Names: names, Numbers: map[string][]int16{}}
	maps.Copy(next.Numbers, b.Numbers)
	for _, table := range tables {
		latest, ok := registry.Latest(table.OID)
		if !ok || registry.Ended(latest) {
			continue
		}
		versions, _ := registry.Era(latest)
		for _, name := range names {
			now, was := numberOf(table, name), b.numbers(versions, name)
			if now == 0 || was == nil {
				continue
			}
			numbers := slices.DeleteFunc(slices.Clone(was), func(number int16) bool {
				isRead := slices.ContainsFunc(names, func(other string) bool { return numberOf(table, other) == number })
				return number != now && file != b.File && (isRead || !slices.Contains(b.Names, name))
			})
			if !slices.Contains(numbers, now) {
				numbers = append(numbers, now)
			}
			if !slices.Equal(numbers, was) {
				next.Numbers[bindingKey(versions, name)] = numbers
			}
		}
	}
	return next
}

// rename returns s with a used name at the column that it means, if another column has the name in s. That applies to
// the definitions before the file was applied. A later one keeps its names, and is an error if it has swapped them.
func (b Bindings) rename(s *row.Schema, use ColumnUse, h history) (*row.Schema, error) {
	here, numbers := s.Column(use.Column), b.numbers(h.all, use.Column)
	if here < 0 || numbers == nil {
		return s, nil
	}
	meant := -1
	for _, number := range slices.Backward(numbers) {
		if at, _ := s.Locate(&row.Column{Name: use.Column, Number: number}); at == here {
			return s, nil
		} else if at >= 0 {
			meant = at
		}
	}
	isBound := func(v *row.Schema) bool { return slices.Contains(numbers, numberOf(v, use.Column)) }
	// The latest definition follows all others, even if it has a low ID because the table has returned to it.
	earlier := slices.DeleteFunc(slices.Clone(h.all), func(v *row.Schema) bool { return v.ID >= s.ID && s.ID != h.latest.ID })
	if slices.ContainsFunc(earlier, isBound) && numberOf(h.latest, use.Column) != 0 && !isBound(h.latest) {
		return s, checkSwap(s, use, earlier)
	}
	if meant < 0 {
		return s, nil
	}
	named := *s
	named.Columns = slices.Clone(s.Columns)
	named.Columns[here].Name, named.Columns[meant].Name = s.Columns[meant].Name, use.Column
	return &named, nil
}

// checkSwap returns an error if a column that had a used name in an earlier definition has another column's name in s.
func checkSwap(s *row.Schema, use ColumnUse, earlier []*row.Schema) error {
	for _, v := range earlier {
		at, _ := s.Locate(&row.Column{Name: use.Column, Number: numberOf(v, use.Column)})
		if at >= 0 && s.Columns[at].Name != use.Column && v.Column(s.Columns[at].Name) >= 0 {
			return fmt.Errorf("%s reads the column %q of %s, which has swapped names with %q; write that name, "+
				"or apply the file as it is to read the other column", use.Setting, use.Column, s.QualifiedName(), s.Columns[at].Name)
		}
	}
	return nil
}
