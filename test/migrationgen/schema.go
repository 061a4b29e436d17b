package migrationgen

import (
	"fmt"
	"slices"
	"strings"
)

// family is a set of types whose values have the same form in a document.
type family int

const (
	integers family = iota
	decimals
	words
	times
	labels
)

type sqlType struct {
	name   string
	family family
	labels []string // of an enum. Writes use the first two
}

var (
	intType     = &sqlType{name: "integer", family: integers}
	bigintType  = &sqlType{name: "bigint", family: integers}
	numericType = &sqlType{name: "numeric(12, 2)", family: decimals}
	varcharType = &sqlType{name: "varchar(4000)", family: words}
	textType    = &sqlType{name: "text", family: words}
	timeType    = &sqlType{name: "timestamp", family: times}
	zonedType   = &sqlType{name: "timestamptz", family: times}
)

// table is what a name in the files stands for. It stays the same when a migration replaces the table in Postgres.
//
// Each row has a number. The column id is that number, and the column code is "c" and the number. No migration drops or
// renames code, so it identifies rows whatever the key is.
type table struct {
	schema, name  string
	first, inFile string   // its name at the beginning, and in the files
	names         []string // qualified, under which its events arrive; nil if a relay does not get all its rows
	columns       []*column
	bindings      []*binding
	key           []*column
	partitions    map[int]string // names by day; nil if it is not partitioned
	dropped       bool
	// renamed and replaced report that the daemon may not have seen such a change of the table or of a column yet.
	renamed, replaced bool
}

type column struct {
	name    string
	names   []string // past and present
	sqlType *sqlType
	initial string // SQL of the value that rows got without a write when it was added, or ""
}

// binding is what the name of a column in the files stands for.
type binding struct {
	first, inFile string
	firstType     *sqlType
	column        *column // nil if it was dropped
	traits
}

type traits struct {
	identifies bool // its value follows from the row's number
	essential  bool // correctFiles cannot remove its uses
	anyType    bool // the views compile whatever its type is
	joins      bool // it is joined to an integer
	excluded   bool
}

const (
	public     = "public"
	rowNumbers = 18 // writes use the numbers below
	rowsPerDay = 3  // the partition key day is the row's number divided by this
	numberSQL  = "substr(code, 2)::int"
)

// firstColumns returns the columns that a table has beside id, code and spare.
func (m *model) firstColumns(table string) []*binding {
	free, join, needed := traits{anyType: true}, traits{joins: true}, traits{essential: true}
	return map[string][]*binding{
		"owners": {
			bind("name", varcharType, free), bind("region", textType, needed), bind("parent_id", intType, join),
			bind("secret", varcharType, traits{excluded: true}),
		},
		"items": {
			bind("owner_id", intType, join), bind("title", varcharType, free), bind("price", m.domain, traits{}),
			bind("rank", intType, free), bind("stock", intType, traits{}), bind("body", textType, traits{}),
			bind("state", m.enum, traits{essential: true, anyType: true}), bind("seen", timeType, free),
		},
		"tags":  {bind("label", varcharType, traits{})},
		"links": {bind("item_id", intType, join), bind("tag_id", intType, join)},
		"logs": {
			bind("day", intType, traits{identifies: true}), bind("item_id", intType, join), bind("qty", intType, traits{}),
			bind("state", m.enum, free),
		},
		"invoices": {bind("owner_id", intType, needed), bind("total", intType, traits{}), bind("stock", intType, needed)},
		"lines":    {bind("invoice_id", intType, needed), bind("memo", varcharType, traits{})},
	}[table]
}

func bind(name string, t *sqlType, traits traits) *binding {
	return &binding{name, name, t, &column{name: name, names: []string{name}, sqlType: t}, traits}
}

func (m *model) newTable(schema, name string) *table {
	t := &table{schema: schema, name: name, first: name, inFile: name}
	key := traits{identifies: true}
	t.bindings = append([]*binding{bind("id", intType, key), bind("spare", intType, traits{anyType: true})},
		append(m.firstColumns(name), bind("code", textType, key))...)
	for _, b := range t.bindings {
		t.columns = append(t.columns, b.column)
	}
	t.key = []*column{t.columns[0]}
	if day := t.binding("day"); day != nil {
		t.key, t.partitions = append(t.key, day.column), map[int]string{0: "", 1: "", 2: "", 3: ""}
	}
	m.tables = append(m.tables, t)
	return t
}

// createSchema creates the types, and the tables that the views use.
func (m *model) createSchema() {
	m.add("SET TimeZone = 'UTC'")
	m.add("CREATE TYPE %s AS ENUM (%s)", m.enum.name, quoted(m.enum.labels))
	m.add("CREATE DOMAIN %s AS integer", m.domain.name)
	var names []string
	for _, d := range m.views {
		names = append(names, d.tables()...)
	}
	for _, name := range slices.Compact(slices.Sorted(slices.Values(names))) {
		schemas := []string{public}
		if slices.Contains(tenantTables, name) {
			schemas = []string{"tenant_a", "tenant_b"}
		}
		for _, schema := range schemas {
			t := m.newTable(schema, name)
			if name == tenantTables[0] {
				m.add("CREATE SCHEMA %s", schema)
			}
			t.names = []string{t.String()}
			m.create(t, t.String())
			m.add("%s", t.insert(t.String(), 0, 9, len(m.tables)))
		}
	}
}

// create adds the statements that create an empty table like t, with new partitions.
func (m *model) create(t *table, name string) {
	columns := strings.Join(texts(t.columns, func(c *column) string { return c.name + " " + c.sqlType.name }), ", ")
	m.add("CREATE TABLE %s (%s, PRIMARY KEY (%s))%s", name, columns, columnNames(t.key), m.partitionBy(t))
	if body := t.binding("body"); body != nil && body.column != nil {
		m.add("ALTER TABLE %s ALTER %s SET STORAGE EXTERNAL", name, body.column.name)
	}
	for _, day := range t.days() {
		t.partitions[day] = m.name("part")
		m.add("CREATE TABLE %s PARTITION OF %s %s", t.partitions[day], name, m.bounds(day))
	}
}

func (t *table) String() string { return t.schema + "." + t.name }

func (t *table) shared() bool { return t.schema == public }

// target returns the name by which a step refers to the table.
func (t *table) target() string { return strings.TrimPrefix(t.schema+"/"+t.first, public+"/") }

// binding returns the binding of a column's first name, or nil.
func (t *table) binding(first string) *binding {
	for _, b := range t.bindings {
		if b.first == first {
			return b
		}
	}
	return nil
}

// bind applies the rule of `follow`: a name stands for the column that has it, or else for the one that had it last.
func (t *table) bind() {
	for _, b := range t.bindings {
		if i := slices.IndexFunc(t.columns, func(c *column) bool { return c.name == b.inFile }); i >= 0 {
			b.column = t.columns[i]
		} else if !slices.Contains(t.columns, b.column) {
			b.column = nil
		}
	}
}

// role returns the first name of the binding of a column, or "" if it has none.
func (t *table) role(c *column) string {
	for _, b := range t.bindings {
		if b.column == c {
			return b.first
		}
	}
	return ""
}

func columnNames(columns []*column) string {
	return strings.Join(texts(columns, func(c *column) string { return c.name }), ", ")
}

func quoted(list []string) string { return fmt.Sprintf("'%s'", strings.Join(list, "', '")) }
