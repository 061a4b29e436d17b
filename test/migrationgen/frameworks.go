package migrationgen

import "slices"

// frameworkRecipes imitate migrations of several statements.
var frameworkRecipes = []recipe{
	{name: "django-big-auto-field", onSchema: djangoBigAutoField},
	{name: "django-data-migration", onColumn: djangoDataMigration},
	{name: "rails-change-column", onColumn: railsChangeColumn},
	{name: "prisma-alter-enum", onTable: prismaAlterEnum},
	{name: "prisma-recreate-column", onColumn: prismaRecreateColumn},
	{name: "pgroll-alter-column", onColumn: pgrollAlterColumn},
}

// djangoBigAutoField widens the key of a table, and then the columns that refer to it.
func djangoBigAutoField(m *model) (fits bool) {
	name := pick(m.random, "owner", "item")
	widen := func(t *table, column string) {
		if t != nil && !t.dropped && t.binding(column) != nil && t.binding(column).column != nil {
			fits = widenColumn(m, t, t.binding(column)) || fits
		}
	}
	widen(m.table(name+"s"), "id")
	for _, t := range m.tables {
		widen(t, name+"_id")
	}
	return fits
}

// successor adds the column that is to replace that of a binding. It returns nil if the column cannot be replaced.
func (m *model) successor(t *table, b *binding, prefix string) *column {
	if !b.replaceable() || t.replaced && !m.step.has(atomic) {
		return nil
	}
	t.replaced = true
	return m.addColumn(t, m.name(prefix+b.first), b.column.sqlType.wider(), "")
}

// djangoDataMigration is AddField, RunPython, RemoveField and RenameField.
func djangoDataMigration(m *model, t *table, b *binding) bool {
	next := m.successor(t, b, "new_")
	if next == nil {
		return false
	}
	m.exec(t, "UPDATE %s SET %s = %s", t, next.name, b.column.changed())
	m.drop(t, b.column)
	m.rename(t, next, b.inFile)
	return true
}

// railsChangeColumn fills a new column in batches, exchanges the names, and drops the old column.
func railsChangeColumn(m *model, t *table, b *binding) bool {
	old, next := b.column, m.successor(t, b, "for_type_change_")
	if next == nil {
		return false
	}
	for _, batch := range []string{"<", ">="} {
		m.exec(t, "UPDATE %s SET %s = %s WHERE code %s 'c5'", t, next.name, old.name, batch)
	}
	m.rename(t, old, m.name("old"))
	m.rename(t, next, b.inFile)
	m.drop(t, old)
	return true
}

// prismaAlterEnum replaces the enum by one with another order of labels.
func prismaAlterEnum(m *model, t *table) bool {
	if !t.uses(m.enum) {
		return false
	}
	next := &sqlType{name: m.name("type"), family: labels, labels: slices.Clone(m.enum.labels)}
	slices.Reverse(next.labels)
	m.add("CREATE TYPE %s AS ENUM (%s)", next.name, quoted(next.labels))
	m.replaceType(t, m.enum, next, "::text")
	m.enum = next
	return true
}

// prismaRecreateColumn drops and adds a column in one statement, as Prisma does for a type without a cast.
func prismaRecreateColumn(m *model, t *table, b *binding) bool {
	if !b.replaceable() {
		return false
	}
	next := &column{name: b.inFile, names: []string{b.inFile}, sqlType: b.column.sqlType.wider(), initial: "NULL"}
	t.columns, t.replaced = append(filter(t.columns, func(c *column) bool { return c != b.column }), next), true
	m.alter(t, "DROP %s, ADD %[1]s %s", next.name, next.sqlType.name)
	return true
}

// pgrollAlterColumn fills a new column by a trigger, shows it in a schema of views, and then completes the migration.
func pgrollAlterColumn(m *model, t *table, b *binding) bool {
	old, next := b.column, m.successor(t, b, "_pgroll_new_")
	if next == nil {
		return false
	}
	marker, version := m.addColumn(t, m.name("_pgroll_needs_backfill"), intType, "1"), m.name("public")
	m.add("CREATE SCHEMA %s CREATE VIEW %s AS SELECT code, %s AS %s FROM %s", version, t.name, next.name, old.name, t)
	m.add("CREATE FUNCTION %s.up() RETURNS trigger LANGUAGE plpgsql AS "+
		"$$BEGIN NEW.%s = (SELECT %s FROM (SELECT NEW.*) r); NEW.%s = 0; RETURN NEW; END$$",
		version, next.name, old.changed(), marker.name)
	m.exec(t, "CREATE TRIGGER up BEFORE INSERT OR UPDATE ON %s FOR EACH ROW EXECUTE FUNCTION %s.up()", t, version)
	m.exec(t, "UPDATE %s SET code = code WHERE %s = 1", t, marker.name)
	m.add("DROP SCHEMA %s CASCADE", version)
	m.drop(t, old)
	m.rename(t, next, b.inFile)
	m.drop(t, marker)
	return true
}
