package migrationgen

import (
	"slices"
	"strings"
)

var keyRecipes = []recipe{
	{name: "change-key", onTable: changeKey},
	{name: "drop-id", onTable: dropID},
	{name: "renumber", onTable: renumber},
	{name: "widen-key", onTable: func(m *model, t *table) bool {
		return t.binding("id").column != nil && widenColumn(m, t, t.binding("id"))
	}},
	{name: "replica-identity", onTable: func(m *model, t *table) bool {
		m.alter(t, "REPLICA IDENTITY %s", pick(m.random, "FULL", "FULL", "DEFAULT"))
		return true
	}},
}

var tableRecipes = []recipe{
	{name: "rename-table", onTable: renameTable},
	{name: "copy-table", onTable: copyTable},
	{name: "swap-tables", onTable: swapTables},
	{name: "recreate-table", onTable: recreateTable},
	{name: "drop-table", onTable: dropTable},
	{name: "truncate", onTable: func(m *model, t *table) bool {
		m.exec(t, "TRUNCATE %s", t)
		m.exec(t, "%s", t.insert(t.String(), 2, 8, m.random.IntN(50)))
		return true
	}},
	{name: "add-table", onTable: func(m *model, t *table) bool {
		m.exec(t, "CREATE TABLE %s.%s (LIKE %s INCLUDING ALL);\nINSERT INTO %[1]s.%[2]s TABLE %[3]s", t.schema, m.name("backup"), t)
		return true
	}},
}

// keepsKey reports whether the table needs its key: for its partitions, or as a tree.
func (t *table) keepsKey() bool {
	return t.partitions != nil || t.first == "owners" || t.binding("id").column == nil
}

func changeKey(m *model, t *table) bool {
	if t.keepsKey() {
		return false
	}
	id, code := t.binding("id").column, t.binding("code").column
	t.key = pick(m.random, []*column{id}, []*column{code}, []*column{id, code})
	t.key = filter(t.columns, func(c *column) bool { return slices.Contains(t.key, c) })
	m.add("DO $$BEGIN EXECUTE 'ALTER TABLE %s DROP CONSTRAINT ' || "+
		"(SELECT conname FROM pg_constraint WHERE conrelid = '%[1]s'::regclass AND contype = 'p'); END$$", t)
	m.alter(t, "ADD PRIMARY KEY (%s)", columnNames(t.key))
	return true
}

// dropID replaces a surrogate key by a natural one.
func dropID(m *model, t *table) bool {
	id := t.binding("id").column
	if t.keepsKey() || !slices.Contains(t.key, id) || t.first == tenantTables[0] {
		return false
	}
	t.columns, t.key = filter(t.columns, func(c *column) bool { return c != id }), []*column{t.binding("code").column}
	m.alter(t, "DROP %s, ADD PRIMARY KEY (code)", id.name)
	return true
}

// renumber changes the key of every row in a rewrite.
func renumber(m *model, t *table) bool {
	if t.partitions != nil {
		return false
	}
	m.alter(t, "%s", strings.Join(texts(t.identifying(), func(c *column) string {
		return "ALTER " + c.name + " TYPE " + c.sqlType.name + " USING " + t.value(c, numberSQL+" + 1", 0)
	}), ", "))
	return true
}

func (m *model) renameTable(t *table, name string) {
	old := t.String()
	if t.name = name; t.names != nil {
		t.names = append(t.names, t.String())
	}
	m.exec(t, "ALTER TABLE %s RENAME TO %s", old, name)
}

func renameTable(m *model, t *table) bool {
	if t.replaced {
		return false
	}
	name := m.name(t.first)
	if t.name != t.inFile {
		name = pick(m.random, name, t.inFile)
	}
	t.renamed = true
	m.renameTable(t, name)
	return true
}

// replaceable reports whether another table with the same names of columns may take the name of t.
func (t *table) replaceable() bool { return t.name == t.inFile && !t.renamed }

// prepareCopy creates a table with most rows of t, and returns its name. It may have another order of columns.
func (m *model) prepareCopy(t *table) string {
	name := t.schema + "." + m.name("copy")
	if len(t.key) == 1 && m.random.IntN(2) == 0 {
		slices.Reverse(t.columns)
	}
	t.replaced = true
	m.create(t, name)
	m.exec(t, "INSERT INTO %s SELECT %s FROM %s WHERE code <> 'c%d'", name, columnNames(t.columns), t, m.random.IntN(rowNumbers))
	return name
}

func (m *model) dropTable(t *table) {
	t.dropped = true
	m.exec(t, "DROP TABLE %s", t)
}

func copyTable(m *model, t *table) bool {
	if !t.replaceable() {
		return false
	}
	name := m.prepareCopy(t)
	m.dropTable(t)
	t.dropped = false
	m.exec(t, "ALTER TABLE %s RENAME TO %s", name, t.name)
	return true
}

// swapTables exchanges the names of a table and its copy, and then changes the former table.
func swapTables(m *model, t *table) bool {
	if !t.replaceable() || t.replaced && !m.step.has(atomic) {
		return false
	}
	name := m.prepareCopy(t)
	m.renameTable(t, m.name(t.first))
	old := t.String()
	t.name = t.inFile
	m.add("ALTER TABLE %s RENAME TO %s", name, t.name)
	m.exec(t, "ALTER TABLE %s RENAME TO %s", old, strings.TrimPrefix(name, t.schema+"."))
	m.exec(t, "DELETE FROM %s WHERE code < 'c4'", name)
	return true
}

func recreateTable(m *model, t *table) bool {
	if !t.replaceable() {
		return false
	}
	m.dropTable(t)
	t.dropped, t.replaced = false, true
	m.create(t, t.String())
	m.exec(t, "%s", t.insert(t.String(), 2, 11, m.random.IntN(50)))
	return true
}

// dropTable drops a table that is only joined.
func dropTable(m *model, t *table) bool {
	isRoot := func(b *branch) bool { return b.from.references()[0].table == t.first }
	hasRoot := func(d *definition) bool { return slices.ContainsFunc(d.branches, isRoot) }
	if !t.shared() || t.replaced || slices.ContainsFunc(m.views, hasRoot) {
		return false
	}
	m.dropTable(t)
	return true
}
