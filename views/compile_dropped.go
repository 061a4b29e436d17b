package views

import (
	"cmp"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/diag"
)

func (s *slot) isDropped() bool { return s.column.Number == droppedNumber }

// checkDropped reports the dropped columns that the view uses for more than showing them. A null in their place would
// change rows, joins, order, computed values or access.
func (c *compiler) checkDropped(v *View) {
	for _, o := range v.objects {
		for i, s := range o.slots {
			if s.isDropped() && (slices.Contains(o.inputs, i) || c.isReadAsField(o, i)) {
				c.failAs(diag.NeedsApply, cmp.Or(s.line, o.line), "column %q of %s no longer exists, and the view does not only show it: "+
					"remove or replace it in the view's file, and run `lanternist apply`", s.name, o.schema.QualifiedName())
			}
		}
	}
}

// isReadAsField reports whether a rule, the version, a merge or an expression may read a field that shows a slot.
func (c *compiler) isReadAsField(o *object, slot int) bool {
	inExpr := false
	for below := o; below.parent != nil; below = below.owner() {
		for _, f := range below.owner().fields {
			switch {
			case f.kind == mergeField && f.merge.join.target == below:
				return true
			case f.kind != joinField || f.join.target != below:
			case below == o && f.join.value == slot:
				if f.join.inExpr || c.isCompared(o.path) {
					return true
				}
			default:
				inExpr = inExpr || f.join.inExpr
			}
		}
	}
	expressions := newComparison(c.def.declaredRoot()).expressions // dyn() hides from the checker which fields are read
	return slices.ContainsFunc(o.fields, func(f *field) bool {
		path := joinPath(o.path, f.name)
		return f.kind == columnField && f.slot == slot &&
			(path == c.made.version || c.isCompared(path) || inExpr && strings.Contains(expressions, f.name))
	})
}

// isCompared reports whether a rule compares the field at a path.
func (c *compiler) isCompared(path string) bool {
	def := c.def
	if c.scope != nil {
		def = c.scope.union
	}
	for _, rule := range def.Rules() {
		for _, condition := range rule.Compared() {
			if condition.Field == path {
				return true
			}
		}
	}
	return false
}

// DroppedColumn searches the field at a path, such as "customer" or "customer.country", for a dropped column, at any
// depth and in any branch. It returns the column's name as "schema.table.column", or "" if the field shows none.
func (v *View) DroppedColumn(path string) string {
	for _, o := range v.objects {
		for _, f := range o.fields {
			if o.parent != nil {
				break
			}
			if column := o.droppedIn(f, path); column != "" {
				return column
			}
		}
	}
	return ""
}

// droppedIn is DroppedColumn for a field of the object. checkDropped refuses such a column in a computed field.
func (o *object) droppedIn(f *field, path string) (column string) {
	below, isOnPath := strings.CutPrefix(path+".", f.name+".")
	objects := f.elements
	switch below = strings.TrimSuffix(below, "."); {
	case !isOnPath:
		return ""
	case f.kind == columnField:
		return o.droppedAt(f.slot)
	case objects != nil:
	case f.kind != joinField || f.join.hidden:
		return ""
	case f.join.value >= 0:
		return f.join.target.droppedAt(f.join.value)
	case f.join.key != nil:
		below, objects = "", []*object{f.join.target} // each path shows both fields
	default:
		objects = []*object{f.join.target}
	}
	for _, inner := range objects {
		for _, child := range inner.fields {
			column = cmp.Or(column, inner.droppedIn(child, cmp.Or(below, child.name)))
		}
	}
	return column
}

func (o *object) droppedAt(slot int) string {
	if s := &o.slots[slot]; s.isDropped() {
		return o.schema.QualifiedName() + "." + s.name
	}
	return ""
}
