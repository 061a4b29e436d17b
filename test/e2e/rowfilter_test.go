//go:build linux

package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestRowFilterPausesViews filters a table's rows in the publication while the daemon runs.
func TestRowFilterPausesViews(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	in := installStock(t, devstack.Postgres(t, devstack.Version("17")))
	in.edit("tables: [", "schema_check: 1s, tables: [")
	in.start().ready()
	in.database.Exec("ALTER PUBLICATION " + in.slot + " SET TABLE stock WHERE (id > 1)")
	in.awaitState("stock", "paused", "filters the rows")
	in.database.Exec("DELETE FROM stock WHERE id = 1", "ALTER PUBLICATION "+in.slot+" SET TABLE stock")
	devstack.Eventually(t, reachWithin, func() error { return in.answersWith(404, in.credential, "GET /v1/views/stock/1") })
}
