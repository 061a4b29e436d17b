package views

import (
	"slices"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// CheckPersonal returns Problems if the id of a document would be made of a personal column. Ids are in logs and dead
// letters, from which an erasure does not remove them. personal returns the names of a table's personal columns.
func (v *View) CheckPersonal(personal func(*row.Schema) []string) error {
	g := v.group
	if g == nil {
		return nil
	}
	var problems diag.List
	columns := personal(g.table)
	for i, k := range g.keys {
		if name := g.column(i); slices.Contains(columns, name) {
			problems.Addf(v.file, k.line, "column %q of %s is personal, and cannot be a key of group_by: "+
				"keys are part of the id, which stays in logs and dead letters after an erasure; group by the subject's id instead",
				name, g.table.QualifiedName())
		}
	}
	return diag.Err[Problems](problems)
}
