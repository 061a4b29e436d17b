package e2e

import (
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// bookWith returns the view book with one more field.
func bookWith(field string) string {
	return strings.Replace(string(inAllSinks(bookView)), "fields:\n", "fields:\n  "+field+": {column: title}\n", 1)
}

// wantDeployed fails unless the description of the deployment has one text, and lacks another.
func (in *installation) wantDeployed(has, lacks string) {
	in.t.Helper()
	a, err := in.ask(http.MethodGet, "/v1/deployment", nil)
	if text := string(a.body); err != nil || !strings.Contains(text, has) || strings.Contains(text, lacks) {
		in.t.Errorf("want %s and not %s in %s: %v", has, lacks, text, err)
	}
}

func TestRecoveryContinuesWithAcceptedFiles(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true})
	n := c.nodes[0]
	n.put("book", bookWith("applied"))
	check(t, n.succeeds("apply", "--wait"))
	n.put("book", bookWith("salary"))
	n.write("views/shelf.yaml", []byte("view: [\n"))
	n.want(t, 2, "nothing was changed", "apply")
	n.write("views/shelf.yaml", []byte("view: other\nfrom: public.shelves\nfields: {id: }\ncache: {}\n"))

	read := make(chan error, 1)
	c.withoutSource(func() {
		c.loseSlot()
		query := url.Values{"after": {c.position()}, "wait": {"30s"}}
		go func() {
			a, err := n.ask(http.MethodGet, "/v1/views/book/2", query)
			if err == nil && (a.status != http.StatusOK || !strings.Contains(string(a.body), `"applied"`)) {
				err = fmt.Errorf("the read that has waited gets the status %d: %s", a.status, a.body)
			}
			read <- err
		}()
		n.want(t, 1, "nothing was changed: the source does not answer", "apply")
	})
	check(t, <-read)
	c.awaitRecovery(1)
	c.reach()
	n.wantDeployed("shelf.postgres", "salary")
}

func TestTakeOverIgnoresUnappliedFiles(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	c := installJobs(t, clusterOptions{nodes: 2})
	c.start()
	leader, follower := c.leader(), c.follower()
	process := func(name string) []byte { return []byte(strings.Replace(bookingProcess, "booking", name, 1)) }
	for _, n := range c.nodes {
		n.write("processes/booking.yaml", process("applied"))
	}
	check(t, leader.succeeds("apply", "--wait"))
	c.stepDownTo(follower)
	for _, n := range c.nodes {
		n.write("processes/booking.yaml", process("unapplied"))
	}
	follower.stop()
	devstack.Eventually(t, readyWithin, func() error { return leader.shows("/v1/deployment", "process.applied") })
	leader.wantDeployed("process.applied", "unapplied")
}
