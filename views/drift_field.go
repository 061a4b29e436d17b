package views

import (
	"bytes"
	"crypto/sha256"
	"regexp"
	"slices"
	"strings"
)

// fieldComparison decides whether a field has the same values in two definitions. If it cannot tell, it reports a
// difference. It must not be used after it has found a difference.
type fieldComparison struct {
	// whole is set if the value may contain joined objects. Otherwise only members that expressions name are compared.
	whole       bool
	expressions string // of the earlier definition
	seen        map[*fieldDef]bool
}

func newComparison(was declaredRoot) *fieldComparison {
	expressions := exprSource(was.where) + expressionsOf(was.fields)
	return &fieldComparison{expressions: expressions, seen: map[*fieldDef]bool{}}
}

func expressionsOf(fields []*fieldDef) string {
	var b strings.Builder
	for _, f := range fields {
		b.WriteString(exprSource(f.expr))
		if f.join != nil {
			b.WriteString(exprSource(f.join.where) + expressionsOf(f.join.fields))
		}
	}
	return b.String()
}

func exprSource(e *exprDef) string {
	if e == nil {
		return ""
	}
	return strings.TrimSpace(e.text)
}

func declaredField(fields []*fieldDef, name string) *fieldDef {
	if i := slices.IndexFunc(fields, func(f *fieldDef) bool { return f.name.text == name }); i >= 0 {
		return fields[i]
	}
	return nil
}

// samePath compares a path of documents, given the fields of two objects.
func (c *fieldComparison) samePath(was, now []*fieldDef, path string) bool {
	name, tail, nested := cutPath(path)
	a, b := declaredField(was, name), declaredField(now, name)
	switch {
	case a == nil || b == nil:
		return a == b
	case a.hidden != b.hidden:
		return false
	case nested && a.join != nil && b.join != nil:
		return c.sameRows(a.join, b.join) && c.samePath(a.join.fields, b.join.fields, tail)
	}
	return c.sameField(was, now, name)
}

// sameInput compares the input of an aggregate or a merge. A name that is not a field is a column.
func (c *fieldComparison) sameInput(was, now []*fieldDef, path string) bool {
	name, tail, nested := cutPath(path)
	a, b := declaredField(was, name), declaredField(now, name)
	if a != nil && b != nil && a.join != nil && b.join != nil {
		return c.sameRows(a.join, b.join) && (!nested || c.sameInput(a.join.fields, b.join.fields, tail))
	}
	isColumn := func(f *fieldDef) bool { return f == nil || f.kind == columnField && f.column.text == name }
	return isColumn(a) && isColumn(b) || c.sameField(was, now, name)
}

func (c *fieldComparison) sameField(was, now []*fieldDef, name string) bool {
	a, b := declaredField(was, name), declaredField(now, name)
	switch {
	case a == nil || b == nil:
		return a == b
	case a.kind != b.kind:
		return false
	case c.seen[a]:
		return true
	}
	c.seen[a] = true
	switch a.kind {
	case columnField:
		return a.column.text == b.column.text
	case exprField:
		return c.sameExpr(was, now, a.expr, b.expr)
	case aggregateField:
		return a.op.text == b.op.text && a.of.text == b.of.text && a.distinct == b.distinct && c.sameInput(was, now, a.of.text)
	case mergeField:
		join, _, _ := cutPath(a.merge.of.text)
		rows := &fieldComparison{whole: true, seen: map[*fieldDef]bool{}}
		return sameHash(hasher.merge, a.merge, b.merge) && c.sameInput(was, now, a.merge.of.text) && rows.sameField(was, now, join)
	default:
		return c.sameRows(a.join, b.join) && c.sameMembers(a.join, b.join)
	}
}

// sameRows reports whether two joins find the same rows.
func (c *fieldComparison) sameRows(a, b *joinDef) bool {
	selection := func(h hasher, j *joinDef) {
		bare := *j
		bare.fields, bare.where, bare.hidden = nil, nil, false
		if j.many && j.limit == 0 {
			bare.orderBy = nil
		}
		h.join(&bare)
	}
	return sameHash(selection, a, b) && c.sameExpr(a.fields, b.fields, a.where, b.where)
}

// sameMembers compares the order and the fields of joined rows.
func (c *fieldComparison) sameMembers(a, b *joinDef) bool {
	sameOrder := func(x, y orderDef) bool { return x.column.text == y.column.text && x.descending == y.descending }
	return slices.EqualFunc(a.orderBy, b.orderBy, sameOrder) && !slices.ContainsFunc(a.fields, func(f *fieldDef) bool {
		name := f.name.text
		if c.whole {
			return !c.samePath(a.fields, b.fields, name)
		}
		return (name == a.value.text || strings.Contains(c.expressions, name)) && !c.sameField(a.fields, b.fields, name)
	})
}

// docUse matches the variable doc, and the field that is selected from it if that is written in the usual way.
var docUse = regexp.MustCompile(`\bdoc\b(?:\s*\.\??\s*(\w+))?`)

// sameExpr compares two expressions, which may be nil, and the fields that they read.
func (c *fieldComparison) sameExpr(was, now []*fieldDef, a, b *exprDef) bool {
	if exprSource(a) != exprSource(b) {
		return false
	}
	for _, use := range docUse.FindAllStringSubmatch(exprSource(a), -1) {
		for _, f := range was {
			if name := f.name.text; (use[1] == "" || use[1] == name) && !c.sameField(was, now, name) {
				return false
			}
		}
	}
	return true
}

func sameHash[T any](add func(hasher, T), a, b T) bool {
	first, second := hasher{sha256.New()}, hasher{sha256.New()}
	add(first, a)
	add(second, b)
	return bytes.Equal(first.Sum(nil), second.Sum(nil))
}
