package row

// Unused reports whether rows of the column's definition have a null in place of its value.
func (c *Column) Unused() bool { return c.Switches%2 == 1 }

// Keeps reports whether rows of s have the values of c, a stored column of a later definition. They do not if the column
// was unused in between, because its updates were dropped then.
func (s *Schema) Keeps(c *Column) bool {
	if at, _ := s.Locate(c); at >= 0 {
		return !s.Columns[at].Unused() && s.Columns[at].Switches >= c.Switches
	}
	return c.Switches == 0
}
