package process

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// pendingTable has the requests of calls, with the values of their rows.
const pendingTable = "lanternist.pending"

// FindTable returns the table that a row is read from. It fails if the requests of calls are among the tables, because
// the journal would then store their personal data.
func FindTable(tables []*row.Schema, name string) (*row.Schema, error) {
	names := make([]string, len(tables))
	for n, s := range tables {
		names[n] = s.QualifiedName()
	}
	at := slices.Index(names, name)
	switch {
	case slices.Contains(names, pendingTable):
		return nil, fmt.Errorf("%s is captured, so the journal would keep the values of rows; remove it from source.tables", pendingTable)
	case at < 0:
		return nil, fmt.Errorf("the table %s is not captured%s; add it to source.tables", name, suggest.Hint(name, names))
	}
	return tables[at], nil
}

// FindColumn returns a column of a table.
func FindColumn(table *row.Schema, name string) (*row.Column, error) {
	if at := table.Column(name); at >= 0 {
		return &table.Columns[at], nil
	}
	names := make([]string, len(table.Columns))
	for n := range names {
		names[n] = table.Columns[n].Name
	}
	return nil, fmt.Errorf("%s has no column %q%s", table.QualifiedName(), name, suggest.Hint(name, names))
}

// CheckKey returns an error unless the key of a table has a number of columns.
func CheckKey(table *row.Schema, values int) error {
	if values == len(table.Key) {
		return nil
	}
	names := make([]string, len(table.Key))
	for n, at := range table.Key {
		names[n] = table.Columns[at].Name
	}
	return fmt.Errorf(`the key of %s is %v; give one value for each column, and several as a list: "[state.a, state.b]"`,
		table.QualifiedName(), names)
}

// CheckRows returns the tables, keys and columns of rows that do not agree with the captured tables.
func (p *Process) CheckRows(tables []*row.Schema) (all []views.Problem) {
	found := map[*rowSource]*row.Schema{}
	for _, source := range p.rows {
		table, err := FindTable(tables, source.table)
		if found[source] = table; err == nil {
			err = CheckKey(table, source.key.length)
		}
		if err != nil {
			all = append(all, p.Problemf(source.line, "rows.%s: %v", source.name, err))
		}
	}
	for _, c := range p.rowColumns() {
		if found[c.source] == nil {
			continue
		}
		if _, err := FindColumn(found[c.source], c.column); err != nil {
			all = append(all, p.Problemf(c.line, "rows.%s: %v", c.source.name, err))
		}
	}
	return all
}

// rowColumns returns the columns of rows that the calls and their undos use.
func (p *Process) rowColumns() (all []*rowColumn) {
	add := func(_ []string, c *rowColumn) { all = append(all, c) }
	for _, s := range p.allStates() {
		if s.do == nil {
			continue
		}
		if s.do.data().rowColumns(nil, add); s.do.undo != nil {
			s.do.undo.data().rowColumns(nil, add)
		}
	}
	return all
}

// HasColumn reports whether the definition declares a column.
func (p *Process) HasColumn(name string) bool { return p.column(name) != nil }
