package views

import (
	"slices"

	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/row"
)

// Traits describes the values of a field beyond its type. In a union, it covers all branches.
type Traits struct {
	Optional     bool // some branches of a union have the object around the field, but not the field
	Null         bool // the value may be null
	NullElements bool // the field is Many, and its elements may be null
	Nested       bool // the field is Many, and its elements may be lists, to any depth
	Computed     bool // an expression gives the value, so a Float may be an exact decimal of any length
	Count        bool // the value is a number of rows or values
}

// Traits returns the traits of the field at a path. It returns the zero value if Fields has no such path.
func (v *View) Traits(path string) Traits {
	roots := []*object{v.root}
	if v.root == nil {
		roots = nil
		for _, b := range v.branches {
			roots = append(roots, b.view.root)
		}
	}
	all, found := Traits{Count: true}, false
	for _, root := range roots {
		o, f := root.shownField(path)
		if f == nil {
			all.Optional = all.Optional || o != nil
			continue
		}
		t := o.traits(f)
		all.Null, all.NullElements, all.Nested = all.Null || t.Null, all.NullElements || t.NullElements, all.Nested || t.Nested
		all.Computed, all.Count, found = all.Computed || t.Computed, all.Count && t.Count, true
	}
	if !found {
		return Traits{}
	}
	if !fieldAt(v.fields, path).Many {
		all.NullElements, all.Nested = false, false
	}
	return all
}

// shownField returns the field at a path, and the object that has it. The field is nil if documents do not show it. The
// object is nil if documents do not show it either.
func (o *object) shownField(path string) (*object, *field) {
	name, tail, nested := cutPath(path)
	i := slices.IndexFunc(o.fields, func(f *field) bool { return f.name == name && f.prefix != nil })
	if i < 0 && nested {
		return nil, nil
	}
	if i < 0 {
		return o, nil
	}
	if !nested {
		return o, o.fields[i]
	}
	if inner := o.fields[i].shownObject(); inner != nil {
		return inner.shownField(tail)
	}
	return nil, nil
}

// traits returns the traits of one of the object's fields. An array counts as a nested list, because a union may merge
// it with a list.
func (o *object) traits(f *field) Traits {
	var t Traits
	switch f.kind {
	case columnField:
		t.Null = o.isNullable(f.slot)
	case joinField:
		j := f.join
		t.Null, t.NullElements = !j.many, j.many && j.value >= 0 && j.target.isNullable(j.value)
		if !j.many && j.value >= 0 && j.target.slots[j.value].typ.Class == row.Array {
			t.NullElements, t.Nested = true, true
		}
		return t
	case aggregateField:
		t.Count = f.aggregate.op == "count"
		t.Null = !t.Count && !f.isList() && (!f.spellsKey || o.isNullable(f.slot))
		if a := f.aggregate; f.isList() {
			t.NullElements = a.slot < 0 || a.inputObject().isNullable(a.slot)
		}
	case mergeField:
		if f.merge.result == evaluated {
			return f.merge.function.traits()
		}
		t.Null = f.merge.result != listed
	case exprField:
		return f.program.traits()
	}
	if f.typ.Class == row.Array {
		t.NullElements, t.Nested = true, true
	}
	return t
}

// traits returns the traits of an expression's result. The types of CEL do not exclude null.
func (p *program) traits() Traits {
	nested := p.many && p.celType.Parameters()[0].Kind() == types.ListKind
	return Traits{Null: true, NullElements: p.many, Nested: nested, Computed: true}
}

// isNullable reports whether the column in a slot may be null. A key of a group is null only if its column is, or if
// its form has no result.
func (o *object) isNullable(slot int) bool {
	if g := o.group; g != nil {
		key := g.keys[g.schema.Column(o.slots[slot].name)]
		return !key.form.Plain() || !g.table.Columns[key.column].NotNull
	}
	return !o.slots[slot].column.NotNull
}
