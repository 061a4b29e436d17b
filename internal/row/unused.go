package row

import "fmt"

// Unused reports whether rows of the column's definition have a null in place of its value.
func (c *Column) Unused() bool { return c.Switches%2 == 1 }

// Omitted reports whether events lack the column.
func (c *Column) Omitted() bool { return c.Secret || c.Unused() }

// SecretError returns the error of an expression that needs the value of a secret column in an event.
func SecretError(column string) error {
	return fmt.Errorf("column %s looks like a secret, so no event has it; to send it, add it to source.reviewed_columns", column)
}

// Keeps reports whether rows of s have the values of c, a stored column of a later definition. They do not if the column
// was unused in between, because its updates were dropped then.
func (s *Schema) Keeps(c *Column) bool {
	if at, _ := s.Locate(c); at >= 0 {
		return !s.Columns[at].Unused() && s.Columns[at].Switches >= c.Switches
	}
	return c.Switches == 0
}

// WithoutUnused returns a copy of a row with nulls in the unused columns.
func (s *Schema) WithoutUnused(r Row) Row {
	if r == nil {
		return nil
	}
	var room [32]Value
	values, size := r.Values(room[:0]), len(r)
	for i := range min(len(values), len(s.Columns)) {
		if s.Columns[i].Unused() {
			size, values[i] = size-len(values[i].Text), Value{Kind: Null}
		}
	}
	rest := AppendHeader(make([]byte, 0, size), len(values))
	for _, v := range values {
		rest = AppendValue(rest, v)
	}
	return rest
}
