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

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// happens reports whether a condition becomes true within ten seconds. Tests expect it to stay false.
func happens(condition func() bool) bool {
	tick := time.NewTicker(50 * time.Millisecond)
	defer tick.Stop()
	for end := time.Now().Add(10 * time.Second); !condition(); <-tick.C {
		if time.Now().After(end) {
			return false
		}
	}
	return true
}

// TestReplacedLeaderStopsItsRelay cuts a leader off from the state while its relay repeats an event. A webhook has no
// fence, so only the lease keeps that event from arriving after the later ones of the new leader.
func TestReplacedLeaderStopsItsRelay(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	var requests [2]atomic.Int64 // by node
	var refused atomic.Int64     // the node whose requests fail
	refused.Store(-1)
	c := installBooks(t, clusterOptions{more: `events: {consumers: {hook: {types: {books.updated: }, to: "${HOOK_URL}"}}}` + "\n"})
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
	if happens(func() bool { return requests[0].Load() > allowed }) {
		t.Error("the replaced leader keeps sending an event that the new one has delivered")
	}
}

// TestNodeWithOutdatedProcessDoesNotLead kills the leader while the other node has an earlier definition of a process.
func TestNodeWithOutdatedProcessDoesNotLead(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	c := installJobs(t, clusterOptions{})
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
	if happens(func() bool {
		r, _ := b.roster() // without an answer, there is no holder
		holder, _ := r.holder(sourceDuty)
		return holder == b.name
	}) {
		t.Fatal("the node with other settings has taken the source")
	}
	a.start()
	if wrong := c.wrongEffects(1); wrong != "" {
		t.Error("the steps of job " + wrong)
	}
}

// TestFollowerLoadsRewrittenTable changes all ids of a table without an event. The table has no key meanwhile, so the
// leader loads it again. The follower then takes over, and composes documents from its own mirror.
func TestFollowerLoadsRewrittenTable(t *testing.T) {
	testplan.Subject(t, "cluster/changes")
	t.Parallel()
	c := installBooks(t, clusterOptions{settings: []string{evolve}})
	c.start()
	first := c.reach()
	c.database.Exec("ALTER TABLE books REPLICA IDENTITY FULL, DROP CONSTRAINT books_pkey, ALTER id TYPE int USING id + 1000")
	awaitLog(t, c.leader().last, "table is loaded again")
	c.database.Exec("ALTER TABLE books ADD PRIMARY KEY (id), REPLICA IDENTITY DEFAULT")
	c.reach()
	c.steady()
	c.stepDownTo(c.follower())
	c.database.Exec("UPDATE shelves SET name = name || '!'")
	if now := c.reach(); !maps.Equal(now, first) {
		t.Errorf("the generations have changed from %v to %v", first, now)
	}
	for _, difference := range c.comparison(booksTruth).Differences {
		t.Error(difference.String())
	}
}
