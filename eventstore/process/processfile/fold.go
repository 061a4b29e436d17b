package processfile

import (
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/process"
)

// Fold returns the fold that makes the table folds.NAME, with one row for each instance. It depends only on the name
// and the columns, so other changes of the definition rebuild nothing.
func Fold(p *process.Process) (*envelopes.Fold, error) {
	var columns []envelopes.FoldColumn
	for i := range p.Columns {
		columns = append(columns, envelopes.FoldColumn{Name: p.Columns[i].Name, Type: p.ColumnTypes[i]})
	}
	columns = append(columns, []envelopes.FoldColumn{
		{Name: "state", Type: "text"}, {Name: "status", Type: "text"}, {Name: "since", Type: "timestamptz"},
		{Name: "due", Type: "timestamptz"}, {Name: "reason", Type: "text"},
	}...)
	return envelopes.NewFold(envelopes.FoldFunc{
		Name: p.Name, Category: p.Name, Columns: columns, Revision: "process/1",
		Next: func(row map[string]string, e *envelopes.StoredEvent) (map[string]string, error) {
			return p.NextRow(row, e.Type, e.Data())
		},
	})
}
