package migrationgen

import "fmt"

var columnRecipes = []recipe{
	{name: "write", onTable: func(m *model, t *table) bool { m.write(t); return true }},
	{name: "add-column", onTable: addConstant},
	{name: "add-volatile", onTable: addVolatile},
	{name: "drop-column", onColumn: dropColumn},
	{name: "rename-column", onColumn: renameColumn},
	{name: "rename-back", onColumn: renameBack},
	{name: "widen-column", onColumn: widenColumn},
	{name: "rewrite-column", onColumn: rewriteColumn},
	{name: "retype-column", onColumn: retypeColumn},
	{name: "swap-columns", onColumn: swapColumns},
	{name: "recreate-column", onColumn: recreateColumn},
	{name: "supersede-column", onColumn: supersedeColumn},
}

// addColumn adds a column with a constant default, which may be "".
func (m *model) addColumn(t *table, name string, s *sqlType, constant string) *column {
	c := &column{name: name, names: []string{name}, sqlType: s, initial: "NULL"}
	t.columns = append(t.columns, c)
	if constant == "" {
		m.alter(t, "ADD %s %s", name, s.name)
		return c
	}
	c.initial = constant
	m.alter(t, "ADD %s %s DEFAULT %s", name, s.name, constant)
	m.alter(t, "ALTER %s DROP DEFAULT", name)
	return c
}

func (m *model) drop(t *table, c *column) {
	t.columns = filter(t.columns, func(other *column) bool { return other != c })
	m.alter(t, "DROP %s CASCADE", c.name)
}

func (m *model) rename(t *table, c *column, name string) {
	old := c.name
	c.name, c.names = name, append(c.names, name)
	m.alter(t, "RENAME %s TO %s", old, name)
}

func (m *model) retype(t *table, c *column, s *sqlType, using string) {
	c.sqlType = s
	m.alter(t, "ALTER %s TYPE %s USING %s", c.name, s.name, using)
}

// constant returns a literal of the type.
func (s *sqlType) constant() string {
	switch s.family {
	case words:
		return "'v1'"
	case times:
		return "'2026-02-01T00:00:00'"
	case labels:
		return quoted(s.labels[:1])
	default:
		return "3"
	}
}

// wider returns a type of the same family that takes all values of s.
func (s *sqlType) wider() *sqlType {
	if wide := map[family]*sqlType{integers: bigintType, words: textType, times: zonedType}[s.family]; wide != nil {
		return wide
	}
	return s
}

// replaceable reports whether another column may take the name of the binding's column, and get its values.
func (b *binding) replaceable() bool {
	return b.column != nil && b.column.name == b.inFile && !b.identifies && !b.excluded
}

// addConstant adds a column as Django's AddField does.
func addConstant(m *model, t *table) bool {
	s := pick(m.random, intType, textType, m.enum, m.domain)
	m.addColumn(t, m.name("extra"), s, pick(m.random, "", s.constant()))
	return true
}

func addVolatile(m *model, t *table) bool {
	name := m.name("extra")
	t.columns = append(t.columns, &column{name: name, names: []string{name}, sqlType: intType})
	m.alter(t, "ADD %s integer DEFAULT 1 + floor(random())", name)
	return true
}

func dropColumn(m *model, t *table, b *binding) bool {
	if b.identifies || t.replaced {
		return false
	}
	m.drop(t, b.column)
	return true
}

// renameColumn gives a column a new name, or the one in the files again.
func renameColumn(m *model, t *table, b *binding) bool {
	if b.first == "code" || t.replaced {
		return false
	}
	name := m.name(b.first)
	if b.column.name != b.inFile {
		name = pick(m.random, name, b.inFile)
	}
	t.renamed = true
	m.rename(t, b.column, name)
	return true
}

// renameBack is a rename and its down migration.
func renameBack(m *model, t *table, b *binding) bool {
	c, name := b.column, b.column.name
	if !renameColumn(m, t, b) {
		return false
	}
	m.rename(t, c, name)
	return true
}

func widenColumn(m *model, t *table, b *binding) bool {
	c := b.column
	if b.first == "day" || c.sqlType.wider() == c.sqlType {
		return false
	}
	m.retype(t, c, c.sqlType.wider(), c.name)
	return true
}

// rewriteColumn changes values without a change of the type, and without a row in the stream.
func rewriteColumn(m *model, t *table, b *binding) bool {
	if !b.identifies {
		m.retype(t, b.column, b.column.sqlType, b.column.changed())
	}
	return !b.identifies
}

// retypeColumn changes the family of the type.
func retypeColumn(m *model, t *table, b *binding) bool {
	switch c := b.column; {
	case !b.anyType && !b.joins:
		return false
	case c.sqlType.family == words:
		m.retype(t, c, intType, fmt.Sprintf("ascii(right(%s, 1)) %% 8", c.name))
	case c.sqlType.family == integers && !b.joins && !b.essential && m.random.IntN(2) == 0:
		m.retype(t, c, numericType, c.name+" + 0.25")
	case c.sqlType.family == times:
		m.retype(t, c, textType, c.name+"::date::text")
	default:
		m.retype(t, c, textType, c.name+"::text")
	}
	return true
}

func swapColumns(m *model, t *table, b *binding) bool {
	others := filter(t.bindings, func(o *binding) bool {
		return o != b && o.replaceable() && o.column.sqlType.family == b.column.sqlType.family && o.first != "body"
	})
	if !b.replaceable() || b.first == "body" || len(others) == 0 || t.replaced {
		return false
	}
	other := pick(m.random, others...)
	first, second := b.column, other.column
	t.replaced = true
	m.rename(t, first, m.name("swap"))
	m.rename(t, second, b.inFile)
	m.rename(t, first, other.inFile)
	return true
}

// recreateColumn drops a column, and adds one with the name in the files.
func recreateColumn(m *model, t *table, b *binding) bool {
	if b.identifies || t.replaced && !m.step.has(atomic) {
		return false
	}
	s := b.column.sqlType
	t.replaced = true
	m.drop(t, b.column)
	m.addColumn(t, b.inFile, s, pick(m.random, "", s.constant()))
	return true
}

// supersedeColumn keeps a column under another name, and adds one with its former name.
func supersedeColumn(m *model, t *table, b *binding) bool {
	if !b.replaceable() || t.replaced && !m.step.has(atomic) {
		return false
	}
	t.replaced = true
	m.rename(t, b.column, m.name("legacy"))
	m.fill(t, m.addColumn(t, b.inFile, b.column.sqlType, ""))
	return true
}
