package e2e

import (
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lanternist/lanternist/internal/testing/devstack"
	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// fencesOfStores has the safeguards whose scenarios are in the packages pgstate and projectors.
var fencesOfStores = []sabotage.Safeguard{
	sabotage.FenceState, sabotage.FenceLock, sabotage.FencePostgres, sabotage.FenceRedis, sabotage.FenceSearch, sabotage.FenceFirst,
}

// happens reports whether a condition becomes true. With all safeguards it is expected to stay false, so the wait is
// shorter.
func happens(off []sabotage.Safeguard, condition func() bool) bool {
	patience := 10 * time.Second
	if len(off) > 0 {
		patience = time.Minute
	}
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(patience); !condition(); <-tick.C {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// relayOfReplacedLeader cuts a leader off from the state while its relay repeats an event. A webhook has no fence, so
// only the lease keeps that event from arriving after the later ones of the new leader.
func relayOfReplacedLeader(t *testing.T, off []sabotage.Safeguard) []string {
	var requests [2]atomic.Int64 // by node
	var refused atomic.Int64     // the node whose requests fail
	refused.Store(-1)
	c := installBooks(t, clusterOptions{off: off, more: `events: {consumers: {hook: {types: {books.updated: }, to: "${HOOK_URL}"}}}` + "\n"})
	for i, n := range c.nodes {
		hook := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			if requests[i].Add(1); refused.Load() == int64(i) {
				w.WriteHeader(http.StatusServiceUnavailable)
			}
		}))
		t.Cleanup(hook.Close)
		n.environment = append(n.environment, "HOOK_URL="+hook.URL)
	}
	sends := func(i int) {
		devstack.Eventually(t, readyWithin, func() error {
			if requests[i].Load() == 0 {
				return fmt.Errorf("node %s has sent nothing", c.nodes[i].name)
			}
			return nil
		})
	}
	c.start()
	c.stepDownTo(c.nodes[0])
	refused.Store(0)
	c.database.Exec("UPDATE books SET title = 'Sent' WHERE id = 1")
	sends(0)
	c.nodes[0].cut(toState)
	sends(1)
	allowed := requests[0].Load() + 1 // one request may be on its way
	if happens(off, func() bool { return requests[0].Load() > allowed }) {
		return []string{"the replaced leader keeps sending an event that the new one has delivered"}
	}
	return nil
}

// outdatedProcess kills the leader while the other node has an earlier definition of a process.
func outdatedProcess(t *testing.T, off []sabotage.Safeguard) []string {
	c := installJobs(t, clusterOptions{off: off})
	a, b := c.nodes[0], c.nodes[1]
	b.write("processes/booking.yaml", []byte(strings.Replace(bookingProcess, "'charge'", "'outdated'", 1)))
	a.start().ready()
	b.start()
	devstack.Eventually(t, readyWithin, func() error {
		_, err := b.roster()
		return err
	})
	a.kill()
	c.database.Exec("INSERT INTO jobs VALUES (1, 1)")
	if !happens(off, func() bool {
		r, _ := b.roster() // without an answer, there is no holder
		holder, _ := r.holder(sourceDuty)
		return holder == b.name
	}) {
		a.start()
	}
	if wrong := c.wrongEffects(1); wrong != "" {
		return []string{"the steps of job " + wrong}
	}
	return nil
}

// rewrittenUnderFollower changes all ids of a table without an event. The table has no key meanwhile, so the leader
// loads it again. The follower then takes over, and composes documents from its own mirror.
func rewrittenUnderFollower(t *testing.T, off []sabotage.Safeguard) (problems []string) {
	c := installBooks(t, clusterOptions{off: off, settings: []string{evolve, exitAtGap}}) // with these, a load rebuilds
	c.start()
	first := c.reach()
	c.database.Exec("ALTER TABLE books REPLICA IDENTITY FULL, DROP CONSTRAINT books_pkey, ALTER id TYPE int USING id + 1000")
	awaitLog(t, c.leader().last, "table is loaded again")
	c.database.Exec("ALTER TABLE books ADD PRIMARY KEY (id), REPLICA IDENTITY DEFAULT")
	var rebuilt map[string]int
	devstack.Eventually(t, readyWithin, func() error {
		rebuilt = c.reach()
		for projector, was := range first {
			if rebuilt[projector] == was {
				return fmt.Errorf("%s was not built again", projector)
			}
		}
		return nil
	})
	c.steady()
	c.stepDownTo(c.follower())
	c.database.Exec("UPDATE shelves SET name = name || '!'")
	if now := c.reach(); !maps.Equal(now, rebuilt) {
		problems = append(problems, fmt.Sprintf("the take-over changed the generations from %v to %v", rebuilt, now))
	}
	for _, difference := range c.comparison(booksTruth).Differences {
		problems = append(problems, difference.String())
	}
	return problems
}
