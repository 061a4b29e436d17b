package processfile

import (
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/process"
)

// Fold returns the fold that makes the table folds.NAME, with one row for each instance. It depends only on the name
// and the columns, so other changes of the definition rebuild nothing.
func Fold(p *process.Process) (*domain.Fold, error) {
	var columns []domain.FoldColumn
	for i := range p.Columns {
		columns = append(columns, domain.FoldColumn{Name: p.Columns[i].Name, Type: p.ColumnTypes[i]})
	}
	columns = append(columns, []domain.FoldColumn{
		{Name: "state", Type: "text"}, {Name: "status", Type: "text"}, {Name: "since", Type: "timestamptz"},
		{Name: "due", Type: "timestamptz"}, {Name: "reason", Type: "text"},
	}...)
	return domain.NewFold(domain.FoldFunc{
		Name: p.Name, Category: p.Name, Columns: columns, Revision: "process/1",
		Next: func(row map[string]string, e *domain.StoredEvent) (map[string]string, error) {
			return p.NextRow(row, e.Type, e.Data())
		},
	})
}
