package views

import (
	"fmt"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// exprColumns describes the columns of the view to its expressions.
func (c *compiler) exprColumns() *expr.Columns {
	return &expr.Columns{Origin: c.env.origin}
}

// operandColumns describes the operands of a function that merges values of type t. Its result must not depend on their
// order, so bytes decide between equal values.
func (c *compiler) operandColumns(t *row.Type) *expr.Columns {
	operand, columns := expr.OriginOf(t), c.exprColumns()
	columns.Origin, columns.BreakTies = func(string, string) expr.Origin { return operand }, true
	return columns
}

// origin returns what a member of a row or of a document comes from.
func (t *celTypes) origin(object, name string) expr.Origin {
	if o := t.rows[object]; o != nil {
		return expr.OriginOf(&o.slots[o.addSlot(o.column(name))].typ)
	}
	return t.members[t.objects[object]][name].origin()
}

// origin returns what the value of a field comes from. f may be nil.
func (f *field) origin() expr.Origin {
	switch {
	case f.isBroken():
		return expr.Origin{}
	case f.kind == exprField:
		return f.program.program.Origin()
	case f.kind == mergeField && f.merge.result == evaluated:
		return f.merge.function.program.Origin()
	}
	typ, many := f.valueType()
	switch {
	case typ == nil:
		return expr.Origin{}
	case many:
		return expr.OriginOf(typ).List()
	}
	return expr.OriginOf(typ)
}

// valueType returns the type of a field's value, or of each value of its list. It returns nil for objects.
func (f *field) valueType() (t *row.Type, many bool) {
	switch {
	case f.kind == joinField && f.join.value < 0, f.kind == mergeField && f.merge.result == wholeRow:
		return nil, false
	case f.kind == joinField:
		return &f.join.target.slots[f.join.value].typ, f.join.many
	case f.kind == mergeField:
		return &f.typ, f.merge.many()
	case f.kind == exprField:
		return &f.typ, f.program.many
	}
	return &f.typ, f.isList()
}

// reportFindings reports where an expression cannot give the result of SQL, and notes the rules that its result depends on.
func (c *compiler) reportFindings(p *program) {
	found := p.program.Findings()
	for _, problem := range found.Impossible {
		c.failf(p.def.line+problem.Line, "%s", problem)
	}
	if place := c.nextPlace(); len(found.Rules) > 0 {
		c.dependsOn(place + found.Placed)
	}
}

// identity returns a text that identifies an expression. Two expressions over the same columns with equal identities
// give equal results. The mirror stores summaries under this text, so it must not change.
func (p *program) identity() string {
	found := p.program.Findings()
	return fmt.Sprintf("%s\x00true %q %q", p.def.text, found.Placed, found.Labels)
}
