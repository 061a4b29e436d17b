package viewgen

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
)

// Case is some tables with rows, views of them, and transactions. A test runs Create and Alter, compiles the views,
// runs the steps, and ends with Drop.
type Case struct {
	Views []*View
	Steps []*Step
	// LoadFirst reports that the tables are loaded before Alter runs and the views are compiled. Otherwise they are
	// loaded afterwards, into a mirror that has the indexes of the views.
	LoadFirst bool
	// SummaryFrom is the number of rows from which a group gets a summary; 0 for never.
	SummaryFrom int
	// Constructs counts what Generate has drawn, by name.
	Constructs map[string]int

	tables []*table
	rows   []statement
}

// Generate returns the case of a seed.
func Generate(seed uint64, features ...Feature) *Case {
	c := &Case{Constructs: map[string]int{}}
	g := &generator{Rand: rand.New(rand.NewPCG(seed, 0)), made: c, features: features}
	c.LoadFirst = g.sometimes(50, "step: indexes built after the load")
	for i := range g.between(2, 6) {
		c.tables = append(c.tables, g.table(fmt.Sprintf("t%d", i+1), i == 1 && g.sometimes(30, "table: large")))
	}
	if g.has(Summaries) {
		c.SummaryFrom = pick(g, []int{0, 1, 1, 4, 4})
		g.count("summaries: " + map[int]string{0: "never", 1: "of all groups", 4: "of more than 3 rows"}[c.SummaryFrom])
	}
	if g.with(Tenants, 20, "table: in the schemas of tenants") {
		for i, t := range c.tables {
			t.tenant = i == 0 || g.chance(50)
		}
	}
	for i := range 2 {
		c.Views = append(c.Views, g.view(fmt.Sprintf("v%d", i+1)))
	}
	for _, t := range c.tables {
		for _, name := range t.instances() {
			c.rows = append(c.rows, g.rows(t, name)...)
		}
	}
	c.Steps = g.steps()
	return c
}

// Tables returns the qualified names of the tables.
func (c *Case) Tables() (names []string) {
	for _, t := range c.tables {
		names = append(names, t.instances()...)
	}
	return names
}

// Create returns the SQL that creates the tables and their first rows. It needs Types.
func (c *Case) Create() string {
	sql := c.forTables((*table).create) + script(c.rows)
	if slices.ContainsFunc(c.tables, func(t *table) bool { return t.tenant }) {
		return "CREATE SCHEMA IF NOT EXISTS " + strings.Join(tenants, ";\nCREATE SCHEMA IF NOT EXISTS ") + ";\n" + sql
	}
	return sql
}

// Alter returns the SQL that adds the remaining columns. It may be empty.
func (c *Case) Alter() string { return c.forTables((*table).addLate) }

// Drop returns the SQL that removes the tables.
func (c *Case) Drop() string { return "DROP TABLE IF EXISTS " + strings.Join(c.Tables(), ", ") + ";\n" }

func (c *Case) forTables(sql func(t *table, name string) string) string {
	var b strings.Builder
	for _, t := range c.tables {
		for _, name := range t.instances() {
			b.WriteString(sql(t, name))
		}
	}
	return b.String()
}

// YAML returns the definitions of the views, as one file.
func (c *Case) YAML() string { return strings.Join(texts(c.Views, (*View).YAML), "---\n") }

// String returns the case as a script for psql, which ends with the queries of the views, and then their definitions.
func (c *Case) String() string {
	var b strings.Builder
	b.WriteString(Types + c.Create())
	if c.LoadFirst {
		b.WriteString("-- load the tables\n" + c.Alter() + "-- compile the views, and build their indexes\n")
	} else {
		b.WriteString(c.Alter() + "-- compile the views, and load the tables\n")
	}
	if c.SummaryFrom > 0 {
		fmt.Fprintf(&b, "-- groups of %d rows or more get summaries\n", c.SummaryFrom)
	}
	for i, s := range c.Steps {
		if s.Restart {
			b.WriteString("-- restart\n")
		}
		if s.Reload != "" {
			b.WriteString("-- load " + s.Reload + " again\n")
		}
		if s.Chunks > 0 && c.SummaryFrom > 0 {
			fmt.Fprintf(&b, "-- fill up to %d chunks of summaries\n", s.Chunks)
		}
		fmt.Fprintf(&b, "BEGIN; -- transaction %d\n%sCOMMIT;\n", i+1, s.SQL())
		if s.Together {
			b.WriteString("-- in one round with the next transaction\n")
		}
	}
	for _, v := range c.Views {
		b.WriteString(v.SQL() + ";\n")
	}
	return b.String() + "\n" + c.YAML()
}
