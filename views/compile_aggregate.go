package views

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/row"
)

var (
	bigintType  = row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}
	numericType = row.Type{OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric}
	doubleType  = row.Type{OID: 701, Mod: -1, Name: "double precision", Class: row.Float}
)

// aggregateField compiles an aggregate over a join declared beside it.
func (c *compiler) aggregateField(o *object, def *fieldDef, siblings []*fieldDef) *field {
	name, of, hasColumn := strings.Cut(def.of.text, ".")
	j, declared := findJoin(o, siblings, name)
	if !declared {
		c.failf(def.of.line, "%s of %q: no join %q is declared in the same fields%s", def.op.text, def.of.text, name, suggestion(name, joinNames(siblings)))
		return nil
	}
	if j == nil {
		return nil // the join has a problem of its own
	}
	a := &aggregate{op: def.op.text, distinct: def.distinct, join: j, slot: -1}
	if !c.aggregateInput(a, def, of, hasColumn) {
		return nil
	}
	a.joins = append([]*join{j}, a.path...)
	if !c.aggregateType(a, def) {
		return nil
	}
	return &field{name: def.name.text, kind: aggregateField, as: def.as, aggregate: a, typ: a.typ}
}

// aggregateInput finds what an aggregate is of. If named is true, name is the text after the name of its join: a column,
// a computed field, or a nested join and perhaps a name in that.
func (c *compiler) aggregateInput(a *aggregate, def *fieldDef, name string, named bool) bool {
	j := a.join
	for named {
		o, w := j.target, word{name, def.of.line}
		f, declared := c.env.members[o][name]
		if f != nil && f.kind == columnField || o.column(name) >= 0 && !(a.copiesInputs() && f.hidesColumn()) {
			a.slot = c.memberSlot(o, w)
			a.of = o.slots[a.slot].typ
			return true
		}
		if f != nil && f.kind != joinField && !f.isBroken() {
			return c.computedInput(a, def, f)
		}
		head := name
		if named = false; !declared {
			head, name, named = strings.Cut(name, ".")
			f, declared = c.env.members[o][head]
		}
		switch {
		case declared && f.isBroken():
			return false
		case f == nil || f.kind != joinField:
			c.noInput(def, o, w, head)
			return false
		}
		j = f.join
		a.path = append(a.path, j)
	}
	if a.slot = j.value; a.slot >= 0 {
		a.of = j.target.slots[j.target.input(a.slot)].typ
	} else if a.op != "count" || a.distinct {
		what := a.op
		if a.distinct {
			what = "a distinct " + what
		}
		c.failf(def.of.line, "%s needs a column, such as {%s: %s.%s}", what, a.op, def.of.text, j.target.schema.Columns[0].Name)
		return false
	}
	return true
}

// hidesColumn reports whether the field, which may be nil, can stand for a column of its name at the end of a path.
func (f *field) hidesColumn() bool {
	return f != nil && f.kind != columnField && (f.kind != joinField || f.join.many || f.join.value >= 0)
}

// isBroken reports whether a declared field has a problem of its own. See declareField.
func (f *field) isBroken() bool { return f == nil || f.kind == exprField && f.program.program == nil }

// noInput reports that w, which begins with head, is nothing of o that can be aggregated.
func (c *compiler) noInput(def *fieldDef, o *object, w word, head string) {
	names, columns := c.env.names(o), columnNames(o.schema)
	switch {
	case head != w.text && (slices.Contains(names, head) || o.column(head) >= 0):
		c.failf(w.line, "%s of %q: %s is not a join; compute the value in a field of %s, and name that field", def.op.text, def.of.text, head, o.path)
	case head != w.text:
		c.failf(w.line, "%s of %q: no join %q is declared in the fields of %s%s", def.op.text, def.of.text, head, o.path, suggestion(head, names))
	case unsent(o.schema, head) == "" && suggestion(head, columns) == "" && suggestion(head, names) != "":
		c.failf(w.line, "%s of %q: %s has no column or field %q%s", def.op.text, def.of.text, o.path, head, suggestion(head, names))
	case head == "":
		c.failf(w.line, "%s of %q: the name of a column must follow the point", def.op.text, def.of.text)
	default:
		c.noColumn(o, w)
	}
}

// computedInput makes an expression, an aggregate or a merge of the joined rows the input of an aggregate.
func (c *compiler) computedInput(a *aggregate, def *fieldDef, f *field) bool {
	a.computed, a.of = f, f.typ
	if f.isList() || f.kind == exprField && f.program.many || f.kind == mergeField && (f.merge.many() || f.merge.result == wholeRow) {
		c.failf(def.of.line, "%s of %q: %s is not one value", a.op, def.of.text, f.name)
		return false
	}
	if !f.isEvaluated() {
		return true
	}
	if a.of.Class == row.Float {
		a.of = numericType // expressions calculate with exact decimals
	}
	if a.of.Class == row.JSON && (a.op != "count" || a.distinct) {
		c.failf(def.of.line, "%s of %q: the type of %s is not known; write int(…), double(…) or string(…) around its expression", a.op, def.of.text, f.name)
		return false
	}
	return true
}

