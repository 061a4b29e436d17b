package views

import (
	"reflect"
	"regexp"
	"slices"
)

// CEL concatenates only lists of one type. So two joins with equal fields get one type when an expression needs that.

var concatenation = regexp.MustCompile(`'_\+_' applied to '\(list\((document\(.+\))\), list\((document\(.+\))\)\)'`)

// unite gives the objects of two joins one type, if a problem is their concatenation. It reports whether it has.
func (t *celTypes) unite(problem string) bool {
	m := concatenation.FindStringSubmatch(problem)
	if m == nil {
		return false
	}
	a, b := t.objects[m[1]], t.objects[m[2]]
	if a == nil || b == nil || a.typ == b.typ || !reflect.DeepEqual(a.describe(""), b.describe("")) {
		return false
	}
	for _, o := range t.ofType(b) {
		t.alike[t.objects[a.typ]], o.typ = append(t.alike[t.objects[a.typ]], o), a.typ
	}
	return true
}

// ofType returns an object, and those that have got its type.
func (t *celTypes) ofType(o *object) []*object { return slices.Concat([]*object{o}, t.alike[o]) }
