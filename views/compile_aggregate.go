package views

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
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

// aggregateInput resolves the input of an aggregate. If named is true, name is the text after the name of its join. It
// names a column, a computed field, or a nested join that may be followed by another name.
func (c *compiler) aggregateInput(a *aggregate, def *fieldDef, name string, named bool) bool {
	j := a.join
	for named {
		o, w := j.target, word{name, def.of.line}
		f, declared := c.env.members[o][name]
		isColumn := o.column(name) >= 0 && !f.hidesColumn()
		if isColumn || f != nil && f.kind == columnField {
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

// hidesColumn reports whether the field, which may be nil, shadows a column of the same name at the end of a path.
func (f *field) hidesColumn() bool {
	return f != nil && f.kind != columnField && (f.kind != joinField || f.join.many || f.join.value >= 0)
}

// isBroken reports whether a declared field has a problem of its own. See declareField.
func (f *field) isBroken() bool { return f == nil || f.kind == exprField && f.program.program == nil }

// noInput reports that o has no field or column w that can be aggregated. head is the first part of w.
func (c *compiler) noInput(def *fieldDef, o *object, w word, head string) {
	names, columns := c.env.names(o), columnNames(o.schema)
	switch {
	case head != w.text && (slices.Contains(names, head) || o.column(head) >= 0):
		c.failf(w.line, "%s of %q: %s is not a join; compute the value in a field of %s, and name that field", def.op.text, def.of.text, head, o.path)
	case head != w.text:
		c.failf(w.line, "%s of %q: no join %q is declared in the fields of %s%s", def.op.text, def.of.text, head, o.path, suggestion(head, names))
	case unsent(o.schema, head) == "" && suggestion(head, columns) == "" && suggestion(head, names) != "":
		c.failAs(diag.NoColumn, w.line, "%s of %q: %s has no column or field %q%s", def.op.text, def.of.text, o.path, head, suggestion(head, names))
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
	if a.of.Class == row.Float && !f.keepsColumn() {
		a.of = numericType // expressions calculate with exact decimals
	}
	if f.kind == exprField && f.program.celType.Kind() == types.DurationKind {
		if a.distinct || !a.copiesInputs() { // it is added or ordered
			a.of = intervalType
		}
	} else if a.of.OID == textType.OID && !f.keepsColumn() {
		c.collateInput(a, def)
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

// mergedSlot is memberSlot for a merge, which cannot read a computed field.
func (c *compiler) mergedSlot(o *object, w word) int {
	if f := c.env.members[o][w.text]; o.column(w.text) >= 0 && f.hidesColumn() && !f.isBroken() {
		c.failf(w.line, "a merge reads the column %q of %s, and cannot read the field of the same name; rename the field", w.text, o.schema.QualifiedName())
	}
	return c.memberSlot(o, w)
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