// findJoin returns the compiled join of that name, and reports whether one is declared at all.
func findJoin(o *object, siblings []*fieldDef, name string) (*join, bool) {
	for _, j := range o.joins {
		if j.name == name {
			return j, true
		}
	}
	for _, f := range siblings {
		if f.kind == joinField && f.name.text == name {
			return nil, true
		}
	}
	return nil, false
}

func joinNames(defs []*fieldDef) []string {
	var names []string
	for _, f := range defs {
		if f.kind == joinField {
			names = append(names, f.name.text)
		}
	}
	return names
}

// memberSlot returns the slot of the column that a name means in a joined object: the field of that name if it is a
// column, else the column of the table.
func (c *compiler) memberSlot(o *object, w word) int {
	for _, f := range o.fields {
		if f.name == w.text && f.kind == columnField {
			return o.input(f.slot)
		}
	}
	i := c.column(o, w)
	if i < 0 {
		return -1
	}
	return o.slot(i)
}

// aggregateType sets the result type that Postgres would use. If the input type is not supported, it reports a problem.
func (c *compiler) aggregateType(a *aggregate, def *fieldDef) bool {
	t := &a.of
	switch a.op {
	case "count":
		a.typ = bigintType
		return !a.distinct || c.distinctInputs(a, def)
	case "min", "max":
		a.typ = *t
		return c.orderedInputs(a, def)
	case "value":
		a.typ = *t
		return c.valuePath(a, def)
	case "list":
		a.typ = *t
		a.markListed()
		return !a.distinct || c.distinctInputs(a, def) && c.orderedInputs(a, def)
	}
	var isNumber bool
	if a.typ, isNumber = sumType(t); !isNumber {
		c.failf(def.of.line, "%s of %q: %s is not a number", a.op, def.of.text, t.Name)
	}
	if a.op == "avg" {
		a.typ = numericType
		if t.Class == row.Float {
			a.typ = doubleType
		}
	}
	return isNumber
}

// distinctInputs reports whether equal inputs can be recognized.
func (c *compiler) distinctInputs(a *aggregate, def *fieldDef) bool {
	if !hasIdentity(&a.of) {
		c.failf(def.of.line, "distinct %s of %q: values of type %s can be equal and look different", a.op, def.of.text, a.of.Name)
		return false
	}
	return true
}

// orderedInputs reports whether the inputs have an order.
func (c *compiler) orderedInputs(a *aggregate, def *fieldDef) bool {
	if !isOrdered(&a.of) {
		c.failf(def.of.line, "%s of %q: type %s is not supported", a.op, def.of.text, a.of.Name)
		return false
	}
	c.warnOfTextOrder(a, def)
	return true
}

// valuePath reports whether the path of a value leads to at most one row.
func (c *compiler) valuePath(a *aggregate, def *fieldDef) bool {
	for _, j := range a.joins {
		if j.many {
			c.failf(def.of.line, "value of %q: %s can have several rows; write {list: %s} for all of their values, or follow only one joins",
				def.of.text, j.name, def.of.text)
			return false
		}
	}
	return true
}

// markListed notes in the many joins of a list how it reads them.
func (a *aggregate) markListed() {
	first := true
	for _, j := range a.joins {
		if j.many {
			j.inList, j.inOrder, first = j.inList || first, j.inOrder || !a.distinct, false
		}
	}
}

// warnOfTextOrder warns of a minimum or maximum that is not the one that SQL gives.
func (c *compiler) warnOfTextOrder(a *aggregate, def *fieldDef) {
	var why string
	switch {
	case a.of.Class == row.Enum:
		why = "an enum is compared by its labels, not in its declared order; aggregate a computed rank, such as {'low': 0, 'high': 1}[row.COLUMN]"
	case isCaseless(&a.of):
		why = "citext is compared by its bytes, so upper case comes first; aggregate a computed field in lower case"
	default:
		return
	}
	c.made.warnings = append(c.made.warnings, Problem{File: c.def.File, Line: def.of.line, Text: fmt.Sprintf("%s of %q: %s", a.op, def.of.text, why)})
}

// sumType returns the type of a sum of values of type t, as Postgres has it; false if they are not numbers.
func sumType(t *row.Type) (row.Type, bool) {
	switch {
	case t.Class == row.Int && t.Name != "bigint":
		return bigintType, true
	case t.Class == row.Int || t.Class == row.Numeric:
		return numericType, true
	}
	return *t, t.Class == row.Float
}
