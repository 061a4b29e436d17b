package viewgen

import (
	"fmt"
	"slices"
	"strings"
)

// table is a table of a case. Beside its columns it has the column spare, which no view uses.
type table struct {
	name    string
	columns []*column
	key     []*column
	full    bool // it has REPLICA IDENTITY FULL
	large   bool // it has over a hundred rows
	tenant  bool // each of the schemas in tenants has such a table

	used    []*column // by views, once for each use. Changes prefer them
	ordered []*column // by which views sort
}

type column struct {
	name   string
	kind   *kind
	late   bool // it is added, with a default, to a table that has rows
	formed bool // it is a key of a group, and the result of a form
}

var keyShapes = [][]*kind{{intKind}, {intKind}, {intKind}, {bigKind}, {intKind, intKind}, {intKind, wordKind}, {wordKind}, {uuidKind}}

// table draws a table. Each has two integer columns outside its key, so any two tables can be joined.
func (g *generator) table(name string, large bool) *table {
	t := &table{name: name, large: large, full: g.sometimes(15, "table: replica identity full")}
	shape := pick(g, keyShapes)
	if g.has(Forms) && g.chance(15) {
		shape = []*kind{pick(g, []*kind{codeKind, caselessKind})}
	}
	if large {
		shape = []*kind{intKind}
	}
	for i, k := range shape {
		t.key = append(t.key, &column{name: []string{"id", "part"}[i], kind: k})
	}
	if len(shape) > 1 {
		g.count("table: composite key")
	}
	kinds := []*kind{intKind, pick(g, []*kind{intKind, bigKind}), pick(g, shape)}
	for range g.between(3, 7) {
		kinds = append(kinds, pick(g, columnKinds))
	}
	if g.has(Forms) {
		kinds = append(kinds, pick(g, formKinds), pick(g, formKinds), pick(g, formKinds))
	}
	t.columns = slices.Clone(t.key)
	for i, k := range kinds {
		t.columns = append(t.columns, &column{name: fmt.Sprintf("%s_%d", k.name, i), kind: k})
	}
	g.Shuffle(len(t.columns), func(a, b int) { t.columns[a], t.columns[b] = t.columns[b], t.columns[a] })
	if g.sometimes(20, "table: column added before the view") {
		t.columns = append(t.columns, &column{name: "late", kind: pick(g, []*kind{intKind, wordKind, amountKind}), late: true})
	}
	return t
}

// column draws a column whose kind is accepted, and records its use. It returns nil if the table has none.
func (g *generator) column(t *table, accept func(*kind) bool) *column {
	return g.use(t, pick(g, filter(t.columns, func(c *column) bool { return accept(c.kind) })))
}

// use records that a view uses the column, which may be nil, and returns it.
func (g *generator) use(t *table, c *column) *column {
	if c != nil {
		t.used = append(t.used, c)
		g.count("column: " + c.kind.sql)
	}
	return c
}

func anyKind(*kind) bool    { return true }
func sorts(k *kind) bool    { return k.sorts }
func isNumber(k *kind) bool { return k.number }

// plainlyEqual reports whether equal values of the kind have equal texts.
func plainlyEqual(k *kind) bool { return k.domain != "" && k != caselessKind }

func oneOf(kinds ...*kind) func(*kind) bool {
	return func(k *kind) bool { return slices.Contains(kinds, k) }
}

func (t *table) isKey(c *column) bool { return slices.Contains(t.key, c) }

// early returns the columns that the table is created with.
func (t *table) early() []*column { return filter(t.columns, func(c *column) bool { return !c.late }) }

func names(columns []*column) string {
	return strings.Join(texts(columns, func(c *column) string { return c.name }), ", ")
}

// create returns the statements that create the table under a name.
func (t *table) create(name string) string {
	columns := texts(t.early(), func(c *column) string { return c.name + " " + c.kind.sql })
	sql := fmt.Sprintf("CREATE TABLE %s (spare text, %s, PRIMARY KEY (%s));\n", name, strings.Join(columns, ", "), names(t.key))
	for _, c := range t.columns {
		if c.kind == bodyKind {
			sql += fmt.Sprintf("ALTER TABLE %s ALTER %s SET STORAGE EXTERNAL;\n", name, c.name)
		}
	}
	if t.full {
		sql += "ALTER TABLE " + name + " REPLICA IDENTITY FULL;\n"
	}
	return sql
}

// addLate returns the statement that adds the late column. It returns "" if the table has no late column.
func (t *table) addLate(name string) string {
	for _, c := range t.columns {
		if c.late {
			return fmt.Sprintf("ALTER TABLE %s ADD %s %s DEFAULT %s;\n", name, c.name, c.kind.sql, literal(c.kind.values[0]))
		}
	}
	return ""
}

// instances returns the qualified names under which the table exists.
func (t *table) instances() []string {
	if t.tenant {
		return texts(tenants, func(schema string) string { return schema + "." + t.name })
	}
	return []string{"public." + t.name}
}

// tenants are the schemas of tenants.
var tenants = []string{"tenant_a", "tenant_b"}

// anyTenant stands for the schema in the name of a tenant's table, until a view replaces it.
const anyTenant = "@."

// reference returns the name of the table in a view.
func (t *table) reference() string {
	if t.tenant {
		return anyTenant + t.name
	}
	return "public." + t.name
}
