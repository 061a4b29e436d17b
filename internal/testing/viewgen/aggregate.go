package viewgen

import "fmt"

// aggregate is a count, sum, min or max over the rows of a join.
type aggregate struct {
	op    string
	join  *join
	name  string // of the input, after the join's name; "" for none
	input value  // nil for a count of rows
}

func (g *generator) aggregate(j *join) *aggregate {
	a := &aggregate{op: pick(g, []string{"count", "count", "sum", "sum", "min", "max"}), join: j}
	g.count("aggregate: " + a.op)
	t := j.target.table
	var c *column
	switch a.op {
	case "count":
		if g.chance(50) {
			if j.value != nil { // without a name, the value is counted
				a.input = columnValue{j.target, j.value}
			}
			return a
		}
		c = g.column(t, anyKind)
	case "sum":
		c = g.column(t, isNumber)
	default:
		c = g.orderColumn(t)
	}
	a.input = columnValue{j.target, c}
	a.name = memberName(j.target, c)
	return a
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
	of := a.join.name
	if a.name != "" {
		of += "." + a.name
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
	case a.op == "min" || a.op == "max":
		return a.input.kind()
	case a.input.kind() == intKind || a.input.kind() == smallKind:
		return countKind
	}
	return resultKind
}

func (a *aggregate) sql() string {
	rows, order := a.join.rows(), a.join.target.alias+".nth"
	if a.input == nil {
		return "(SELECT count(*) FROM " + rows + ")"
	}
	inputs := fmt.Sprintf("(SELECT %s AS input, ARRAY[%s] AS nth FROM %s) inputs", a.input.sql(), order, rows)
	if a.op == "min" || a.op == "max" { // of equal values, such as 1.0 and 1.00, the first row's is the result
		direction := map[string]string{"min": "ASC", "max": "DESC"}[a.op]
		return fmt.Sprintf("(SELECT input FROM %s ORDER BY %s %s NULLS LAST, nth LIMIT 1)", inputs, a.input.kind().sortable("input"), direction)
	}
	return fmt.Sprintf("(SELECT %s(input) FROM %s)", a.op, inputs)
}
