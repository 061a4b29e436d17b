package views

import (
	"slices"
	"strings"
)

// Reduced returns the view with only the top-level fields of some paths, and the fields that they are computed from.
// The result has the same document ids, and no sink. A migration or an edit that leaves it unchanged cannot change
// these values. Reduced returns v itself if the fields cannot be compiled without the others.
func (v *View) Reduced(paths []string) *View {
	list, err := Compile([]*Definition{v.def.reduced(paths)}, v.Schemas()) // v.Schemas use the definition's names
	if err != nil {
		return v
	}
	return list[0]
}

func (d *Definition) reduced(paths []string) *Definition {
	next := &Definition{
		Name: d.Name, File: d.File, Line: d.Line, node: d.node, from: d.from, where: d.where,
		group: d.group, schemas: d.schemas, expanded: d.expanded,
	}
	for _, b := range d.union {
		next.union = append(next.union, branchDef{b.name, b.def.reduced(paths)})
	}
	needed := map[string]bool{}
	need := func(path string) {
		name, _, _ := cutPath(path)
		needed[name] = true
	}
	for _, path := range paths {
		need(path)
	}
	for count := -1; count < len(next.fields); {
		count = len(next.fields)
		uses := docUse.FindAllStringSubmatch(exprSource(d.where)+" "+inputsOf(next.fields, need), -1)
		next.fields = slices.DeleteFunc(slices.Clone(d.fields), func(f *fieldDef) bool {
			return !needed[f.name.text] && !slices.ContainsFunc(uses, func(use []string) bool { return use[1] == "" || use[1] == f.name.text })
		})
	}
	return next
}

// inputsOf calls need with each path that some fields name, and returns the text of their expressions.
func inputsOf(fields []*fieldDef, need func(path string)) string {
	var expressions []string
	for _, f := range fields {
		need(f.of.text)
		if expressions = append(expressions, exprSource(f.expr)); f.merge != nil {
			need(f.merge.of.text)
		}
		if f.join != nil {
			expressions = append(expressions, exprSource(f.join.when))
		}
	}
	return strings.Join(expressions, " ")
}
