package views

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// fieldMerger merges the fields of branches into those of their union.
type fieldMerger struct {
	first  map[string]string // by path, the first branch that has the field
	branch string            // that is being merged
	fail   func(path, text string)
}

// unionFields returns the fields of all branches, in the order in which they first appear. A document has only those of
// its branch.
func (c *compiler) unionFields(branches []*branch) (fields []Field) {
	failed := map[string]bool{}
	m := fieldMerger{first: map[string]string{}}
	for i, b := range branches {
		defs := c.def.fields
		if c.def.schemas == nil {
			defs = c.def.union[i].def.fields
		}
		m.branch, m.fail = b.name, func(path, text string) {
			if !failed[path] {
				failed[path] = true
				c.failf(cmp.Or(lineOf(defs, path), c.def.Line), "field %q %s", path, text)
			}
		}
		fields = m.merge(fields, b.view.fields)
	}
	return fields
}

// lineOf returns the line that declares the field at path, or else its nearest parent. It returns 0 if it finds neither.
func lineOf(defs []*fieldDef, path string) int {
	name, tail, _ := cutPath(path)
	for _, f := range defs {
		switch {
		case f.name.text != name:
		case f.join != nil:
			return cmp.Or(lineOf(f.join.fields, tail), f.name.line)
		default:
			return f.name.line
		}
	}
	return 0
}

// merge adds the fields of one object of the branch to those of the union.
func (m *fieldMerger) merge(all, own []Field) []Field {
	for _, f := range own {
		i := slices.IndexFunc(all, func(other Field) bool { return other.Name == f.Name })
		if i < 0 {
			m.first[f.Path], f.Children = m.branch, m.merge(nil, f.Children)
			all = append(all, f)
			continue
		}
		was := &all[i]
		if was.As != "" && f.As != "" && was.As != f.As {
			m.fail(f.Path, fmt.Sprintf("has as: %s in branch %s and as: %s in branch %s; a sink has one type for it", was.As, m.first[f.Path], f.As, m.branch))
		}
		was.As, was.Decimal = cmp.Or(was.As, f.As), was.Decimal && f.Decimal
		if why := orderConflict(&was.Type, &f.Type); why != "" {
			m.fail(f.Path, fmt.Sprintf("has %s in branch %s than in branch %s; give both the same one, or give the fields different names", why, m.branch, m.first[f.Path]))
		}
		if !m.widen(was, f) {
			m.fail(f.Path, fmt.Sprintf("is %s in branch %s and %s in branch %s; convert one of them with cel, or give the fields different names",
				shapeText(was), m.first[f.Path], shapeText(&f), m.branch))
		}
	}
	return all
}

// widen changes a field of the union so that it also describes f. It reports false if no field can describe both.
func (m *fieldMerger) widen(was *Field, f Field) bool {
	if len(was.Children) > 0 || len(f.Children) > 0 {
		if len(was.Children) == 0 || len(f.Children) == 0 || was.Many != f.Many {
			return false
		}
		was.Children = m.merge(was.Children, f.Children)
		return true
	}
	list, array := was, &f
	if f.Many {
		list, array = &f, was
	}
	if list.Many && !array.Many { // an array column and a list of values have the same JSON
		if array.Type.Class != row.Array {
			return false
		}
		elem, ok := commonType(array.Type.Elem, &list.Type)
		if ok {
			was.Type, was.Many = *elem, true
		}
		return ok
	}
	t, ok := commonType(&was.Type, &f.Type)
	if ok {
		was.Type = *t
	}
	return ok
}

// shapeText describes the value of a field, for messages.
func shapeText(f *Field) string {
	switch {
	case len(f.Children) > 0 && f.Many:
		return "a list of objects"
	case len(f.Children) > 0:
		return "an object"
	case f.Many:
		return "a list of " + typeText(&f.Type)
	}
	return typeText(&f.Type)
}

// commonType returns a type that can hold the values of both types. It reports false if they differ in more than their
// size or the schema that defines them.
func commonType(a, b *row.Type) (*row.Type, bool) {
	if a.Class != b.Class {
		return nil, false
	}
	if a.Labels != b.Labels || a.Collation != b.Collation {
		x, y := *a, *b
		x.Labels, x.Collation = commonLabels(a, b), cmp.Or(a.Collation, b.Collation)
		y.Labels, y.Collation = x.Labels, x.Collation
		a, b = &x, &y
	}
	if a.Name == b.Name && a.Mod == b.Mod && a.Class != row.Array {
		return a, true
	}
	wider := *a
	wider.Mod = -1
	switch a.Class {
	case row.Array:
		elem, ok := commonType(a.Elem, b.Elem)
		if !ok {
			return nil, false
		}
		if elem != a.Elem {
			wider.Elem, wider.Name = elem, elem.Name+"[]"
		}
		return &wider, true
	case row.Int:
		if isSmall(a) && isSmall(b) {
			return &row.Type{OID: 23, Mod: -1, Name: "integer", Class: row.Int}, true
		}
		return &row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}, true
	case row.Float:
		return &row.Type{OID: 701, Mod: -1, Name: "double precision", Class: row.Float}, true
	case row.String:
		return commonText(a, b)
	case row.Numeric:
		if a.Mod >= 4 && b.Mod >= 4 && scale(a) == scale(b) {
			wider.Mod = max(a.Mod, b.Mod) // the precision is in the upper half
		}
		return &wider, true
	case row.Enum, row.JSON, row.Bool, row.UUID, row.Date, row.Timestamp, row.TimestampTZ:
		return a, true
	}
	return a, bareName(a) == bareName(b) && (a.Mod == b.Mod || a.Class != row.Vector && a.Class != row.Geometry)
}

// commonText is commonType for texts of one collation. It accepts any domain together with a plain text.
func commonText(a, b *row.Type) (*row.Type, bool) {
	if sqlvalue.IsCaseless(a) && sqlvalue.IsCaseless(b) || sqlvalue.IsPadded(a) && sqlvalue.IsPadded(b) && a.Mod == b.Mod {
		return a, true
	}
	isPlain := func(t *row.Type) bool { return t.Base != "" || !sqlvalue.IsCaseless(t) && !sqlvalue.IsPadded(t) }
	return &row.Type{OID: 25, Mod: -1, Name: "text", Class: row.String, Collation: a.Collation}, isPlain(a) && isPlain(b)
}

// commonLabels returns the labels of two enums. It keeps the order of a, and puts each other label after the one that
// precedes it in b. So a new label can be added to one tenant at a time.
func commonLabels(a, b *row.Type) string {
	labels, at := sqlvalue.Labels(a), 0
	for _, label := range sqlvalue.Labels(b) {
		if known := slices.Index(labels, label); known >= 0 {
			at = known + 1
		} else {
			labels, at = slices.Insert(labels, at, label), at+1
		}
	}
	return strings.Join(append(labels, ""), "\x00")
}

// orderConflict returns why the values of two branches have no common order, or "". A text in the order of bytes, such as
// a computed one, gets the collation of the other branch.
func orderConflict(a, b *row.Type) string {
	switch a, b = a.Element(), b.Element(); {
	case !keepsLabelOrder(a, b):
		return "its labels in another order"
	case a.Collation != b.Collation && a.Collation.Locale != "" && b.Collation.Locale != "":
		return "another collation"
	}
	return ""
}

// bareName returns the name of a type without its schema.
func bareName(t *row.Type) string { return t.Name[strings.LastIndexByte(t.Name, '.')+1:] }
