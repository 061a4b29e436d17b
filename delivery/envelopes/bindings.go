package envelopes

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// Bindings maps the column names in a file to Postgres column numbers, because a migration can give a name to another
// column. It is stored as JSON. In the zero value, each name is bound to the first column that had it.
type Bindings struct {
	File  string   `json:"file,omitempty"`  // a digest of the file
	Names []string `json:"names,omitempty"` // the column names in the file
	// Numbers has the column numbers that applies have bound each name to, the oldest first. See bindingKey.
	Numbers map[string][]int16 `json:"numbers,omitempty"`
}

// bindingKey returns the key of a name in Numbers. It identifies the table by the ID of its first definition, because
// the source may reuse an OID.
func bindingKey(versions []*row.Schema, name string) string {
	return fmt.Sprintf("%d/%s", versions[0].ID, name)
}

// numbers returns the column numbers that name is bound to. versions are the definitions of one table, the oldest
// first. It returns nil if none of them records a number for the name.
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

// numberOf returns the number of the named column. It returns 0 if s lacks the column or does not record its number.
func numberOf(s *row.Schema, name string) int16 {
	if at := s.Column(name); at >= 0 {
		return s.Columns[at].Number
	}
	return 0
}

// Next returns the bindings after a file is applied. It binds each name to the column that has it in tables. A name
// that the previous file also had stays bound to its previous columns, unless the file has changed and now reads them
// under other names. era returns the definitions of a table, the oldest first.
func (b Bindings) Next(file string, names []string, tables []*row.Schema, era func(oid uint32) []*row.Schema) Bindings {
	next := Bindings{File: file, Names: names, Numbers: map[string][]int16{}}
	maps.Copy(next.Numbers, b.Numbers)
	for _, table := range tables {
		versions := era(table.OID)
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

// Rename returns a copy of s in which the used columns have the names that the file uses. It returns s itself if no
// name differs. It returns an error if a used column has swapped names with another since the file was applied.
func (b Bindings) Rename(s *row.Schema, uses ColumnUses, h TableHistory) (_ *row.Schema, err error) {
	s = uses.number(s, h)
	for _, use := range uses {
		if s, err = b.rename(s, use, h); err != nil {
			return s, err
		}
	}
	return uses.rename(s, h.Later), nil
}

// rename handles a definition in which a used name belongs to a column that it is not bound to. If s precedes the apply,
// rename returns a copy in which the bound column has the name. Otherwise it returns s, with the result of checkSwap.
func (b Bindings) rename(s *row.Schema, use ColumnUse, h TableHistory) (*row.Schema, error) {
	here, numbers := s.Column(use.Column), b.numbers(h.All, use.Column)
	if here < 0 || numbers == nil {
		return s, nil
	}
	bound := -1
	for _, number := range slices.Backward(numbers) {
		if at, _ := s.Locate(&row.Column{Name: use.Column, Number: number}); at == here {
			return s, nil
		} else if at >= 0 {
			bound = at
		}
	}
	isBound := func(v *row.Schema) bool { return slices.Contains(numbers, numberOf(v, use.Column)) }
	// The latest definition counts as the last one. Its ID is low if a migration was reverted.
	earlier := slices.DeleteFunc(slices.Clone(h.All), func(v *row.Schema) bool { return v.ID >= s.ID && s.ID != h.Latest.ID })
	if slices.ContainsFunc(earlier, isBound) && !isBound(h.Latest) {
		// An apply cannot bind a name that the table no longer has. The bound column is then read in spite of a swap.
		if err := checkSwap(s, use, earlier); err == nil || numberOf(h.Latest, use.Column) != 0 {
			return s, err
		}
	}
	if bound < 0 {
		return s, nil
	}
	named := *s
	named.Columns = slices.Clone(s.Columns)
	named.Columns[here].Name, named.Columns[bound].Name = s.Columns[bound].Name, use.Column
	return &named, nil
}

// checkSwap returns an error if the column that had the used name in an earlier definition has, in s, the name that
// another column had then.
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

// TableHistory has the definitions of one table, in relation to the definition of a change.
type TableHistory struct {
	All    []*row.Schema // the oldest first
	Later  []*row.Schema // those that may follow the change, the newest first
	Latest *row.Schema
}

// TableHistoryOf returns the history for changes with the definition s. latest may be nil.
func TableHistoryOf(s *row.Schema, all []*row.Schema, latest *row.Schema) TableHistory {
	h := TableHistory{All: all, Latest: cmp.Or(latest, s)}
	if latest != nil { // after a migration was reverted, it has a low ID
		h.Later = append(h.Later, latest)
	}
	for _, v := range slices.Backward(all) {
		if v.ID > s.ID {
			h.Later = append(h.Later, v)
		}
	}
	return h
}
