package viewgen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// group has the keys of a view with group_by. The view's root is a row of a table that has these keys as its columns.
type group struct {
	root *object
	keys []term // of rows.target, by column of root
	rows *join
}

func (g *generator) group(t *table) *root {
	virtual := &table{}
	r := &root{object: g.object(virtual, nil)}
	rows := &join{name: "rows", many: true, target: g.object(t, r.object)}
	r.group = &group{root: r.object, rows: rows}
	rows.group = r.group
	for range pick(g, []int{1, 1, 2, 2, 3}) {
		g.groupKey(r.group)
	}
	virtual.key = virtual.columns
	g.count(fmt.Sprintf("group: %d keys", len(virtual.key)))
	if g.sometimes(40, "group: where of rows") {
		rows.where = g.condition(scope{rows.target, false}, 1)
	}
	for _, c := range virtual.columns[:g.between(1, len(virtual.columns))] {
		g.columnField(r.object, c)
	}
	if g.with(Aggregates, 25, "group: fields of rows") {
		g.fields(rows.target)
	}
	for range g.between(1, 3) {
		g.add(r.object, g.aggregate(rows))
	}
	g.mergeField(r.object, rows)
	g.fields(r.object)
	if g.sometimes(30, "group: where of the view") {
		r.where = g.condition(scope{r.object, true}, 1)
	}
	return r
}

// groupKey adds a key, unless the group has the drawn one.
func (g *generator) groupKey(of *group) {
	o, virtual := of.rows.target, of.root.table
	terms := filter(g.terms(o, false), func(t term) bool { return t.kind != caselessKind })
	formed := filter(terms, func(t term) bool { return len(t.forms) > 0 && (t.forms[0] != "text" || g.chance(20)) })
	key := pick(g, filter(terms, func(t term) bool { return len(t.forms) == 0 && (!o.table.isKey(t.column) || g.chance(40)) }))
	if len(formed) > 0 && g.has(Forms) && g.chance(45) {
		key = pick(g, formed)
	}
	if slices.ContainsFunc(of.keys, func(have term) bool { return have.text == key.text }) {
		return
	}
	c := &column{name: key.text, kind: key.kind, formed: len(key.forms) > 0}
	if c.formed || g.chance(20) {
		c.name = g.name("k")
	}
	g.useTerm(o, key, "as the key of a group")
	of.keys, virtual.columns = append(of.keys, key), append(virtual.columns, c)
}

// each returns a text for each key.
func (of *group) each(text func(c *column, key term) string) (all []string) {
	for i, key := range of.keys {
		all = append(all, text(of.root.table.columns[i], key))
	}
	return all
}

func (of *group) options() []option {
	keys := of.each(func(c *column, key term) string {
		if c.name == key.text {
			return c.name + ": "
		}
		return c.name + ": " + strconv.Quote(key.text)
	})
	options := []option{{key: "from", text: of.rows.target.table.reference()}, {key: "group_by", text: "{" + strings.Join(keys, ", ") + "}"}}
	rows := option{key: "rows", nested: of.rows.where.option("where")}
	if len(of.rows.target.fields) > 0 {
		rows.nested = append(rows.nested, of.rows.target.fieldsOption())
	}
	if len(rows.nested) > 0 {
		options = append(options, rows)
	}
	return options
}

// groups returns a query for the keys of the groups.
func (of *group) groups() string {
	o := of.rows.target
	return fmt.Sprintf("(SELECT %s FROM %s %s WHERE %s GROUP BY %s)",
		strings.Join(of.each(func(c *column, key term) string { return key.sql + " AS " + c.name }), ", "), o.table.reference(), o.alias,
		of.rows.where.holds(), strings.Join(of.each(func(_ *column, key term) string { return key.sql }), ", "))
}

// contains returns the condition that a row belongs to the group.
func (of *group) contains() string {
	return strings.Join(of.each(func(c *column, key term) string {
		return key.sql + " IS NOT DISTINCT FROM " + of.root.alias + "." + c.name
	}), " AND ")
}

// id returns the SQL for the id of a group. format gives the text that Postgres sends, also for a boolean.
func (of *group) id() string {
	parts := of.each(func(c *column, _ term) string {
		value := of.root.alias + "." + c.name
		return "CASE WHEN " + value + " IS NULL THEN '%N' ELSE " + escaped("format('%s', "+value+")") + " END"
	})
	return "coalesce(nullif(" + strings.Join(parts, " || ':' || ") + ", ''), '%E')"
}
