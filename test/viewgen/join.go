package viewgen

import (
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// join is a one, many or ancestors join, or the rows of a group.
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

	when, linkWhere *expr
	above           []*column // of ancestors: they refer to the row above
	group           *group    // whose rows these are
}

type order struct {
	column     *column
	descending bool
	nulls      string // "first", "last", or "" for the default
}

// joinFields adds a join to an object, and aggregates and merges over it. It adds nothing if no columns match.
func (g *generator) joinFields(o *object) {
	j := &join{many: g.chance(65), target: g.object(g.joinedTable(o), o)}
	if !g.connect(j, o) {
		return
	}
	g.count("join: " + j.keyword())
	if j.target.table == o.table {
		g.count("join: of a table to itself")
	}
	if j.above == nil {
		g.joinOrder(j)
	}
	f := g.add(o, j)
	j.name, f.hidden = f.name, g.sometimes(25, "join: hidden")
	g.joinContent(j, f.hidden)
	g.joinFilters(j, o)
	for n := 0; n < 4 && (n == 0 && f.hidden || g.chance(55)); n++ {
		g.add(o, g.aggregate(j))
	}
	g.mergeField(o, j)
}

func (g *generator) joinFilters(j *join, parent *object) {
	switch {
	case len(j.target.fields) > 0 && g.with(Filters, 25, "filter: where that may read doc"):
		j.where = g.condition(scope{j.target, true}, 1)
	case g.sometimes(30, "join: where"):
		j.where = g.condition(scope{j.target, false}, 1)
	}
	if g.with(Filters, 20, "filter: when") {
		j.when = g.condition(scope{parent, false}, 1)
	}
	if j.link != nil && g.with(Filters, 50, "filter: through_where") {
		j.linkWhere = g.condition(scope{j.link, false}, 1)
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

// connect draws how the rows of a join are found. It reports false if no columns match.
func (g *generator) connect(j *join, parent *object) bool {
	switch {
	case g.has(Ancestors) && !j.target.table.large && g.chance(20) && g.connectAncestors(j, parent):
	case g.sometimes(20, "join: through"):
		j.link = g.object(g.joinedTable(j.target), parent)
		j.on = g.pairs(j.link, parent, true)
		j.to = g.pairs(j.target, j.link, !slices.ContainsFunc(j.on, pair.several))
	default:
		j.on = g.pairs(j.target, parent, true)
	}
	return len(j.on) > 0 && (j.link == nil || len(j.to) > 0)
}

// leastOrder returns how many columns order_by must have. The order of several values is defined only without a link
// table.
func (j *join) leastOrder() int {
	if j.link != nil && slices.ContainsFunc(slices.Concat(j.on, j.to), func(p pair) bool { return p.parent.several }) {
		return 1
	}
	return 0
}

func (g *generator) joinOrder(j *join) {
	for len(j.order) < j.leastOrder() || len(j.order) < 3 && g.sometimes(50, "join: order_by") {
		o := order{column: g.orderColumn(j.target.table), descending: g.chance(40)}
		if g.with(Values, 30, "join: place of nulls") {
			o.nulls = pick(g, []string{"first", "first", "last"})
		}
		j.order = append(j.order, o)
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
	switch {
	case j.above != nil:
		return "ancestors"
	case j.many:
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
	options := []option{{key: j.keyword(), text: j.target.table.reference()}, pairsOption("on", j.on)}
	if j.link != nil {
		options = append(options, option{key: "through", text: j.link.table.reference()}, pairsOption("to", j.to))
	}
	if j.above != nil {
		options = append(options, option{key: "parent", text: "[" + names(j.above) + "]"})
	}
	options = slices.Concat(options, j.when.option("when"), j.linkWhere.option("through_where"), j.where.option("where"))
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

func (o order) yaml() string {
	item := o.column.name
	if o.descending {
		item = "-" + item
	}
	if o.nulls != "" {
		item += " nulls " + o.nulls
	}
	return item
}

// sql returns the item of ORDER BY for the rows of a join.
func (o order) sql(j *join) string {
	item := o.column.kind.comparable(j.of(o.column))
	if o.descending {
		item += " DESC"
	}
	if o.nulls != "" {
		item += " NULLS " + o.nulls
	}
	return item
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
	from, condition := j.target.table.reference(), matches(j.on)
	switch {
	case j.group != nil:
		condition = j.group.contains()
	case j.above != nil:
		from, condition = j.ancestors(), "true"
	case j.link != nil:
		condition = fmt.Sprintf("EXISTS (SELECT FROM %s %s WHERE %s AND %s%s)", j.link.table.reference(), j.link.alias, condition, matches(j.to), j.linkWhere.and())
	}
	return fmt.Sprintf("(SELECT *, row_number() OVER (ORDER BY %s) AS nth FROM %s %s WHERE %s) %[3]s",
		j.orderBy(), from, j.target.alias, condition+j.when.and()+j.where.and())
}

func (j *join) orderBy() string {
	if j.above != nil {
		return "level DESC"
	}
	position := ""
	if i := slices.IndexFunc(j.on, func(p pair) bool { return p.parent.several }); i >= 0 && len(j.order) == 0 {
		position = "array_position(" + j.on[i].parent.sql + ", " + j.on[i].child.sql + "), "
	}
	orders := slices.Clone(j.order)
	for _, c := range j.target.table.key {
		orders = append(orders, order{column: c})
	}
	return position + strings.Join(texts(orders, func(o order) string { return o.sql(j) }), ", ")
}
