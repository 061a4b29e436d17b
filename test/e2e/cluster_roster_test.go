package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/test/devstack"
)

// sourceDuty is the duty of the leader.
const sourceDuty = "source"

// roster is the part of /v1/cluster that the tests read.
type roster struct {
	Reachable bool
	Duties    []struct {
		Name, Node string
		Term       uint64
		Held       bool
	}
	Nodes []struct {
		Name, Waiting string
		Ready         bool
	}
}

// holder returns the node that holds a duty, and the term. The node is "" if the duty is free, or its holder is dead.
func (r roster) holder(duty string) (node string, term uint64) {
	for _, d := range r.Duties {
		switch {
		case d.Name == duty && d.Held:
			return d.Node, d.Term
		case d.Name == duty:
			return "", d.Term
		}
	}
	return "", 0
}

// ready returns an error unless a node is alive and can take a duty.
func (r roster) ready(name string) error {
	for _, n := range r.Nodes {
		if n.Name == name && n.Ready {
			return nil
		}
	}
	return fmt.Errorf("node %s is not ready: %+v", name, r.Nodes)
}

// roster returns the cluster as the node sees it.
func (n *node) roster() (r roster, err error) {
	n.last.alive()
	ctx, cancel := context.WithTimeout(n.t.Context(), 5*time.Second)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, n.base+"/v1/cluster", nil)
	if err != nil {
		return r, err
	}
	n.authorize(request)
	response, err := client.Do(request)
	if err != nil {
		return r, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return r, fmt.Errorf("/v1/cluster of node %s: %s", n.name, response.Status)
	}
	if err := json.NewDecoder(response.Body).Decode(&r); err != nil || !r.Reachable {
		return roster{}, errors.Join(fmt.Errorf("node %s has no current roster", n.name), err)
	}
	return r, nil
}

// running returns the nodes that are started and not paused, except some.
func (c *testCluster) running(except ...*node) []*node {
	return slices.DeleteFunc(slices.Clone(c.nodes), func(n *node) bool { return !n.up || n.paused || slices.Contains(except, n) })
}

// holder waits until a running node holds a duty, and returns it. The nodes in except are neither asked nor accepted.
func (c *testCluster) holder(duty string, except ...*node) (found *node) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		var name string
		var newest uint64
		var errs []error
		nodes := c.running(except...)
		for _, n := range nodes {
			r, err := n.roster()
			if holder, term := r.holder(duty); term > newest || term == newest && holder != "" {
				name, newest = holder, term
			}
			errs = append(errs, err)
		}
		i := slices.IndexFunc(nodes, func(n *node) bool { return n.name == name })
		if i < 0 {
			return errors.Join(append(errs, fmt.Errorf("%s is held by %q in term %d", duty, name, newest))...)
		}
		found = nodes[i]
		return nil
	})
	return found
}

// leader waits until a running node other than those in except is the leader. On a loaded machine the leader can
// change at any time, so tests must not assume that it stays.
func (c *testCluster) leader(except ...*node) *node {
	c.t.Helper()
	if c.options.alone {
		return c.nodes[0]
	}
	return c.holder(sourceDuty, except...)
}

// follower returns a running node that is not the leader.
func (c *testCluster) follower() *node {
	c.t.Helper()
	return c.running(c.leader())[0]
}

// start starts the first node, and the others when it is ready. It returns when all are ready.
func (c *testCluster) start() {
	c.t.Helper()
	c.nodes[0].start().ready()
	for _, n := range c.nodes[1:] {
		n.start()
	}
	c.steady()
}

// steady waits until all running nodes are ready and name the same leader.
func (c *testCluster) steady() {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		if c.options.alone {
			return nil
		}
		terms := map[uint64]bool{}
		for _, asked := range c.running() {
			r, err := asked.roster()
			holder, term := r.holder(sourceDuty)
			for _, n := range c.running() {
				err = errors.Join(err, r.ready(n.name))
			}
			if err != nil {
				return fmt.Errorf("node %s, which sees the leader %q in term %d: %w", asked.name, holder, term, err)
			}
			if terms[term] = true; holder == "" || len(terms) > 1 {
				return fmt.Errorf("node %s sees the leader %q in term %d", asked.name, holder, term)
			}
		}
		return nil
	})
	for _, n := range c.running() {
		n.last.ready()
		n.setServing(true)
	}
}

