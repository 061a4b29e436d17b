package viewgen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// join is a one or many join.
type join struct {
	name   string
	many   bool
	target *object
	link   *object // nil without through
	on, to []pair
	where  *expr
	order  []order
	limit  int
	value  *column // instead of the target's fields
}

// pair is a condition of a join.
type pair struct{ child, parent term }

// term is one side of a pair.
type term struct {
	text string // in YAML
	sql  string
}

type order struct {
	column     *column
	descending bool
}

// joinFields adds a join to an object, and aggregates and merges over it.
func (g *generator) joinFields(o *object) {
	j := &join{many: g.chance(65), target: g.object(g.joinedTable(o), o)}
	g.count("join: " + j.keyword())
	if j.target.table == o.table {
		g.count("join: of a table to itself")
	}
	g.connect(j, o)
	g.joinOrder(j)
	f := g.add(o, j)
	j.name, f.hidden = f.name, g.sometimes(25, "join: hidden")
	g.joinContent(j, f.hidden)
	if g.sometimes(30, "join: where") {
		j.where = g.condition(scope{j.target, false}, 1)
	}
	for n := 0; n < 4 && (n == 0 && f.hidden || g.chance(55)); n++ {
		g.add(o, g.aggregate(j))
	}
	if j.many && g.chance(15) {
		if m := g.merge(j); m != nil {
			g.add(o, m)
		}
	}
}

// joinedTable draws the table of a join. A large table is joined once on each path, so that documents stay small.
func (g *generator) joinedTable(parent *object) *table {
	large := filter(g.made.tables, func(t *table) bool { return t.large })
	if len(large) > 0 && !parent.belowLarge() && g.chance(40) {
		return large[0]
	}
	return pick(g, filter(g.made.tables, func(t *table) bool { return !t.large }))
}

func (g *generator) connect(j *join, parent *object) {
	if !g.sometimes(20, "join: through") {
		j.on = g.pairs(j.target, parent)
		return
	}
	j.link = g.object(g.joinedTable(j.target), parent)
	j.on, j.to = g.pairs(j.link, parent), g.pairs(j.target, j.link)
}

// pairs draws the conditions of a join. Often they have the key of one side, or its first column.
func (g *generator) pairs(child, parent *object) (pairs []pair) {
	add := func(c, p *column) {
		if c != nil && p != nil && !slices.ContainsFunc(pairs, func(have pair) bool { return have.child.text == c.name }) {
			pairs = append(pairs, pair{plain(child, g.use(child.table, c)), plain(parent, g.use(parent.table, p))})
		}
	}
	partner := func(o *object, of *column) *column {
		return pick(g, filter(o.table.columns, func(c *column) bool { return c.kind.domain == of.kind.domain }))
	}
	switch {
	case !child.table.large && g.chance(30):
		for _, c := range child.table.key[:g.between(1, len(child.table.key))] {
			add(c, partner(parent, c))
		}
	case g.chance(50):
		for _, p := range parent.table.key[:g.between(1, len(parent.table.key))] {
			add(partner(child, p), p)
		}
	}
	for len(pairs) == 0 || g.chance(10) {
		c := pick(g, filter(child.table.columns, func(c *column) bool { return joinable(c.kind) }))
		add(c, partner(parent, c))
	}
	if len(pairs) > 1 {
		g.count("join: several pairs")
	}
	return pairs
}

func plain(o *object, c *column) term { return term{text: c.name, sql: o.alias + "." + c.name} }

func (g *generator) joinOrder(j *join) {
	for len(j.order) < 3 && g.sometimes(50, "join: order_by") {
		j.order = append(j.order, order{g.orderColumn(j.target.table), g.chance(40)})
	}
	if j.many && g.sometimes(55, "join: limit") {
		j.limit = g.between(1, 3)
	}
}

func (g *generator) orderColumn(t *table) *column {
	c := g.column(t, sorts)
	t.ordered = append(t.ordered, c)
	return c
}

func (g *generator) joinContent(j *join, hidden bool) {
	switch {
	case hidden && g.chance(50):
	case g.sometimes(25, "join: value"):
		j.value = g.column(j.target.table, anyKind)
	default:
		g.fields(j.target)
	}
	if j.target.depth() > 1 {
		g.count("join: nested")
	}
}

func (j *join) keyword() string {
	if j.many {
		return "many"
	}
	return "one"
}

func (j *join) kind() *kind {
	if j.many || j.value == nil {
		return nil
	}
	return j.value.kind
}

func (j *join) options(string) []option {
	options := []option{{key: j.keyword(), text: j.target.table.inYAML()}, pairsOption("on", j.on)}
	if j.link != nil {
		options = append(options, option{key: "through", text: j.link.table.inYAML()}, pairsOption("to", j.to))
	}
	options = append(options, j.where.option("where")...)
	if len(j.order) > 0 {
		options = append(options, option{key: "order_by", text: list(texts(j.order, order.yaml))})
	}
	if j.limit > 0 {
		options = append(options, option{key: "limit", text: strconv.Itoa(j.limit)})
	}
	if j.value != nil {
		options = append(options, option{key: "value", text: j.value.name})
	}
	if len(j.target.fields) > 0 {
		options = append(options, j.target.fieldsOption())
	}
	return options
}

func pairsOption(key string, pairs []pair) option {
	items := texts(pairs, func(p pair) string { return strconv.Quote(p.child.text) + ": " + strconv.Quote(p.parent.text) })
	return option{key: key, text: "{" + strings.Join(items, ", ") + "}"}
}

func (o order) yaml() string {
	if o.descending {
		return "-" + o.column.name
	}
	return o.column.name
}

func (j *join) sql() string {
	element := j.target.json()
	if j.value != nil {
		element = j.of(j.value)
	}
	if j.many {
		return "to_json(ARRAY(" + j.shown("to_json("+element+")") + "))"
	}
	return "(" + j.shown(element) + ")"
}

// of returns the SQL for a column of the joined row.
func (j *join) of(c *column) string { return j.target.alias + "." + c.name }

// shown returns a query for an expression over the rows that the document shows.
func (j *join) shown(expression string) string {
	query := "SELECT " + expression + " FROM " + j.rows() + " ORDER BY " + j.target.alias + ".nth"
	switch {
	case !j.many:
		return query + " LIMIT 1"
	case j.limit > 0:
		return query + " LIMIT " + strconv.Itoa(j.limit)
	}
	return query
}

// rows returns an item of a FROM clause with all accepted rows. Its column nth has their order.
func (j *join) rows() string {
	condition := matches(j.on)
	if j.link != nil {
		condition = fmt.Sprintf("EXISTS (SELECT FROM %s %s WHERE %s AND %s)", j.link.table.inSQL(), j.link.alias, condition, matches(j.to))
	}
	if j.where != nil {
		condition += " AND " + j.where.holds()
	}
	return fmt.Sprintf("(SELECT *, row_number() OVER (ORDER BY %s) AS nth FROM %s %s WHERE %s) %[3]s",
		j.orderBy(), j.target.table.inSQL(), j.target.alias, condition)
}

func (j *join) orderBy() string {
	orders := slices.Clone(j.order)
	for _, c := range j.target.table.key {
		orders = append(orders, order{column: c})
	}
	return strings.Join(texts(orders, func(o order) string {
		if o.descending {
			return o.column.kind.sortable(j.of(o.column)) + " DESC NULLS LAST"
		}
		return o.column.kind.sortable(j.of(o.column))
	}), ", ")
}

func matches(pairs []pair) string {
	return strings.Join(texts(pairs, func(p pair) string { return p.child.sql + " = " + p.parent.sql }), " AND ")
}
