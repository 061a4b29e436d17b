package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestRuleOnOneList has a rule that invoice 1 meets only through two different elements of a list.
func TestRuleOnOneList(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	const (
		peers   = "peers: {many: public.invoices, on: {region: region}, fields: [id, tenant]}"
		refusal = "move the others into the where of a join"
	)
	in := startInvoices(t)
	in.writeView(peers, "tenant: user.tenant", "id")
	in.want(t, 0, "", "apply", "--wait")
	in.writeView(peers, "peers.tenant: user.tenant, peers.id: 3", "id")
	in.want(t, 2, refusal, "apply")
	in.want(t, 2, refusal, "check")

	in.daemon.stop()
	binary := harness.Binary(t)
	in.daemon = in.startBinary(binary)
	check(t, in.daemon.API(in.base, invoicesToken).Await(t.Context(), harness.Working, readyWithin))
	in.wantRead(in.acme, "/1", "404")
	in.wantRead(invoicesToken, "/1", "200")
}
