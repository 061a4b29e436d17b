package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// aggregate is a count, sum, avg, min, max, value or list over the rows of a join.
type aggregate struct {
	op       string
	distinct bool
	path     []*join // the join, and nested ones that lead to the input
	name     string  // of the input, after the names of the joins; "" for none
	input    value   // nil for a count of rows
}

func (g *generator) aggregate(j *join) *aggregate {
	a := &aggregate{op: pick(g, []string{"count", "count", "sum", "sum", "min", "max"}), path: []*join{j}}
	if g.has(Aggregates) && g.chance(20) {
		a.op = "avg"
	}
	if g.has(Paths) && g.chance(25) {
		a.op = "list"
	}
	for nested := j.target.joins(); len(nested) > 0 && g.with(Aggregates, 60, "aggregate: of a nested join"); nested = j.target.joins() {
		j = pick(g, nested)
		a.path = append(a.path, j)
	}
	if a.op == "list" && !slices.ContainsFunc(a.path, func(j *join) bool { return j.many }) && g.chance(80) {
		a.op = "value"
	}
	g.count("aggregate: " + a.op)
	accept := sorts
	switch {
	case a.op == "list" && g.sometimes(50, "aggregate: distinct list"):
		a.distinct = true
	case a.op == "list" || a.op == "value":
		accept = anyKind
	case a.op == "sum" || a.op == "avg":
		accept = isNumber
	case a.op != "count":
	case g.with(Aggregates, 40, "aggregate: distinct"):
		a.distinct = true
	case g.chance(50):
		if j.value != nil { // without a name, the value is counted
			a.input = columnValue{j.target, j.value}
		}
		return a
	default:
		accept = anyKind
	}
	g.aggregateInput(a, j, accept)
	return a
}

// aggregateInput draws a column or a new computed field of a join.
func (g *generator) aggregateInput(a *aggregate, j *join, accept func(*kind) bool) {
	if j.value == nil && g.has(Aggregates) && g.chance(35) {
		if e := g.expression(scope{j.target, g.chance(25)}); accept(e.result) {
			g.count("aggregate: of a computed field")
			a.input, a.name = e, g.add(j.target, e).name
			return
		}
	}
	t := j.target.table
	c := g.column(t, accept)
	if a.op == "min" || a.op == "max" {
		t.ordered = append(t.ordered, c)
	}
	a.input, a.name = columnValue{j.target, c}, memberName(j.target, c)
}

// joins returns the joins among the fields.
func (o *object) joins() (joins []*join) {
	for _, f := range o.fields {
		if j, ok := f.value.(*join); ok {
			joins = append(joins, j)
		}
	}
	return joins
}

// memberName returns the name of a field that shows a column, or else that of the column.
func memberName(o *object, c *column) string {
	for _, f := range o.fields {
		if v, ok := f.value.(columnValue); ok && v.column == c {
			return f.name
		}
	}
	return c.name
}

func (a *aggregate) options(string) []option {
	of := strings.Join(texts(a.path, func(j *join) string { return j.name }), ".")
	if a.name != "" {
		of += "." + a.name
	}
	if a.distinct {
		return []option{{key: a.op, text: of}, {key: "distinct", text: "true"}}
	}
	return []option{{key: a.op, text: of}}
}

// Kinds of results that no column has.
var (
	countKind  = &kind{name: "count", sorts: true, number: true, cel: celInt}
	resultKind = &kind{name: "result"} // a value that is not used further
)

func (a *aggregate) kind() *kind {
	switch {
	case a.op == "count":
		return countKind
	case a.op == "list":
		return nil
	case a.op == "min" || a.op == "max" || a.op == "value":
		return a.input.kind()
	case a.op == "sum" && slices.Contains([]*kind{intKind, smallKind}, a.input.kind()):
		return countKind
	}
	return resultKind
}

func (a *aggregate) sql() string {
	first := a.path[0]
	rows := first.rows()
	if !first.many && (a.op == "value" || a.op == "list") { // other aggregates cover all rows that match
		rows = "(" + first.shown("*") + ") " + first.target.alias
	}
	for _, j := range a.path[1:] {
		if j.many {
			rows += ", LATERAL " + j.rows()
		} else {
			rows += ", LATERAL (" + j.shown("*") + ") " + j.target.alias
		}
	}
	order := strings.Join(texts(a.path, func(j *join) string { return j.target.alias + ".nth" }), ", ")
	if a.input == nil {
		return "(SELECT count(*) FROM " + rows + ")"
	}
	inputs := fmt.Sprintf("(SELECT %s AS input, ARRAY[%s] AS nth FROM %s) inputs", a.input.sql(), order, rows)
	compared := a.input.kind().comparable("input")
	switch {
	case a.op == "min" || a.op == "max": // of equal values, such as 1.0 and 1.00, the first row's is the result
		direction := map[string]string{"min": "ASC", "max": "DESC"}[a.op]
		return fmt.Sprintf("(SELECT input FROM %s ORDER BY %s %s NULLS LAST, nth LIMIT 1)", inputs, compared, direction)
	case a.op == "value":
		return "(SELECT input FROM " + inputs + ")"
	case a.op == "list" && a.distinct: // of equal values, it has the one with the least text
		return fmt.Sprintf(`to_json(ARRAY(SELECT input FROM (SELECT DISTINCT ON (%s) input FROM %s ORDER BY %[1]s, input::text COLLATE "C") kept ORDER BY %[1]s))`,
			compared, inputs)
	case a.op == "list":
		return "to_json(ARRAY(SELECT to_json(input) FROM " + inputs + " ORDER BY nth))"
	case a.distinct:
		return fmt.Sprintf("(SELECT count(DISTINCT %s) FROM %s)", compared, inputs)
	}
	return fmt.Sprintf("(SELECT %s(input) FROM %s)", a.op, inputs)
}