// reach waits until every running node answers reads with a token for all that is committed. It then waits until every
// projector has reached the token, and runs without an error or a build. It returns the live generations.
func (c *testCluster) reach() (generations map[string]int) {
	c.t.Helper()
	token := c.position()
	for _, n := range c.running() {
		for _, view := range c.views {
			n.last.reachIn("/v1/views/"+view+"/none", token)
		}
	}
	devstack.Eventually(c.t, reachWithin, func() error {
		var s status
		if err := c.leader().get("/v1/status", &s); err != nil {
			return err
		}
		for _, p := range s.Projectors {
			if p.State != "running" || p.Error != "" || p.Build != nil || p.Generation > 0 && parseLSN(c.t, p.LSN) < parseLSN(c.t, token) {
				return fmt.Errorf("%s is %s at %s, want %s; build %+v: %s", p.Projector, p.State, p.LSN, token, p.Build, p.Error)
			}
		}
		generations = s.generations()
		for _, view := range c.views {
			for sink := range c.sinks() {
				if generations[view+"."+sink] == 0 {
					return fmt.Errorf("%s has no generation in %s: %v", view, sink, generations)
				}
			}
		}
		return nil
	})
	return generations
}

// sinks returns the function that reads a view's documents, for each sink. Every view must be in all sinks.
func (c *testCluster) sinks() map[string]func(view string) documents {
	sinks := map[string]func(string) documents{"postgres": c.postgresDocuments, "cache": c.cacheDocuments}
	if c.options.search {
		sinks["search"] = c.searchDocuments
	}
	return sinks
}

// comparison compares the documents of all views in all sinks with the truth. Nothing may write meanwhile.
func (c *testCluster) comparison(truth func(view string) string) (result shop.Comparison) {
	c.t.Helper()
	stored := map[string]map[string]shop.Documents{}
	for _, view := range c.views {
		stored[view] = map[string]shop.Documents{}
		for sink, read := range c.sinks() {
			stored[view][sink] = read(view)
		}
	}
	conn := c.database.Conn(c.t.Context())
	defer conn.Close(c.t.Context())
	check(c.t, pgx.BeginFunc(c.t.Context(), conn, func(tx pgx.Tx) (err error) {
		result, err = shop.CompareWith(c.t.Context(), tx, truth, stored)
		return err
	}))
	return result
}

// compare fails the test unless comparison finds documents, and no difference. It returns their number.
func (c *testCluster) compare(truth func(view string) string) int {
	c.t.Helper()
	result := c.comparison(truth)
	if !result.Equal() || result.Compared == 0 {
		c.t.Errorf("%d documents compared: %d different, %d missing, %d extra: %v",
			result.Compared, result.Different, result.Missing, result.Extra, result.Differences)
	}
	return result.Compared
}

// holdLeader makes the leader wait at a fault point, and returns it. provoke makes a node reach the point; may be nil.
func (c *testCluster) holdLeader(place string, provoke func(*node)) (held *node) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		if held != nil && held.isHeld(place) {
			return nil
		}
		if leader := c.leader(); leader != held {
			if held != nil {
				held.unhold(place)
			}
			held = leader
			held.hold(place)
			if provoke != nil {
				provoke(held)
			}
		}
		return fmt.Errorf("node %s has not reached %s", held.name, place)
	})
	return held
}

// stepDownTo makes a node the leader. The request is sent to that node.
func (c *testCluster) stepDownTo(n *node, args ...string) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error { // on a loaded machine, a node is not always ready
		if c.leader() == n {
			return nil
		}
		return n.succeeds(append([]string{"step-down", "--to", n.name}, args...)...)
	})
}
