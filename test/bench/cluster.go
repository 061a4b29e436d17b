package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
)

// clusterPlan describes a cluster whose views are in Redis.
type clusterPlan struct {
	name    string // of slot and folders
	nodes   int
	views   []subject // of one table
	state   string    // URLs of the state's servers, separated by commas
	journal string    // further keys of the section journal
	section string    // further keys of the section cluster
	proxies bool      // each node reaches all services and is reached by others through proxies
}

// node is a daemon of a cluster.
type node struct {
	*daemon
	name    string
	proxies []*faultproxy.Proxy
}

// nodeName returns the name of the n-th node of a cluster.
func nodeName(n int) string { return string(rune('a' + n)) }

// cluster is several daemons of one deployment.
type cluster []*node

// startCluster starts a cluster. It returns when all nodes are ready, and the first one has built all views.
func (r *round) startCluster(ctx context.Context, p clusterPlan, env ...string) (c cluster, err error) {
	defer func() {
		if err != nil {
			err = errors.Join(err, c.close())
		}
	}()
	for i := range p.nodes {
		n := &node{name: nodeName(i), daemon: &daemon{round: r, sink: sinkRedis, views: len(p.views), env: env, dead: true}}
		c = append(c, n)
		if err := n.install(p); err != nil {
			return c, err
		}
		if err := n.start(ctx); err != nil {
			return c, err
		}
		if i > 0 {
			continue
		}
		if _, err := n.until(ctx, status.live); err != nil {
			return c, err
		}
	}
	_, err = c.steady(ctx)
	return c, err
}

// install writes the files of a node.
func (n *node) install(p clusterPlan) error {
	listen, err := harness.FreeAddress()
	if err != nil {
		return err
	}
	n.dir, n.base = filepath.Join(n.round.dir, p.name+"-"+n.name), "http://"+listen
	urls := []string{n.database.url, p.state, n.stack.Redis(), n.base}
	for i := 0; p.proxies && i < len(urls); i++ {
		if urls[i], err = n.throughProxies(urls[i]); err != nil {
			return err
		}
	}
	n.env = append(slices.Clone(n.env), "DATABASE_URL="+urls[0], "STATE_URL="+urls[1])
	cfg := fmt.Sprintf(`source: {url: "${DATABASE_URL}", slot: %s, publication: %s, tables: [%s]}
journal: {url: "${STATE_URL}", %s}
redis: {url: %q, prefix: %q}
http: {listen: %q}
cluster: {node: %s, address: %q, %s}
views: ["view-*.yaml"]
`, n.slot(p.name), p.name, p.views[0].Tables[0], p.journal, urls[2], n.prefix, listen, n.name, urls[3], p.section)
	errs := []error{os.MkdirAll(n.dir, 0o700), n.writeConfig(cfg)}
	for _, view := range p.views {
		errs = append(errs, n.writeView("view-"+view.Name+".yaml", view.in(sinkRedis)))
	}
	return errors.Join(errs...)
}

// throughProxies starts a proxy for each of some URLs, and returns the URLs of the proxies.
func (n *node) throughProxies(urls string) (string, error) {
	var through []string
	for address := range strings.SplitSeq(urls, ",") {
		u, err := url.Parse(address)
		if err != nil {
			return "", err
		}
		proxy, err := faultproxy.New(u.Host)
		if err != nil {
			return "", err
		}
		u.Host = proxy.Address()
		n.proxies, through = append(n.proxies, proxy), append(through, u.String())
	}
	return strings.Join(through, ","), nil
}

// stop shuts the nodes down in order, so that they write their profiles. The first node is last, so none takes over.
func (c cluster) stop() error {
	var errs []error
	for _, n := range slices.Backward(c) {
		errs = append(errs, n.stop())
	}
	return errors.Join(errs...)
}

// close kills the nodes, and closes their proxies. A node may be paused or cut off, so it is not stopped in order.
func (c cluster) close() error {
	var errs []error
	for _, n := range c {
		errs = append(errs, n.killIfRunning())
		for _, proxy := range n.proxies {
			errs = append(errs, proxy.Close())
		}
	}
	return errors.Join(errs...)
}

// roster is the part of /v1/cluster that is used here.
type roster struct {
	Leader string
	Nodes  []struct{ Ready bool }
	Duties []struct{ Name, Node string }
}

// holders returns the holder of each duty.
func (r roster) holders() map[string]string {
	all := map[string]string{}
	for _, d := range r.Duties {
		all[d.Name] = d.Node
	}
	return all
}

// rosterEvery is the pause between two reads of a roster.
const rosterEvery = 100 * time.Millisecond

// untilRoster reads the node's roster until done returns true.
func (n *node) untilRoster(ctx context.Context, done func(roster) bool) (roster, error) {
	for {
		var r roster
		body, code, err := get(ctx, n.base+"/v1/cluster")
		if err == nil && code == http.StatusOK { // otherwise it has not started yet
			if err := json.Unmarshal(body, &r); err != nil || done(r) {
				return r, err
			}
		}
		select {
		case <-time.After(rosterEvery):
		case <-n.process.Ended():
			return r, n.died()
		case <-ctx.Done():
			return r, fmt.Errorf("node %s has the roster %s: %w", n.name, body, context.Cause(ctx))
		}
	}
}

// steady waits until each node sees that all are ready, and returns the leader.
func (c cluster) steady(ctx context.Context) (leader *node, err error) {
	for _, n := range c {
		r, err := n.untilRoster(ctx, func(r roster) bool {
			return r.Leader != "" && len(r.Nodes) == len(c) && !slices.ContainsFunc(r.Nodes, func(n struct{ Ready bool }) bool { return !n.Ready })
		})
		if err != nil {
			return nil, err
		}
		leader = c[r.Leader[0]-'a']
	}
	return leader, nil
}
