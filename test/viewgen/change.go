package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// Step is one transaction, and what happens before it.
type Step struct {
	Restart bool   // the mirror is closed and opened
	Reload  string // the qualified name of a table that is loaded again, or ""
	// Together reports that readers of the changes get this transaction only together with the next one.
	Together bool
	// Chunks is how many chunks of the requested summaries are filled, at most.
	Chunks int

	statements []statement
}

// SQL returns the statements of the transaction, without BEGIN and COMMIT.
func (s *Step) SQL() string { return script(s.statements) }

// statement changes one table. Its text follows the columns that the table still has after shrinking.
type statement struct {
	table *table
	sql   func() string
}

func script(statements []statement) string {
	return strings.Join(texts(statements, func(s statement) string { return s.sql() + ";\n" }), "")
}

func fixed(t *table, format string, args ...any) statement {
	sql := fmt.Sprintf(format, args...)
	return statement{t, func() string { return sql }}
}

// value draws a value for a column, in SQL.
func (g *generator) value(t *table, c *column) string {
	switch {
	case t.isKey(c):
		return literal(pick(g, c.kind.keys))
	case g.chance(15):
		return "NULL"
	}
	return literal(pick(g, c.kind.values))
}

// rows draws the rows that a table has before it is loaded.
func (g *generator) rows(t *table, name string) (statements []statement) {
	for range g.between(2, 10) {
		statements = append(statements, g.insert(t, name, t.early))
	}
	if t.large {
		statements = append(statements, g.series(t, name, t.early))
	}
	if g.sometimes(5, "table: loaded in bulk") { // the mirror writes files only for 256 KiB or more
		statements = append(statements, fixed(t, "UPDATE %s SET spare = repeat('x', 270000) WHERE %s", name, firstRows(t, name, "", 0, 1)))
	}
	return statements
}

func (g *generator) insert(t *table, name string, columns func() []*column) statement {
	values := map[*column]string{}
	for _, c := range t.columns {
		values[c] = g.value(t, c)
	}
	return statement{t, func() string {
		list := texts(columns(), func(c *column) string { return values[c] })
		return fmt.Sprintf("INSERT INTO %s (%s) VALUES (%s) ON CONFLICT DO NOTHING", name, names(columns()), strings.Join(list, ", "))
	}}
}

// series inserts many rows into a large table.
func (g *generator) series(t *table, name string, columns func() []*column) statement {
	values := map[*column]string{t.key[0]: "n"}
	for _, c := range t.columns {
		if !t.isKey(c) {
			choices := append(texts(c.kind.values, literal), "NULL")
			values[c] = fmt.Sprintf("(ARRAY[%s])[1 + abs(hashint4(n + %d) %% %d)]::%s", strings.Join(choices, ", "), g.IntN(1e6), len(choices), c.kind.sql)
		}
	}
	last := g.between(200, 240)
	return statement{t, func() string {
		list := texts(columns(), func(c *column) string { return values[c] })
		return fmt.Sprintf("INSERT INTO %s (%s) SELECT %s FROM generate_series(100, %d) n ON CONFLICT DO NOTHING",
			name, names(columns()), strings.Join(list, ", "), last)
	}}
}

// firstRows returns a condition that selects rows by their place in an order, which is empty or ends with a comma.
func firstRows(t *table, name, order string, offset, limit int) string {
	return fmt.Sprintf("(%[1]s) IN (SELECT %[1]s FROM %s ORDER BY %s%[1]s OFFSET %[4]d LIMIT %d)", names(t.key), name, order, offset, limit)
}

// steps draws the transactions. They prefer the tables and columns that the views use.
func (g *generator) steps() (steps []*Step) {
	used := filter(g.made.tables, func(t *table) bool { return len(t.used) > 0 })
	tables := slices.Concat(g.made.tables, used, used, used)
	for n := g.between(6, 12); len(steps) < n; {
		t := pick(g, tables)
		if g.sometimes(12, "change: repeated deletion of the minimum") {
			steps = append(steps, g.deleteMinima(t, pick(g, t.instances()))...)
			continue
		}
		s := &Step{Restart: g.sometimes(4, "step: restart"), Together: g.sometimes(15, "step: two transactions in one round")}
		if g.sometimes(4, "step: reload") {
			s.Reload = pick(g, t.instances())
		}
		for range g.between(1, 5) {
			s.statements = append(s.statements, g.change(t, pick(g, t.instances())))
			if g.chance(60) {
				t = pick(g, tables)
			}
		}
		steps = append(steps, s)
	}
	if g.made.SummaryFrom > 0 {
		for _, s := range steps {
			s.Chunks = pick(g, []int{0, 1, 3, 10, 1000, 1000, 1000})
		}
	}
	return steps
}

// deleteMinima draws transactions that each delete the first rows of the same order.
func (g *generator) deleteMinima(t *table, name string) (steps []*Step) {
	order := ""
	if c := pick(g, t.ordered); c != nil {
		order = c.kind.comparable(c.name) + pick(g, []string{"", " DESC"}) + " NULLS LAST, "
	}
	for range 3 {
		limit := 1
		if t.large {
			limit = pick(g, []int{1, 30, 45, 90})
		}
		steps = append(steps, &Step{statements: []statement{fixed(t, "DELETE FROM %s WHERE %s", name, firstRows(t, name, order, 0, limit))}})
	}
	return steps
}

// change draws one statement.
func (g *generator) change(t *table, name string) statement {
	all := func() []*column { return t.columns }
	one := firstRows(t, name, "", pick(g, []int{0, 0, 1, 1, 2, 2, 3, 4, 6}), 1)
	c := pick(g, filter(slices.Concat(t.columns, t.used, t.used), func(c *column) bool { return !t.isKey(c) }))
	switch {
	case g.sometimes(2, "change: truncate"):
		return fixed(t, "TRUNCATE %s", name)
	case g.sometimes(2, "change: add column"):
		return fixed(t, "ALTER TABLE %s ADD %s integer DEFAULT 7", name, g.name("added"))
	case g.sometimes(2, "change: drop column"):
		return fixed(t, "ALTER TABLE %s DROP IF EXISTS spare", name)
	case t.large && g.sometimes(10, "change: insert many rows"):
		return g.series(t, name, all)
	case g.sometimes(28, "change: insert"):
		return g.insert(t, name, all)
	case g.sometimes(15, "change: delete"):
		return fixed(t, "DELETE FROM %s WHERE %s", name, one)
	case g.sometimes(18, "change: key"):
		return g.changeKey(t, name, one)
	case g.sometimes(20, "change: move all rows with a value"):
		return fixed(t, "UPDATE %s SET %s = %s WHERE %[2]s IS NOT DISTINCT FROM %[4]s", name, c.name, g.value(t, c), g.value(t, c))
	}
	g.count("change: update")
	return fixed(t, "UPDATE %s SET %s = %s WHERE %s", name, c.name, g.value(t, c), one)
}

// changeKey changes one column of a row's key, unless another row has the new key.
func (g *generator) changeKey(t *table, name, condition string) statement {
	changed := pick(g, t.key)
	value := g.value(t, changed)
	taken := texts(t.key, func(c *column) string {
		if c == changed {
			return "other." + c.name + " = " + value
		}
		return "other." + c.name + " = this." + c.name
	})
	return fixed(t, "UPDATE %s this SET %s = %s WHERE %s AND NOT EXISTS (SELECT FROM %[1]s other WHERE %[5]s)",
		name, changed.name, value, condition, strings.Join(taken, " AND "))
}
