//go:build linux

package e2e

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// Without max_slot_wal_keep_size, the daemon creates no first slot. It uses one that exists, and replaces a lost one.
func TestFirstSlotNeedsALimit(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	db := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"max_slot_wal_keep_size": "-1"}}).Database()
	in := installMemos(t, db, db.URL(), "")
	for _, command := range []string{"check", "run"} {
		in.want(t, 2, "ALTER SYSTEM SET max_slot_wal_keep_size", command)
	}
	in.awaitQuery("SELECT count(*) = 0 FROM pg_replication_slots")

	db.Exec("CREATE PUBLICATION lanternist WITH (publish_via_partition_root = true)",
		fmt.Sprintf("SELECT pg_create_logical_replication_slot('%s', 'pgoutput')", in.slot), "UPDATE memos SET title = 'early'")
	startMemos(in).stop()

	in.awaitTrue(db.Conn(t.Context()), "SELECT pg_drop_replication_slot($1) IS NOT NULL", in.slot)
	if _, problems := in.check(); len(problems) != 1 || problems[0].Where != "identity" {
		t.Errorf("problems of a lost slot: %+v", problems)
	}
	d := in.start()
	in.changeMemo("recovered")
	d.stop()
}
