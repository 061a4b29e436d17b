package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/internal/testing/testplan"
)

func TestAcceptedGapKeepsTheJournalWithExit(t *testing.T) {
	testplan.Subject(t, "recovery")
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
