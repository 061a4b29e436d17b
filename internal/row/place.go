package row

import "cmp"

// Presence describes what one version of a table has of a column of another version.
type Presence uint8

// What a version may have of a column.
const (
	Present  Presence = iota // it is there
	NotYet                   // it was added later: rows have its Missing value
	Dropped                  // it was there, and is not any more
	Nameless                 // there is no column of the name, and the columns' numbers are not known
)

// Place returns the index in s of c, a column of another version of the same table. It compares numbers, so it finds a
// column that was renamed, and not one that was dropped and added again. If a number is not known, it compares names.
func (s *Schema) Place(c *Column) (int, Presence) {
	if c.Number == 0 || s.Width == 0 {
		if i := s.Column(c.Name); i >= 0 {
			return i, Present
		}
		return -1, Nameless
	}
	for i := range s.Columns {
		if s.Columns[i].Number == c.Number {
			return i, Present
		}
	}
	if s.Width < c.Number {
		return -1, NotYet
	}
	return -1, Dropped
}

// Locate is like Place, but prefers likely numbers to names. So all readers of a row find the same value, whichever name
// they know the column by. A guess may be wrong, and must not decide whether a value is protected.
func (s *Schema) Locate(c *Column) (int, Presence) {
	number := cmp.Or(c.Number, c.Likely)
	for i := 0; s.Width == 0 && number != 0 && i < len(s.Columns); i++ {
		if s.Columns[i].Likely == number {
			return i, Present
		}
	}
	return s.Place(&Column{Name: c.Name, Number: number})
}

// Default returns the value of the column in a row that was written before the column was added.
func (c *Column) Default() Value {
	if c.Missing == nil {
		return Value{Kind: Null}
	}
	return Value{Kind: Text, Text: []byte(*c.Missing)}
}
