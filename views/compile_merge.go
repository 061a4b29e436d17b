package views

import (
	"fmt"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

var textType = row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String}

// mergeField compiles a field that merges the rows of a join declared beside it.
func (c *compiler) mergeField(o *object, def *fieldDef, siblings []*fieldDef) *field {
	d := def.merge
	name, of, hasColumn := strings.Cut(d.of.text, ".")
	j, declared := findJoin(o, siblings, name)
	if !declared {
		c.failf(d.of.line, "merge of %q: no join %q is declared in the same fields%s", d.of.text, name, suggestion(name, joinNames(siblings)))
		return nil
	}
	if j == nil {
		return nil // the join has a problem of its own
	}
	if !j.many {
		c.failf(d.of.line, "merge of %q: %s is a one join, and has nothing to merge", d.of.text, name)
		return nil
	}
	m := &merge{join: j, slot: j.value}
	if hasColumn {
		if m.slot = c.mergedSlot(j.target, word{of, d.of.line}); m.slot < 0 {
			return nil
		}
	}
	var ok bool
	switch d.by.text {
	case "last_writer", "preference":
		ok = c.contest(m, d)
	case "counter":
		ok = c.counter(m, d)
	case "set":
		ok = c.set(m, d)
	default:
		ok = c.function(m, d, hasColumn)
	}
	if !ok {
		return nil
	}
	f := &field{name: def.name.text, kind: mergeField, as: def.as, merge: m, typ: m.typ}
	if m.result == evaluated {
		f.computed = len(o.exprs)
		o.exprs = append(o.exprs, f)
	}
	return f
}

// shownRow completes a merge in which one row wins. The field shows one column of that row, or everything that the join
// shows.
func (c *compiler) shownRow(m *merge, d *mergeDef) bool {
	if m.slot >= 0 {
		m.result, m.typ = oneValue, m.join.target.slots[m.slot].typ
		return true
	}
	if len(m.join.target.fields) == 0 {
		c.failf(d.of.line, "merge of %q: the join shows neither fields nor a value; name a column, such as %s.%s",
			d.of.text, m.join.name, m.join.target.schema.Columns[0].Name)
		return false
	}
	return true
}

// mergedColumn reports whether a merge has a column to work on.
func (c *compiler) mergedColumn(m *merge, d *mergeDef) bool {
	if m.slot < 0 {
		c.failf(d.of.line, "%s needs a column, such as {merge: %s.%s, by: %s}", d.by.text, m.join.name, m.join.target.schema.Columns[0].Name, d.by.text)
		return false
	}
	return true
}

// contest compiles last_writer and preference.
func (c *compiler) contest(m *merge, d *mergeDef) bool {
	target, ok := m.join.target, true
	rules := &contest{}
	for _, at := range d.at {
		by, good := c.sortableColumn(target, at)
		ok = ok && good
		rules.order = append(rules.order, by)
		if d.by.text == "last_writer" {
			rules.needed = append(rules.needed, by.slot)
		}
	}
	if d.by.text == "preference" {
		source, good := c.identifyingColumn(target, d.source)
		ok = ok && good
		rules.source = source.slot
		for _, w := range d.prefer {
			rules.prefer = append(rules.prefer, w.text)
		}
		if m.slot >= 0 {
			rules.needed = append(rules.needed, m.slot)
		}
	}
	if d.source.text != "" {
		by, good := c.sortableColumn(target, d.source)
		ok = ok && good
		rules.order = append(rules.order, by)
	}
	m.contest = rules
	return c.shownRow(m, d) && ok
}

// sortableColumn returns a column by which the row with the greatest value wins.
func (c *compiler) sortableColumn(o *object, w word) (orderColumn, bool) {
	slot := c.mergedSlot(o, w)
	if slot < 0 {
		return orderColumn{}, false
	}
	order, ok := c.orderOf(&o.slots[slot].typ, w.line, sortingBy(o, w.text))
	return orderColumn{slot: slot, order: order, descending: true}, ok
}

// identifyingColumn returns a column whose values can be distinguished by their text. Without a word, it returns slot -1.
func (c *compiler) identifyingColumn(o *object, w word) (column, bool) {
	if w.text == "" {
		return column{slot: -1}, true
	}
	slot := c.mergedSlot(o, w)
	if slot < 0 {
		return column{slot: -1}, false
	}
	t := o.slots[slot].typ
	if !c.hasOneText(&t, w.line, fmt.Sprintf("values of column %q of %s (%s) cannot be told apart", w.text, o.schema.QualifiedName(), typeName(&t))) {
		return column{slot: -1}, false
	}
	return column{slot, &t}, true
}

// hasOneText reports whether a merge can compare the values of a type by their texts. what begins the message.
func (c *compiler) hasOneText(t *row.Type, line int, what string) bool {
	if sqlvalue.HasOneText(t) {
		return true
	}
	c.failf(line, "%s: values of this type can be equal and look different", what)
	return false
}

// counter compiles a counter.
func (c *compiler) counter(m *merge, d *mergeDef) bool {
	if !c.mergedColumn(m, d) {
		return false
	}
	target := m.join.target
	source, named := c.identifyingColumn(target, d.source)
	typ, counts := c.countType(target, m.slot, d.of)
	m.result, m.typ, m.counter = oneValue, typ, &counter{source: source.slot, added: m.slot, removed: -1}
	if d.removed.text == "" {
		return named && counts
	}
	if m.counter.removed = c.mergedSlot(target, d.removed); m.counter.removed < 0 {
		return false
	}
	typ, countsDown := c.countType(target, m.counter.removed, d.removed)
	if typ.Class == row.Numeric {
		m.typ = typ
	}
	return named && counts && countsDown
}

