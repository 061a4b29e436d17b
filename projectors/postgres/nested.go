package postgres

import (
	"fmt"
	"slices"
	"strings"
)

// A view may declare that a list is nested: conditions on several of its fields must then hold for one and the same
// element. Columns have the values of all elements together. So such conditions are also compared with each element, in
// the rows that the columns leave. The elements are in _packed.

// inAnyElement returns the condition that an element meets a pair of braces.
func (c *condition) inAnyElement(st *statement, r *record) (string, error) {
	candidates, err := c.byColumns(st, r)
	if err != nil {
		return "", err
	}
	found, _, err := c.matchingElements(st, r)
	text := candidates + " AND EXISTS (SELECT FROM " + found.sql() + ")"
	if c.acceptsEmpty() {
		text += " OR " + hasEmptyElement(st, c.Field)
	}
	return text, err
}

// byColumns returns a condition on columns that holds if an element meets a group. It can use indexes.
func (c *condition) byColumns(st *statement, r *record) (string, error) {
	return c.join(func(inner *condition) (string, error) {
		switch {
		case inner.Not:
			return "true", nil
		case inner.IsGroup():
			return inner.byColumns(st, r)
		}
		return inner.sql(st, r)
	})
}

// matchingElements returns the elements of the row t that meet a pair of braces, and the name of one.
func (c *condition) matchingElements(st *statement, r *record) (found matches, element string, err error) {
	found, element = matches{packedElements(st, c.Field), "true"}, "n.v"
	text, err := c.inElement(st, r, element)
	found.where += " AND " + text
	return found, element, err
}

// packedElements returns a FROM item with the elements n.v of a nested list in the row t.
func packedElements(st *statement, nest string) string {
	return fmt.Sprintf("pg_catalog.jsonb_array_elements(t._packed -> %s) AS n(v)", st.arg(elementsKey(nest)))
}

// inElement returns the condition on one element, without Not.
func (c *condition) inElement(st *statement, r *record, element string) (string, error) {
	if c.numbers != nil {
		return c.textsOrNumbers(st, element, func(one *condition) (string, error) { return one.inElement(st, r, element) })
	}
	if !c.IsGroup() {
		from, value := c.column.eachPacked(st, element)
		return c.compareAny(st, from, value)
	}
	return c.join(func(inner *condition) (string, error) {
		text, err := inner.inElement(st, r, element)
		return inner.signed(text), err
	})
}

// acceptsEmpty reports whether an element without values meets the condition, without Not.
func (c *condition) acceptsEmpty() bool {
	return slices.ContainsFunc(c.alternatives, func(all []condition) bool {
		return !slices.ContainsFunc(all, func(inner condition) bool { return inner.acceptsEmpty() == inner.Not })
	})
}

// hasEmptyElement returns the condition that a list has an element without values, which _packed leaves out. Escapes
// such as \u0000 are replaced, because Postgres reads no member of a document that has one.
func hasEmptyElement(st *statement, nest string) string {
	all, _ := objectsAt(st, `pg_catalog.replace(t._doc::text, E'\\u', E'\\n')::json`, nest)
	return fmt.Sprintf("(SELECT pg_catalog.count(*) FROM %s) > COALESCE(pg_catalog.jsonb_array_length(t._packed -> %s), 0)", all.sql(), st.arg(elementsKey(nest)))
}

// objectsAt returns the objects at a path of a document, and the name of one.
func objectsAt(st *statement, document, path string) (all matches, object string) {
	from, object := elements(st, document, "n", path)
	return matches{from, "pg_catalog.json_typeof(" + object + ") = 'object'"}, object
}

// elements returns a FROM clause with all values at a path below a JSON value, and the name of such a value. Lists on
// the way are read element by element.
func elements(st *statement, value, alias, path string) (from, last string) {
	var list []string
	for i, name := range strings.Split(path, ".") {
		next := fmt.Sprintf("%s%d", alias, i)
		member := fmt.Sprintf("(%s -> %s)", value, st.arg(name))
		list = append(list, fmt.Sprintf("LATERAL pg_catalog.json_array_elements(CASE pg_catalog.json_typeof(%s) WHEN 'array' THEN %[1]s "+
			"ELSE pg_catalog.json_build_array(%[1]s) END) AS %s(v)", member, next))
		value = next + ".v"
	}
	return strings.Join(list, ", "), value
}
