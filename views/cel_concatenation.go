package views

import (
	"regexp"
	"slices"
)

// CEL concatenates only lists of one type. So two joins with the same fields get one type when an expression needs that.

var concatenation = regexp.MustCompile(`'_\+_' applied to '\(list\((document\(.+\))\), list\((document\(.+\))\)\)'`)

// unite gives two joins the same type if the checker has refused to concatenate them. It reports whether a type changed.
func (t *celTypes) unite(problem string) bool {
	m := concatenation.FindStringSubmatch(problem)
	if m == nil {
		return false
	}
	a, b := t.objects[m[1]], t.objects[m[2]]
	if a == nil || b == nil || a.typ == b.typ {
		return false
	}
	if _, ok := commonFields(slices.Concat(t.ofType(a), t.ofType(b)), ""); !ok {
		return false
	}
	for _, o := range t.ofType(b) {
		t.alike[t.objects[a.typ]], o.typ = append(t.alike[t.objects[a.typ]], o), a.typ
	}
	return true
}

// ofType returns an object, and the objects to which unite has given its type.
func (t *celTypes) ofType(o *object) []*object { return slices.Concat([]*object{o}, t.alike[o]) }

// commonFields merges the fields of some objects, as a union does. It reports false if their names differ, or if their
// types differ in more than the size.
func commonFields(objects []*object, path string) (fields []Field, ok bool) {
	ok = true
	m := fieldMerger{first: map[string]string{}, fail: func(string, string) { ok = false }}
	for i, o := range objects {
		own, before := o.describe(path), len(fields)
		fields = m.merge(fields, own)
		ok = ok && len(own) == len(fields) && (i == 0 || len(fields) == before)
	}
	return fields, ok
}
