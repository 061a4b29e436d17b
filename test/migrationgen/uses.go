package migrationgen

import "slices"

// usesKind has the steps with which views begin and cease to use columns. "all" lacks them. They imply the option Used.
const usesKind = "uses"

var useRecipes = []recipe{
	{name: "change-fields", onSchema: func(m *model) bool { return m.changeFields(Apply) }},
	{name: "crash-in-apply", onSchema: func(m *model) bool { return m.changeFields(Interrupt) }},
}

// changeFields gives each view the fields that it has left out, and leaves out others.
func (m *model) changeFields(verb Verb) bool {
	m.settle()
	m.exchangeFields()
	m.correctFiles()
	m.script.Actions[len(m.script.Actions)-1].Verb = verb
	m.settle()
	return true
}

func (m *model) exchangeFields() {
	// Files keep the first names of a tenant's columns, so only a view that uses one can follow its rename.
	stays := func(r reference) bool {
		return slices.Contains(tenantTables, r.table) || r.column == "region" || r.column == "code"
	}
	for _, d := range m.views {
		for _, b := range d.branches {
			back := b.leftOut
			b.leftOut = filter(b.fields, func(c clause) bool {
				return c.references() != nil && !slices.ContainsFunc(c.references(), stays) && m.random.IntN(2) == 0
			})
			b.fields = append(filter(b.fields, func(c clause) bool { return !slices.Contains(b.leftOut, c) }), back...)
		}
	}
}