// countType returns the type of a sum of counts. The counts must be exact numbers, because a sum of floats depends on
// their order.
func (c *compiler) countType(o *object, slot int, w word) (row.Type, bool) {
	t := o.slots[slot].typ
	typ, _ := sumType(&t)
	c.noteSumOfDomain(&t, "sum")
	if t.Class != row.Int && t.Class != row.Numeric {
		c.failf(w.line, "counter of %q: %s is not an exact number", w.text, t.Name)
		return typ, false
	}
	return typ, true
}

// set compiles a set.
func (c *compiler) set(m *merge, d *mergeDef) bool {
	if !c.mergedColumn(m, d) {
		return false
	}
	target := m.join.target
	t := target.slots[m.slot].typ
	s := &elementSet{element: column{m.slot, &t}, typ: t, removed: column{slot: -1}, tag: column{slot: -1}, at: column{slot: -1}}
	m.result, m.set = listed, s
	whole := t.Class == row.JSON || t.Class == row.Array
	switch t.Class {
	case row.JSON:
		s.typ = textType
	case row.Array:
		s.typ = *t.Elem
	}
	m.typ = s.typ
	what := fmt.Sprintf("set of %q (%s)", d.of.text, typeName(&s.typ))
	if !c.hasOneText(&s.typ, d.of.line, what) {
		return false
	}
	var ok bool
	if s.order, ok = c.orderOf(&s.typ, d.of.line, what); !ok {
		return false
	}
	if d.removed.text != "" {
		slot := c.mergedSlot(target, d.removed)
		if slot < 0 {
			return false
		}
		removed := target.slots[slot].typ
		s.removed = column{slot, &removed}
		if whole && removed.Class != row.JSON && removed.Class != row.Array {
			c.failf(d.removed.line, "set of %q: %s has several elements, so the removed ones must be an array or json, not %s", d.of.text, t.Name, removed.Name)
			return false
		}
	}
	if whole && (d.tag.text != "" || len(d.at) > 0) {
		c.failf(d.of.line, "set of %q: tag and at need a column with one element; json can have the tags of each element: {\"vip\": [\"eu-7\"]}", d.of.text)
		return false
	}
	return c.setMarks(s, target, d)
}

// setMarks compiles the columns that identify the addition that was removed.
func (c *compiler) setMarks(s *elementSet, target *object, d *mergeDef) bool {
	var ok bool
	if s.tag, ok = c.identifyingColumn(target, d.tag); !ok || len(d.at) == 0 {
		return ok
	}
	at, ok := c.sortableColumn(target, d.at[0])
	if !ok {
		return false
	}
	t := target.slots[at.slot].typ
	s.at, s.atOrder = column{at.slot, &t}, at.order
	if s.removed.typ.Class != t.Class {
		c.failf(d.removed.line, "%q (%s) and %q (%s) cannot be compared", d.at[0].text, t.Name, d.removed.text, s.removed.typ.Name)
		return false
	}
	if (t.Class == row.Enum || t.Class == row.Time || t.Class == row.Network) && s.removed.typ.BaseName() != t.BaseName() {
		c.failf(d.removed.line, "%q (%s) and %q (%s) need the same type", d.at[0].text, t.Name, d.removed.text, s.removed.typ.Name)
	}
	return true
}

// function compiles a merge function over two values, or over two whole rows.
func (c *compiler) function(m *merge, d *mergeDef, hasColumn bool) bool {
	target := m.join.target
	t := types.NewObjectType(target.rowType)
	if hasColumn {
		t = expr.ColumnType(&target.slots[m.slot].typ)
	}
	// A comparison with null would be false, and so the order of the rows would choose the winner.
	cfg := expr.Config{Variables: map[string]*cel.Type{"a": t, "b": t}, RefuseNull: true}
	if hasColumn {
		cfg.Columns = c.operandColumns(&target.slots[m.slot].typ)
	}
	m.function = c.expression(d.expr, cfg, func(message string) (string, diag.Kind) { return c.meantInExpr(target, message, "a", false) })
	if m.function == nil {
		return false
	}
	if out := m.function.celType; out.Kind() != t.Kind() || (!hasColumn && out.TypeName() != t.TypeName()) {
		given := "two rows must return a or b"
		if hasColumn {
			given = "two values must return " + expr.TypeName(t)
		}
		c.failf(d.expr.line, "a merge of %s, not %s", given, expr.TypeName(out))
		return false
	}
	m.function.what = "merge of " + target.path
	if !hasColumn {
		if d.value.text != "" {
			if m.slot = c.mergedSlot(target, d.value); m.slot < 0 {
				return false
			}
		}
		return c.shownRow(m, d) && c.checkMergeLaws(m, d)
	}
	if d.value.text != "" {
		c.failf(d.value.line, "value can only be used in a merge of whole rows: {merge: %s, value: %s, …}", m.join.name, d.value.text)
		return false
	}
	m.result, m.typ = evaluated, m.function.typ
	return c.checkMergeLaws(m, d)
}
