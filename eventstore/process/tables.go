package process

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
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
		return nil, fmt.Errorf("the table %s is not captured%s; add it to source.tables", name, diag.Suggestion(name, names))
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
	return nil, fmt.Errorf("%s has no column %q%s", table.QualifiedName(), name, diag.Suggestion(name, names))
}

// CheckKey returns an error unless the key of a table has a number of columns.
func CheckKey(table *row.Schema, values int) error {
	if values == len(table.Key) {
		return nil
	}
	return fmt.Errorf(`the key of %s is %v; give one value for each column, and several as a list: "[state.a, state.b]"`,
		table.QualifiedName(), table.KeyNames())
}

// CheckRows returns the tables, keys and columns of rows that do not agree with the captured tables.
func (p *Process) CheckRows(tables []*row.Schema) (all []diag.Problem) {
	found := map[*RowSource]*row.Schema{}
	for _, source := range p.Rows {
		table, err := FindTable(tables, source.Table)
		if found[source] = table; err == nil {
			err = CheckKey(table, source.Key.Length)
		}
		if err != nil {
			all = append(all, p.Problemf(source.Line, "rows.%s: %v", source.Name, err))
		}
	}
	for _, c := range p.rowColumns() {
		if found[c.Source] == nil {
			continue
		}
		if _, err := FindColumn(found[c.Source], c.Column); err != nil {
			all = append(all, p.Problemf(c.Line, "rows.%s: %v", c.Source.Name, err))
		}
	}
	return all
}

// rowColumns returns the columns of rows that the calls and their undos use.
func (p *Process) rowColumns() (all []*RowColumn) {
	add := func(_ []string, c *RowColumn) { all = append(all, c) }
	for _, s := range p.AllStates() {
		if s.Do == nil {
			continue
		}
		if s.Do.data().rowColumns(nil, add); s.Do.Undo != nil {
			s.Do.Undo.data().rowColumns(nil, add)
		}
	}
	return all
}

// HasColumn reports whether the definition declares a column.
func (p *Process) HasColumn(name string) bool { return p.Column(name) != nil }
