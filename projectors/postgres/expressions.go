package postgres

import "fmt"

// statement collects the parameters of a SQL statement. Everything that a reader has written is a parameter.
type statement struct{ args []any }

// arg adds a text as a parameter, and returns how the statement names it.
func (s *statement) arg(text string) string {
	s.args = append(s.args, storable(text))
	return fmt.Sprintf("$%d::text", len(s.args))
}

// typed is arg for the text of a value of a type.
func (s *statement) typed(text, typ string) string { return s.arg(text) + "::" + typ }

// list is typed for an array. Postgres must be able to store the texts.
func (s *statement) list(texts []string, typ string) string {
	s.args = append(s.args, texts)
	return fmt.Sprintf("$%d::text[]::%s[]", len(s.args), typ)
}

// many reports whether the column's values are read by each, and not by the column's name.
func (c *column) many() bool { return c.List || c.Packed }

// each returns a FROM item with the column's values in the row t, and the expression of one value.
func (c *column) each(s *statement) (from, value string) {
	if c.selection != nil {
		return c.selection.each(s, c)
	}
	if c.Packed {
		return c.eachPacked(s, "t._packed")
	}
	return "pg_catalog.unnest(t." + quote(c.Name) + ") AS e(v)", "e.v"
}

// eachPacked is each for the values in _packed, or in an element of it.
func (c *column) eachPacked(s *statement, object string) (from, value string) {
	if c.keys {
		return fmt.Sprintf("LATERAL (SELECT pg_catalog.substr(k, pg_catalog.length(%s) + 1) FROM pg_catalog.jsonb_object_keys(%s) AS k "+
			"WHERE pg_catalog.starts_with(k, %[1]s)) AS e(v)", s.arg(c.packedKey()+"."), object), c.cast("e.v")
	}
	return fmt.Sprintf("pg_catalog.jsonb_array_elements_text(%s -> %s) AS e(v)", object, s.arg(c.packedKey())), c.cast("e.v")
}

// cast converts a text to one value of the column.
func (c *column) cast(text string) string {
	one := column{Type: c.Type}
	return "(" + text + "::" + one.declaration() + ")"
}

// present returns the condition that a value of the column counts in searches.
func (c *column) present(value string) string {
	if c.Narrow {
		return fmt.Sprintf("(%s > %s AND %[1]s < %[3]s)", value, integerRanges[c.As][0], integerRanges[c.As][1])
	}
	return value + " IS NOT NULL"
}

// ordered returns a value of the column as it is sorted and counted.
func (c *column) ordered(value string) string {
	switch {
	case c.Narrow && c.hasNaN():
		return "(CASE WHEN " + c.present(value) + " THEN pg_catalog.trunc(" + value + ") + 0 END)" // -0 + 0 is 0
	case c.Narrow:
		return "(CASE WHEN " + c.present(value) + " THEN " + value + " END)"
	case c.Type == sqlInet:
		return asIPv6(value)
	}
	return value
}

// asIPv6 maps an IPv4 address or network into ::ffff:0:0/96, which is how Elasticsearch compares addresses.
func asIPv6(value string) string {
	return fmt.Sprintf("(CASE pg_catalog.family(%s) WHEN 4 THEN pg_catalog.set_masklen(('::ffff:' || pg_catalog.host(%[1]s))::inet, "+
		"96 + pg_catalog.masklen(%[1]s)) ELSE %[1]s END)", value)
}
