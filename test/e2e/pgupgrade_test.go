package e2e

import (
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// startBeforeUpgrade starts a gapCluster with its state in a Postgres 17. Autovacuum is off, because pg_upgrade counts
// an ANALYZE as an unread change.
func startBeforeUpgrade(t *testing.T, o clusterOptions) (gapCluster, *devstack.Server) {
	server := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17", Settings: map[string]string{"autovacuum": "off"}})
	o.database = server.Database()
	return startGapCluster(t, o), server
}

func TestPreparedUpgradeKeepsSlotAndEvents(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, server := startBeforeUpgrade(t, clusterOptions{})
	before := c.eventIDs()
	for _, n := range c.nodes {
		n.stop()
	}
	check(t, server.Stop(t.Context()))
	if err := server.Upgrade(t.Context(), "18"); err == nil || !strings.Contains(err.Error(), "invalid_logical_slots") {
		t.Fatalf("pg_upgrade without the preparation: %v", err)
	}
	check(t, server.Start(t.Context()))
	c.want(t, 0, "run pg_upgrade", "source", "prepare-upgrade")
	check(t, server.Stop(t.Context()))
	check(t, server.Upgrade(t.Context(), "18"))
	check(t, server.Start(t.Context()))
	c.send("later")
	c.want(t, 2, "no daemon has read from this server", "source", "prepare-upgrade")
	c.start()
	c.wantHealed()
	if after := c.eventIDs(); len(before) == 0 || before[0] == "" || len(after) <= len(before) || !slices.Equal(after[:len(before)], before) {
		t.Errorf("the events had the ids %q, and now have %q", before, after)
	}
	c.wantEvents("waiting", "later")
	if _, stdout, stderr := c.run("check"); stdout == "" || strings.Contains(stdout+stderr, "another deployment") {
		t.Errorf("check does not know the deployment's earlier name: %s%s", stdout, stderr)
	}
}

func TestPreparedUpgradeSkipsNoChange(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, _ := startBeforeUpgrade(t, clusterOptions{alone: true})
	n := c.nodes[0]
	prepare := func(code int, text string) { t.Helper(); n.want(t, code, text, "source", "prepare-upgrade") }
	prepare(1, "every daemon")
	n.stop()
	prepare(0, "run pg_upgrade")
	prepare(0, "run pg_upgrade")
	c.send("unread")
	prepare(2, "changes that are not in the journal")

	// The upgrade is cancelled.
	n.start()
	c.wantHealed()
	c.wantEvents("waiting", "unread")

	// A preparation does not hide another reader.
	n.stop()
	prepare(0, "run pg_upgrade")
	c.send("taken")
	c.onIdleSlot("pg_replication_slot_advance($1, pg_current_wal_lsn())")
	prepare(2, "slot-ahead")
	n.want(t, 2, "slot-ahead", "run")
}
