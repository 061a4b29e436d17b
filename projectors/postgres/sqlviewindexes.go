package postgres

import "slices"

// An index serves only conditions in its own collation and type. Searches compare texts by their bytes, but a query of
// the SQL view compares natural language in the database's collation, and may cast a text back to a uuid. So an index
// that the view names has a copy for such queries.
//
// A stored layout may have an index without a copy. The SQL view then shows its texts in the collation "C".

// needsCopy reports whether an index needs a copy for the SQL view.
func (l *layout) needsCopy(x fieldIndex) bool {
	return x.named && slices.ContainsFunc(x.columns, func(c int) bool { return l.Columns[c].Collated || l.Columns[c].UUID }) &&
		!slices.ContainsFunc(x.columns, func(c int) bool { return l.Columns[c].isKey() })
}

// inCopy returns the column as an element of the copy of an index.
func (c *column) inCopy() string {
	switch {
	case c.Collated:
		return quote(c.Name) + " COLLATE " + collationDefault
	case c.UUID:
		return "(" + quote(c.Name) + "::uuid)"
	}
	return quote(c.Name)
}

// withUUIDsOf returns the generation with the uuids of a current layout, for the columns that have no index yet.
func (r *record) withUUIDsOf(current *layout) *record {
	next := *r
	next.Columns = slices.Clone(r.Columns)
	for i := range next.Columns {
		c := &next.Columns[i]
		if now := current.column(c.Path); now != nil && now.Indexed && !c.Indexed {
			c.UUID = now.UUID && c.Type == sqlText
		}
	}
	return &next
}
