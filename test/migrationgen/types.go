package migrationgen

import "slices"

var typeRecipes = []recipe{
	{name: "add-label", onTable: addLabel},
	{name: "rename-label", onTable: renameLabel},
	{name: "swap-labels", onTable: swapLabels},
	{name: "rename-type", onTable: renameType},
	{name: "constrain-domain", onTable: constrainDomain},
	{name: "replace-domain", onTable: replaceDomain},
}

func (t *table) uses(s *sqlType) bool {
	return slices.ContainsFunc(t.columns, func(c *column) bool { return c.sqlType == s })
}

func addLabel(m *model, t *table) bool {
	if !t.uses(m.enum) {
		return false
	}
	label := m.name("label")
	m.exec(t, "ALTER TYPE %s ADD VALUE '%s' BEFORE '%s'", m.enum.name, label, m.enum.labels[0])
	m.enum.labels = slices.Insert(m.enum.labels, 0, label) // its own transaction cannot use it
	return true
}

func (m *model) relabel(t *table, i int, label string) {
	old := m.enum.labels[i]
	m.enum.labels[i] = label
	m.exec(t, "ALTER TYPE %s RENAME VALUE '%s' TO '%s'", m.enum.name, old, label)
}

func renameLabel(m *model, t *table) bool {
	if t.uses(m.enum) {
		m.relabel(t, m.random.IntN(len(m.enum.labels)), m.name("label"))
	}
	return t.uses(m.enum)
}

func swapLabels(m *model, t *table) bool {
	if !t.uses(m.enum) {
		return false
	}
	first, second := m.enum.labels[0], m.enum.labels[1]
	m.relabel(t, 0, m.name("label"))
	m.relabel(t, 1, first)
	m.relabel(t, 0, second)
	return true
}

func (m *model) renameType(t *table, s *sqlType, name string) {
	old := s.name
	s.name = name
	m.exec(t, "ALTER TYPE %s RENAME TO %s", old, name)
}

func renameType(m *model, t *table) bool {
	s := pick(m.random, m.enum, m.domain)
	if t.uses(s) {
		m.renameType(t, s, m.name("type"))
	}
	return t.uses(s)
}

func constrainDomain(m *model, t *table) bool {
	if t.uses(m.domain) {
		m.exec(t, "ALTER DOMAIN %s ADD CHECK (VALUE >= 0)", m.domain.name)
	}
	return t.uses(m.domain)
}

func replaceDomain(m *model, t *table) bool {
	if !t.uses(m.domain) {
		return false
	}
	next := &sqlType{name: m.name("type"), family: integers}
	m.add("CREATE DOMAIN %s AS %s", next.name, pick(m.random, "integer", "bigint"))
	m.replaceType(t, m.domain, next, "")
	m.domain = next
	return true
}

// replaceType moves all columns to another type, which then takes the name of the old one. via is a cast, or "".
func (m *model) replaceType(t *table, old, next *sqlType, via string) {
	for _, user := range filter(m.tables, func(t *table) bool { return !t.dropped }) {
		for _, c := range filter(user.columns, func(c *column) bool { return c.sqlType == old }) {
			m.retype(user, c, next, c.name+via+"::"+next.name)
		}
		for _, b := range filter(user.bindings, func(b *binding) bool { return b.firstType == old }) {
			b.firstType = next
		}
	}
	name := old.name
	m.renameType(t, old, m.name("type"))
	m.renameType(t, next, name)
	m.exec(t, "DROP TYPE %s CASCADE", old.name)
}
