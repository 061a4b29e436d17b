package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestKillWhileTheSlotIsCreated(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{}) // the open transaction would delay other tests
	c := gapCluster{installBooks(t, clusterOptions{alone: true, database: server.Database()})}
	_, exec := c.session()
	exec("BEGIN", "INSERT INTO others DEFAULT VALUES")
	const waiting = "pg_stat_activity WHERE backend_type = 'walsender' AND wait_event = 'transactionid'"
	n := c.nodes[0]
	n.start()
	c.awaitRows(1, waiting)
	c.database.Exec("CREATE TABLE killed AS SELECT pid FROM " + waiting)
	n.kill()
	d := n.start()
	devstack.Eventually(t, readyWithin, func() error {
		d.alive()
		conn := c.database.Conn(t.Context())
		defer conn.Close(t.Context())
		return conn.QueryRow(t.Context(), "SELECT pid FROM "+waiting+" EXCEPT TABLE killed").Scan(new(int))
	})
	exec("COMMIT")
	d.ready()
	c.moveBooks()
}
