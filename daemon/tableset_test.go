package daemon

import (
	"testing"

	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/row"
)

// A stream that is behind registers a definition that is older than the loaded rows.
func TestRowsWaitForTheDefinitionOfTheCatalog(t *testing.T) {
	catalog, streamed := &row.Schema{ID: 1, OID: 7}, &row.Schema{ID: 2, OID: 7}
	s := &state{tables: tableSet{}.with(catalog).withNew(streamed)}
	for reports, want := range []*row.Schema{streamed, streamed, catalog} {
		got := s.CapturedTables()[0]
		if problem := s.TableProblem(got); got != want || (problem == "") != (want == catalog) {
			t.Errorf("after %d reports, the table has definition %d and the problem %q", reports, got.ID, problem)
		}
		s.tables, _ = s.tables.observed([]ingest.TableState{{OID: 7, Now: catalog}})
	}
}
