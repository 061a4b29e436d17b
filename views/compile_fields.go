package views

import (
	"strings"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/row"
)

// fields compiles the fields of an object: columns and joins first, then the aggregates and merges over those joins,
// then the expressions, which see all of them and the expressions above.
func (c *compiler) fields(o *object, defs []*fieldDef) {
	compiled := make([]*field, len(defs))
	for i, def := range defs {
		switch def.kind {
		case columnField:
			compiled[i] = c.columnField(o, def)
		case joinField:
			compiled[i] = c.joinField(o, def)
		default:
			c.env.declare(o, def.name.text, nil)
			continue
		}
		c.declareField(o, def, compiled[i])
	}
	for i, def := range defs {
		switch def.kind {
		case aggregateField:
			if !c.sqlAggregate(o, def, defs) {
				compiled[i] = c.aggregateField(o, def, defs)
			}
		case columnField:
			c.spellKey(o, compiled[i])
			continue
		case mergeField:
			compiled[i] = c.mergeField(o, def, defs)
		default:
			continue
		}
		c.declareField(o, def, compiled[i])
	}
	for i, def := range defs {
		if def.kind == exprField {
			compiled[i] = c.exprField(o, def)
			c.declareField(o, def, compiled[i])
		}
	}
	shown := 0
	for i, f := range compiled {
		if f == nil {
			continue
		}
		if !defs[i].hidden && (f.kind != joinField || !f.join.hidden) {
			f.prefix = fieldPrefix(f.name, shown == 0)
			shown++
		}
		o.fields = append(o.fields, f)
	}
	if shown == 0 && len(defs) > 0 && len(o.fields) == len(defs) && !c.isHidden(o) {
		c.failf(defs[0].name.line, "every field here is hidden: the object would be empty; show a field, or hide the join that has them")
	}
}

// declareField makes a field known to expressions. If it has a problem, they see a value of unknown type, so that its
// uses are not reported as well.
func (c *compiler) declareField(o *object, def *fieldDef, f *field) {
	if f == nil {
		f = &field{name: def.name.text, kind: exprField, program: &program{celType: types.DynType}}
	}
	c.env.declare(o, def.name.text, f)
}

// sqlAggregate reports an aggregate whose argument is written as in SQL, and returns whether it has done so.
func (c *compiler) sqlAggregate(o *object, def *fieldDef, siblings []*fieldDef) bool {
	op, of := def.op.text, def.of.text
	name, rest, _ := strings.Cut(of, ".")
	if j, declared := findJoin(o, siblings, name); declared {
		if j == nil || j.target.column(rest) >= 0 || !strings.ContainsAny(rest, "*+/") || !strings.Contains(rest, name+".") {
			return false
		}
		c.failf(def.of.line, "%s of %q: %s", op, of, computedAggregate)
		return true
	}
	join := "JOIN"
	if names := joinNames(siblings); len(names) > 0 {
		join = names[0]
	}
	grouped := c.def.group != nil && o.parent == nil
	if grouped {
		join = "rows"
	}
	switch {
	case of == "*" || of == "1":
		c.failf(def.of.line, "%s of %q: name the join whose rows are counted, as in {count: %s}", op, of, join)
	case strings.HasPrefix(strings.ToLower(of), "distinct "):
		c.failf(def.of.line, "%s of %q: %s", op, of, distinctForms)
	case strings.ContainsAny(name, "*+/("):
		c.failf(def.of.line, "%s of %q: %s", op, of, computedAggregate)
	case op == "value" && o.column(of) >= 0:
		c.failf(def.of.line, "value of %q: a value follows joins, as in {value: %s.COLUMN}; for a column of this table, write {column: %s}", of, join, of)
	case grouped && name == of:
		c.failf(def.of.line, "%s of %q: the rows of a group are called rows; write {count: rows} or {%s: rows.%s}", op, of, op, of)
	case o.column(of) >= 0:
		c.failf(def.of.line, "%s of %q: an aggregate reads a join, as in {%s: %s.COLUMN}; to aggregate the rows of %s, add group_by and write {%s: rows.%s}",
			op, of, op, join, o.schema.QualifiedName(), op, of)
	default:
		return false
	}
	return true
}

// isHidden reports whether an object never is part of a document.
func (c *compiler) isHidden(o *object) bool {
	if o.parent == nil {
		return false
	}
	for _, j := range o.owner().joins {
		if j.target == o {
			return j.hidden || c.isHidden(o.owner())
		}
	}
	return false
}

// owner returns the object that the join to this one belongs to: its parent, or the parent of its link table.
func (o *object) owner() *object {
	if p := o.parent; p != nil && p.isLink {
		return p.parent
	}
	return o.parent
}

// fieldPrefix returns the JSON before a field's value.
func fieldPrefix(name string, first bool) []byte {
	prefix := []byte{','}
	if first {
		prefix[0] = '{'
	}
	return append(row.AppendJSONString(prefix, []byte(name)), ':')
}

// columnField compiles a field that is a column.
func (c *compiler) columnField(o *object, def *fieldDef) *field {
	i := c.column(o, def.column)
	if i < 0 {
		return nil
	}
	slot := o.shownSlot(i)
	return &field{name: def.name.text, kind: columnField, as: def.as, slot: slot, typ: o.slots[slot].typ}
}

// exprField compiles a field that is an expression.
func (c *compiler) exprField(o *object, def *fieldDef) *field {
	p := c.program(o, def.expr, true)
	if p == nil {
		return nil
	}
	p.what = "field " + joinPath(o.path, def.name.text)
	c.keepColumn(o, p)
	f := &field{name: def.name.text, kind: exprField, as: def.as, program: p, typ: p.typ, computed: len(o.exprs)}
	if def.as == "nested" && p.celType.Kind() == types.ListKind {
		if joined := c.env.objects[p.celType.Parameters()[0].TypeName()]; joined != nil {
			f.elements = c.env.ofType(joined)
		}
	}
	o.exprs = append(o.exprs, f)
	return f
}
