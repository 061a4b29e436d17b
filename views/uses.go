package views

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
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
	add(d.from)
	d.eachJoinedTable(add)
	for _, b := range d.union {
		add(b.def.from)
		b.def.eachJoinedTable(add)
	}
	return names
}

// eachJoinedTable visits the tables of the definition's joins, without those of its branches.
func (d *Definition) eachJoinedTable(visit func(table word)) {
	if d.group != nil {
		eachJoinedTable(d.group.fields, visit)
	}
	eachJoinedTable(d.fields, visit)
}

// eachJoinedTable visits the tables of the joins among fields, at any depth.
func eachJoinedTable(fields []*fieldDef, visit func(table word)) {
	for _, f := range fields {
		if f.join == nil {
			continue
		}
		for _, w := range []word{f.join.table, f.join.through} {
			if w.text != "" {
				visit(w)
			}
		}
		eachJoinedTable(f.join.fields, visit)
	}
}

// EachColumn visits the columns that the view reads, some more than once. tenants is the view's pattern of schemas for a
// table of a tenant, and otherwise "".
func (v *View) EachColumn(visit func(tenants string, table *row.Schema, c *row.Column)) {
	v.eachTable(func(tenant string, o *object) {
		if tenant != "" {
			tenant = v.def.schemas.like.text
		}
		for i := range o.slots {
			visit(tenant, o.schema, &o.slots[i].column)
		}
	})
}

// ShownColumn returns the qualified name of a matching column whose value is a field of the documents, or "".
func (v *View) ShownColumn(matches func(table *row.Schema, c *row.Column) bool) (name string) {
	v.eachTable(func(_ string, o *object) {
		for _, at := range o.shown {
			if c := &o.slots[at].column; matches(o.schema, c) {
				name = o.schema.QualifiedName() + "." + c.Name
			}
		}
	})
	return name
}
