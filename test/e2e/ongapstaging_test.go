package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestCopyAtAnotherAddressNeedsConsent(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, _, staging := startOnServer(t, clusterOptions{alone: true, backend: onJetStream})
	c.awaitRows(1, "pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '"+c.position()+"'")
	staging.Promote()
	c.moveBooks()
	n, copied := c.nodes[0], c.database.Same(staging)
	for _, step := range []struct{ url, next string }{
		{hosts(t, copied, c.database), "accept writes"},
		{copied.URL(), "has never used"},
	} {
		n.stop()
		n.environment = append(n.environment, "DATABASE_URL="+step.url)
		n.start()
		c.awaitOutage("source-diverged", step.next)
		c.compare(booksTruth)
	}
	n.want(t, 0, "Accepted", "source", "accept-gap")
	c.awaitRecovery(1)
}
