package views

import (
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Refusals returns the parts of the definition whose results differ from SQL's. Compile accepts them, so that a stored
// definition continues to run. The commands check and apply, and a first start, refuse them.
func (v *View) Refusals() (list Problems) {
	all := slices.Concat(v.refusals, v.missingHeirs())
	for _, b := range v.branches {
		all = append(all, b.view.refusals...)
	}
	for _, p := range all {
		if !slices.Contains(list, p) {
			list = append(list, p)
		}
	}
	return list
}

// missingHeirs returns a problem for each table that the view reads without all tables that inherit from it.
func (v *View) missingHeirs() (list Problems) {
	for _, o := range v.objects {
		missing := o.schema.HeirsExcept(v.tables)
		if len(missing) == 0 {
			continue
		}
		var branches []string
		for _, name := range append([]string{o.schema.QualifiedName()}, slices.Sorted(maps.Values(o.schema.Heirs))...) {
			branches = append(branches, fmt.Sprintf("%s: {from: %s, fields: …}", name[strings.IndexByte(name, '.')+1:], name))
		}
		fix := "write union: {" + someOf(branches) + "}"
		if o.parent != nil && o.parent.group == nil {
			fix = "give each of them a join"
		}
		list = append(list, Problem{File: v.file, Line: o.line, Text: fmt.Sprintf(
			"the view lacks the rows of %s that are in the inheriting tables %s; add those to source.tables and %s, or use partitions",
			o.schema.QualifiedName(), someOf(missing), fix)})
	}
	return list
}
