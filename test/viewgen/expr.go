package viewgen

import (
	"fmt"
	"strconv"
)

// expr is an expression in CEL and in SQL. No expression can fail.
type expr struct {
	cel    string
	print  func() string // returns the SQL, which follows the fields that it reads when they shrink
	result *kind
}

// Kinds of the results of expressions.
var (
	decimalResult = &kind{name: "decimal", sorts: true, number: true, cel: celDecimal}
	stringResult  = &kind{name: "string", sorts: true, cel: celString}
	intResult     = &kind{name: "integer", sorts: true, number: true, cel: celInt}
)

// scope holds the inputs of an expression: the row of an object and, optionally, the object's earlier fields.
type scope struct {
	object *object
	doc    bool
}

func (e *expr) options(string) []option { return e.option("cel") }
func (e *expr) sql() string             { return e.print() }
func (e *expr) kind() *kind             { return e.result }

// option returns the expression under a key, or nothing if it is nil.
func (e *expr) option(key string) []option {
	if e == nil {
		return nil
	}
	return []option{{key: key, text: strconv.Quote(e.cel)}}
}

// holds returns the SQL of a condition, which may be nil.
func (e *expr) holds() string {
	if e == nil {
		return "true"
	}
	return e.sql()
}

// and returns the SQL that adds a condition, which may be nil, to another.
func (e *expr) and() string {
	if e == nil {
		return ""
	}
	return " AND " + e.sql()
}

// combine returns an expression of two formats, which have a %s for each operand.
func combine(result *kind, cel, sql string, operands ...*expr) *expr {
	format := func(format string, text func(*expr) string) string {
		args := make([]any, len(operands))
		for i, e := range operands {
			args[i] = text(e)
		}
		return "(" + fmt.Sprintf(format, args...) + ")"
	}
	return &expr{format(cel, func(e *expr) string { return e.cel }), func() string { return format(sql, (*expr).sql) }, result}
}

func constant(cel, sql string) *expr { return &expr{cel: cel, print: func() string { return sql }} }

// operand picks a random column or field for which accept returns true. It returns nil if accept rejects them all.
func (g *generator) operand(s scope, accept func(*kind) bool) *expr {
	if s.doc && g.chance(70) {
		if e := pick(g, filter(members(s.object), func(e *expr) bool { return accept(e.result) })); e != nil {
			g.count("cel: doc")
			return e
		}
	}
	c := g.column(s.object.table, accept)
	if c == nil {
		return nil
	}
	return &expr{"row." + c.name, columnValue{s.object, c}.sql, c.kind}
}

// members returns the single values that doc offers.
func members(o *object) (all []*expr) {
	for _, f := range o.fields {
		if k := f.value.kind(); k != nil {
			all = append(all, &expr{"doc." + f.name, f.value.sql, k})
		}
		j, ok := f.value.(*join)
		if !ok {
			continue
		}
		if j.many && (j.value != nil || len(j.target.fields) > 0) {
			all = append(all, &expr{"size(doc." + f.name + ")", func() string { return "(SELECT count(*) FROM (" + j.shown("1") + ") shown)" }, countKind})
		}
		for _, inner := range j.target.fields {
			switch k := inner.value.kind(); {
			case k == nil:
			case !j.many:
				all = append(all, &expr{"doc." + f.name + "." + inner.name, func() string { return "(" + j.shown(inner.value.sql()) + ")" }, k})
			case k.cel == celInt:
				all = append(all, &expr{fmt.Sprintf("size(doc.%s.filter(e, e.%s > 1))", f.name, inner.name), func() string {
					return "(SELECT count(*) FROM (" + j.shown(inner.value.sql()+" AS e") + ") shown WHERE e > 1)"
				}, countKind})
			}
		}
	}
	return all
}

func ofType(cel string) func(*kind) bool { return func(k *kind) bool { return k.cel == cel } }

// integer draws an integer operand. It is a constant if the keys of a group have none.
func (g *generator) integer(s scope) *expr {
	if e := g.operand(s, ofType(celInt)); e != nil {
		return e
	}
	return constant("1", "1")
}

// expression draws the expression of a field.
func (g *generator) expression(s scope) *expr {
	switch g.IntN(5) {
	case 0:
		return g.condition(s, 1)
	case 1:
		if e := g.operand(s, ofType(celString)); e != nil {
			return combine(stringResult, "%s + '!'", "%s || '!'", e)
		}
	case 2, 3:
		if e := g.operand(s, ofType(celDecimal)); e != nil { // a result has no zeros at its end
			return combine(decimalResult, "%s * %s", "trim_scale(%s * %s)", e, g.integer(s))
		}
	}
	a, b := g.integer(s), g.integer(s)
	switch g.IntN(4) {
	case 0:
		return combine(intResult, "%s * 3 - %s", "%s::bigint * 3 - %s", a, b)
	case 1:
		return combine(intResult, "coalesce(%s, 0) + %s", "coalesce(%s, 0)::bigint + %s", a, b)
	case 2:
		return combine(intResult, "%s ? %s : 5", "CASE WHEN %s THEN %s::bigint ELSE 5 END", g.condition(s, 0), a)
	}
	return combine(intResult, "%s + 1", "%s::bigint + 1", a)
}

// condition draws an expression that is true, false or null. It is more often true, so that documents have content.
func (g *generator) condition(s scope, depth int) *expr {
	if depth > 0 && g.chance(35) {
		a, b := g.condition(s, depth-1), g.condition(s, depth-1)
		switch g.IntN(4) {
		case 0:
			return combine(boolKind, "%s && %s", "%s AND %s", a, b)
		case 1:
			return combine(boolKind, "!%s || %s", "NOT %s OR %s", a, b)
		}
		return combine(boolKind, "%s || %s", "%s OR %s", a, b)
	}
	switch g.IntN(5) {
	case 0:
		if c := g.column(s.object.table, sorts); c != nil {
			return combine(boolKind, "has(%s)", "%s IS NOT NULL", constant("row."+c.name, s.object.alias+"."+c.name))
		}
	case 1:
		if e := g.operand(s, ofType(celString)); e != nil {
			return combine(boolKind, "%[1]s != 'b' || %[1]s == null", "%s IS DISTINCT FROM 'b'", e)
		}
	case 2:
		if e := g.operand(s, ofType(celBool)); e != nil {
			return combine(boolKind, "%s", "%s", e)
		}
		if e := g.operand(s, ofType(celDecimal)); e != nil {
			return combine(boolKind, "%s > 0.5", "%s > 0.5", e)
		}
	}
	e := g.integer(s)
	test := pick(g, [][2]string{
		{"> 0", "> 0"}, {"< 3", "< 3"}, {">= 2", ">= 2"},
		{"!= 2 || %[1]s == null", "IS DISTINCT FROM 2"}, {"== 1 && %[1]s != null", "IS NOT DISTINCT FROM 1"},
	})
	return combine(boolKind, "%[1]s "+test[0], "%s "+test[1], e)
}
