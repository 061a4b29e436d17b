package migrationgen

import "slices"

// tenantTables are the tables in the schema of each tenant. The first is the root of their view.
var tenantTables = []string{"invoices", "lines"}

var tenantRecipes = []recipe{
	{name: "add-tenant", onSchema: onTenant(1, func(m *model, _ string) { addTenant(m, m.name("tenant")) })},
	{name: "drop-tenant", onSchema: onTenant(2, dropTenant)},
	{name: "rename-tenant", onSchema: renameTenant},
	{name: "migrate-tenants", onSchema: onTenant(1, migrateTenants)},
	{name: "recreate-tenant", onSchema: onTenant(2, func(m *model, schema string) {
		dropTenant(m, schema)
		addTenant(m, schema)
	})},
	{name: "begin-tenant", onSchema: onTenant(1, func(m *model, _ string) {
		schema := m.name("tenant")
		addTenantTable(m, schema, tenantTables[0], "stock")
		addTenantTable(m, schema, tenantTables[1], "")
	})},
}

// onTenant returns a recipe that runs a migration for one tenant, if there are enough of them.
func onTenant(least int, migrate func(m *model, schema string)) func(*model) bool {
	return func(m *model) bool {
		all := m.tenants()
		if len(all) >= least {
			migrate(m, pick(m.random, all...))
		}
		return len(all) >= least
	}
}

func (m *model) tenantRoots() []*table {
	return filter(m.tables, func(t *table) bool { return t.first == tenantTables[0] })
}

func (m *model) tenants() []string {
	return texts(m.tenantRoots(), func(t *table) string { return t.schema })
}

func (m *model) tablesIn(schema string) []*table {
	return filter(m.tables, func(t *table) bool { return t.schema == schema })
}

func addTenant(m *model, schema string) {
	for _, name := range tenantTables {
		addTenantTable(m, schema, name, "")
	}
}

// addTenantTable creates and fills a table of a new tenant. without is a column that it lacks, or "".
func addTenantTable(m *model, schema, name, without string) {
	t := m.newTable(schema, name)
	t.names, t.replaced = []string{t.String()}, true
	t.columns = filter(t.columns, func(c *column) bool { return c.name != without })
	if name == tenantTables[0] {
		t.binding("total").column.sqlType = m.totalType
		m.add("CREATE SCHEMA %s", schema)
	}
	m.create(t, t.String())
	m.exec(t, "%s", t.insert(t.String(), 0, 5, m.random.IntN(50)))
}

func dropTenant(m *model, schema string) {
	for _, t := range m.tablesIn(schema) {
		t.dropped = true
	}
	m.tables = filter(m.tables, func(t *table) bool { return t.schema != schema })
	m.exec(m.tenantRoots()[0], "DROP SCHEMA %s CASCADE", schema)
}

// renameTenant renames the schema of a tenant that has all names of the file. Under its new name it is a new tenant.
func renameTenant(m *model) bool {
	differs := func(t *table) bool {
		return t.name != t.inFile ||
			slices.ContainsFunc(t.bindings, func(b *binding) bool { return b.column == nil || b.column.name != b.inFile })
	}
	fitting := filter(m.tenants(), func(schema string) bool { return !slices.ContainsFunc(m.tablesIn(schema), differs) })
	if len(fitting) == 0 {
		return false
	}
	old, name := pick(m.random, fitting...), m.name("tenant")
	for _, t := range m.tablesIn(old) {
		t.schema, t.names, t.replaced = name, []string{name + "." + t.name}, true
	}
	m.exec(m.tablesIn(name)[0], "ALTER SCHEMA %s RENAME TO %s", old, name)
	return true
}

// migrateTenants gives a shown column another family of type, tenant by tenant.
func migrateTenants(m *model, _ string) {
	m.totalType = numericType
	for _, t := range m.tenantRoots() {
		if c := t.binding("total").column; c != nil {
			m.retype(t, c, numericType, c.name+" + 0.25")
		}
	}
}
