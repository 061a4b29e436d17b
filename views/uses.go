package views

import (
	"slices"
	"strings"
)

// Uses returns the names of the tables that the view reads, as the definition has them, each once. In a view with
// schemas, a table without a schema has the pattern in its place, as in "tenant_*.orders".
func (d *Definition) Uses() []string {
	var names []string
	add := func(w word) {
		name := w.text
		if name == "" {
			return
		}
		if d.schemas != nil && !strings.Contains(name, ".") {
			name = d.schemas.like.text + "." + name
		}
		if !slices.Contains(names, name) {
			names = append(names, name)
		}
	}
	var walk func([]*fieldDef)
	walk = func(fields []*fieldDef) {
		for _, f := range fields {
			if f.join != nil {
				add(f.join.table)
				add(f.join.through)
				walk(f.join.fields)
			}
		}
	}
	add(d.from)
	if d.group != nil {
		walk(d.group.fields)
	}
	walk(d.fields)
	for _, b := range d.union {
		add(b.def.from)
		walk(b.def.fields)
	}
	return names
}
