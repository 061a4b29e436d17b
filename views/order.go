package views

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// orderColumn is one column that joined rows are sorted by.
type orderColumn struct {
	slot       int
	order      sqlvalue.Order
	descending bool
	nullsFirst bool
}

// nullsSuffix matches the end of an item of order_by that places the nulls.
var nullsSuffix = regexp.MustCompile(`(?i)\s+nulls\s+(first|last)$`)

// joinOrder compiles order_by. Rows that it leaves equal are in the order of the primary key; see keyOrders.
func (c *compiler) joinOrder(j *join, d *joinDef) {
	for _, def := range d.orderBy {
		if by, ok := c.orderColumn(j.target, def); ok {
			j.order = append(j.order, by)
		}
	}
	if j.unique {
		return
	}
	j.target.useKey()
	for _, slot := range j.target.keySlots {
		j.order = append(j.order, orderColumn{slot: slot, order: sqlvalue.ByteOrderOf(&j.target.slots[slot].typ)})
	}
}

// orderColumn compiles one item of order_by. A column whose name is the whole text takes precedence.
func (c *compiler) orderColumn(o *object, def orderDef) (orderColumn, bool) {
	w, nulls := def.column, ""
	if m := nullsSuffix.FindStringSubmatch(w.text); m != nil && m[0] != w.text && o.column(w.text) < 0 {
		w.text, nulls = strings.TrimSuffix(w.text, m[0]), strings.ToLower(m[1])
	}
	i := c.column(o, w)
	if i < 0 {
		return orderColumn{}, false
	}
	by := orderColumn{slot: o.slot(i), descending: def.descending, nullsFirst: nulls == "first" || def.descending && nulls == ""}
	var ok bool
	by.order, ok = c.orderOf(&o.slots[by.slot].typ, w.line, sortingBy(o, w.text))
	return by, ok
}

// sortingBy begins a message about the order of a column.
func sortingBy(o *object, column string) string {
	return fmt.Sprintf("sorting by column %q of %s", column, o.schema.QualifiedName())
}

// keyOrder returns the part of the join's order that is the primary key. The join must not be unique.
func (j *join) keyOrder() []orderColumn { return j.order[len(j.order)-len(j.target.keySlots):] }

// keyOrders sorts the columns of primary keys by their types if documents can show that order. Other keys keep byte
// order, which is faster. It is called after all expressions of the view are compiled.
func (c *compiler) keyOrders(o *object) {
	for _, j := range o.joins {
		if !o.showsKeyOrder(j) {
			continue
		}
		keys := j.keyOrder()
		for i := range keys {
			by, s := &keys[i], &j.target.slots[keys[i].slot]
			isBy := func(other orderColumn) bool { return other.slot == by.slot }
			if j.isConstant(by.slot) || slices.ContainsFunc(j.order[:len(j.order)-len(keys)], isBy) {
				continue
			}
			what := fmt.Sprintf("sorting by the key column %q of %s", s.name, j.target.schema.QualifiedName())
			// Only a warning, because a view cannot choose another key.
			if _, err := sqlvalue.OrderOf(&s.typ); err != nil {
				c.warnf(j.target.line, "%s: values are ordered by their bytes, because %v", what, err)
			} else {
				by.order, _ = c.orderOf(&s.typ, j.target.line, what)
			}
		}
	}
}

// showsKeyOrder reports whether documents can depend on the order of the primary key in a join of o.
func (o *object) showsKeyOrder(j *join) bool {
	if j.unique || j.target.tree != nil || j.ownOrder && j.target.down.kind == byKey {
		return false
	}
	return !j.many || j.inExpr || j.inOrder || !j.hidden && o.isShown() || slices.ContainsFunc(o.fields, func(f *field) bool {
		return f.kind == mergeField && f.merge.join == j && f.merge.set == nil && f.merge.counter == nil
	})
}

// isShown reports whether documents can have the fields of the object, also by way of an expression or a merge.
func (o *object) isShown() bool {
	if o.parent == nil {
		return true
	}
	return slices.ContainsFunc(o.owner().fields, func(f *field) bool {
		return f.kind == mergeField && f.merge.join.target == o ||
			f.kind == joinField && f.join.target == o && (f.join.inExpr || !f.join.hidden && o.owner().isShown())
	})
}

// isConstant reports whether the rows that the join finds for one parent have equal values in a slot.
func (j *join) isConstant(slot int) bool {
	down, i := &j.target.down, slices.Index(j.target.own, slot)
	return i >= 0 && j.link == nil && !down.several && down.index.Form(i).Plain()
}

// compareRows orders two rows of one object.
func compareRows(a, b []row.Value, order []orderColumn) int {
	for i := range order {
		by := &order[i]
		va, vb := &a[by.slot], &b[by.slot]
		aNull, bNull := va.Kind != row.Text, vb.Kind != row.Text
		if aNull || bNull {
			if aNull == bNull {
				continue
			}
			if aNull == by.nullsFirst {
				return -1
			}
			return 1
		}
		c := by.order.Compare(va.Text, vb.Text)
		if c == 0 {
			continue
		}
		if by.descending {
			return -c
		}
		return c
	}
	return 0
}
