package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestAcceptedGapKeepsTheJournalWithExit(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for _, backend := range []string{inPostgres, onJetStream} {
		t.Run(backend, func(t *testing.T) {
			c, server, backup := backUpAndContinue(t, clusterOptions{alone: true, backend: backend, settings: []string{exitAtGap}})
			c.nodes[0].stop()
			server.Restore(backup, true)
			c.send("missed")
			c.want(t, 2, "accept-gap", "run")
			c.want(t, 0, "missing in the journal.", "source", "accept-gap")
			c.nodes[0].start().ready()
			if got := c.takeUntil("work", "gap", "missed"); got[0] != "waiting" {
				t.Errorf("the queue has delivered %q", got)
			}
			c.moveBooks()
		})
	}
}

// wantExit waits until each node has ended for a reason that needs a person.
func (c gapCluster) wantExit(why string) {
	c.t.Helper()
	for _, n := range c.nodes {
		if code := n.last.exit(readyWithin); code != 2 || !strings.Contains(n.last.Tail(10), why) {
			c.t.Errorf("node %s has ended with %d, want 2 and %q:\n%s", n.name, code, why, n.last.Tail(10))
		}
	}
}

func TestExitOutlastsTheSourceButNotAGap(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true, ownState: true, settings: []string{exitAtGap}})
	c.withoutSource(func() {
		c.nodes[0].stop()
		c.nodes[0].start()
		c.awaitOutage("source-unavailable", "nothing")
	})
	c.nodes[0].last.ready()
	c.moveBooks()
	c.withoutSource(func() { c.onIdleSlot("pg_drop_replication_slot($1)") })
	c.wantExit("slot-missing")
}

func TestExitAtACopyOfTheState(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for name, alone := range map[string]bool{"alone": true, "cluster": false} {
		t.Run(name, func(t *testing.T) {
			server := devstack.PostgresServer(t, servers.PostgresOptions{})
			c := startGapCluster(t, clusterOptions{alone: alone, database: server.Database(), settings: []string{exitAtGap}})
			c.restoreOwnDump(server)
			c.wantExit("copy of the state")
		})
	}
}
