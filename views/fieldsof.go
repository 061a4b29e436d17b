package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
)

// FieldsOf returns the paths of the fields that may show the value of certain columns. columns returns their names for
// a table. A computed field counts if it can read such a column, unless it is a boolean or a number.
func (v *View) FieldsOf(columns func(*row.Schema) []string) (paths []string) {
	is := func(o *object, slot int) bool {
		s := &o.slots[slot]
		return slices.ContainsFunc(columns(o.schema), func(name string) bool {
			at := o.column(name) // a renamed column can have two names
			return name == s.name || at >= 0 && s.column.Number != 0 && o.schema.Columns[at].Number == s.column.Number
		})
	}
	reaches := map[*object]bool{}
	for _, o := range v.objects {
		for slot := range o.slots {
			for above := o; above != nil && is(o, slot); above = above.parent {
				reaches[above] = true
			}
		}
	}
	var shows func(o *object, f *field) bool
	shows = func(o *object, f *field) bool {
		switch a := f.aggregate; {
		case f.kind == columnField:
			return is(o, f.slot)
		case f.kind == joinField:
			return f.join.value >= 0 && is(f.join.target, f.join.value) || f.join.key != nil && reaches[f.join.target]
		case f.kind == mergeField:
			return reaches[f.merge.join.target]
		case f.kind == exprField:
			return reaches[o] && !isQuantity(f.typ.Class)
		case !a.copiesInputs():
			return reaches[a.join.target] && !isQuantity(f.typ.Class)
		case a.computed != nil:
			return shows(a.inputObject(), a.computed)
		default:
			return is(a.inputObject(), a.slot)
		}
	}
	for _, o := range v.objects {
		for _, f := range o.fields {
			if path := joinPath(o.path, f.name); f.prefix != nil && shows(o, f) && !slices.Contains(paths, path) { // branches share paths
				paths = append(paths, path)
			}
		}
	}
	return paths
}

func isQuantity(c row.Class) bool {
	return c == row.Bool || c == row.Int || c == row.Float || c == row.Numeric
}
