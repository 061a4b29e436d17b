package e2e

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/natsproc"
)

// The backends that store the state of a cluster.
const (
	inPostgres  = "postgres"
	onJetStream = "jetstream"
)

// clusterOptions configure a cluster. The zero value is two nodes, with the state in Postgres and with Postgres and
// Redis as sinks.
type clusterOptions struct {
	backend  string
	nodes    int
	alone    bool // one daemon without the section cluster
	servers  int  // of NATS; default 1
	ownState bool // the state is not in the source, but on its own server, which can be restarted
	search   bool // Elasticsearch is a sink, too

	database *devstack.Database // the source; default: a new one
	source   string             // URL behind the nodes' proxies, if it is not the database's own

	tables      []string
	views       map[string][]byte // name → YAML
	files       map[string][]byte // further files of each node
	settings    []string          // further ones of the section source
	section     string            // further keys of the section cluster, such as "views: {ledger: b}"
	more        string            // YAML of further sections
	environment []string
}

// testCluster is a deployment on several nodes. Its installation has the services without proxies, and the folder and
// address of the first node.
type testCluster struct {
	*installation
	options clusterOptions
	nodes   []*node // named a, b, c

	stateServer *devstack.Server  // with ownState
	natsServers *natsproc.Cluster // on JetStream
}

// installCluster writes the files of all nodes. It starts no daemon.
func installCluster(t *testing.T, o clusterOptions) *testCluster {
	t.Helper()
	if o.database == nil {
		o.database = devstack.Postgres(t)
	}
	o.backend, o.nodes, o.source = cmp.Or(o.backend, inPostgres), cmp.Or(o.nodes, 2), cmp.Or(o.source, o.database.URL())
	if o.alone {
		o.nodes = 1
	}
	space := redisstack.Keys(t)
	c := &testCluster{options: o, installation: &installation{
		t: t, database: o.database, slot: o.database.Name(), cache: space.URL(), cachePrefix: space.Prefix(),
	}}
	if o.search {
		search := devstack.Elasticsearch(t)
		c.search, c.searchPrefix = search.URL(), search.Prefix()
	}
	c.startState()
	for n := range o.nodes {
		c.nodes = append(c.nodes, c.newNode(string(rune('a'+n))))
	}
	first := c.nodes[0]
	c.dir, c.file, c.base, c.environment = first.dir, first.file, first.base, first.environment
	c.writeFiles()
	return c
}

// startState starts the backend.
func (c *testCluster) startState() {
	switch o := c.options; {
	case o.backend == onJetStream:
		ctx, cancel := context.WithTimeout(c.t.Context(), readyWithin)
		defer cancel()
		var err error
		c.natsServers, err = natsproc.Start(ctx, c.t.TempDir(), cmp.Or(o.servers, 1))
		check(c.t, err)
		c.t.Cleanup(func() { check(c.t, c.natsServers.Close()) })
		c.state = c.natsServers.URL()
	case o.ownState:
		c.stateServer = devstack.PostgresServer(c.t, servers.PostgresOptions{})
		c.state = c.stateServer.URL()
	default:
		c.state = c.database.URL()
	}
}

// newNode creates the folder and the proxies of a node. Its environment has all that differs between nodes.
func (c *testCluster) newNode(name string) *node {
	t := c.t
	binary := harness.Binary(t)
	in := *c.installation
	in.dir, in.base = t.TempDir(), "http://"+harness.Address(t)
	in.file = filepath.Join(in.dir, "lanternist.yaml")
	n := &node{
		pausable: &pausable{installation: &in, binary: binary, holds: t.TempDir()},
		name:     name, owner: t, proxies: map[nodePath][]*faultproxy.Proxy{},
	}
	through := func(to nodePath, services ...string) string {
		var urls []string
		for _, service := range services {
			p := proxyTo(t, service)
			n.proxies[to], urls = append(n.proxies[to], p), append(urls, throughProxy(t, service, p))
		}
		return strings.Join(urls, ",")
	}
	in.environment = slices.Concat(os.Environ(), []string{
		"GORACE=halt_on_error=1", faultpoint.VariableClock + "=" + n.clockFile(),
		"NODE=" + name, "LISTEN=" + strings.TrimPrefix(in.base, "http://"), "ADDRESS=" + through(fromNodes, in.base),
		"DATABASE_URL=" + through(toSource, c.options.source), "STATE_URL=" + through(toState, strings.Split(c.state, ",")...),
		"VIEWS_URL=" + through(toSinks, c.database.URL()), "REDIS_URL=" + through(toSinks, c.cache),
	}, c.options.environment)
	if c.options.search {
		in.environment = append(in.environment, "SEARCH_URL="+through(toSinks, c.search))
	}
	return n
}

// writeFiles gives all nodes the files that the options describe.
func (c *testCluster) writeFiles() {
	c.t.Helper()
	c.views = nil
	for name := range c.options.views {
		c.views = append(c.views, name)
	}
	slices.Sort(c.views)
	for _, n := range c.nodes {
		n.views = c.views
		n.write("lanternist.yaml", c.configurationFile())
		for name, text := range c.options.views {
			n.put(name, string(text))
		}
		for name, text := range c.options.files {
			n.write(name, text)
		}
	}
}

func (c *testCluster) configurationFile() []byte {
	o := c.options
	text := fmt.Appendf(nil, `source:
  url: ${DATABASE_URL}
  slot: %[1]s
  publication: %[1]s
  tables: [%[2]s]
  batch_bytes: 64KiB
  %[4]s
postgres: {url: "${VIEWS_URL}"}
redis: {url: "${REDIS_URL}", prefix: %[3]q}
http: {listen: "${LISTEN}", read_timeout: 60s} # a machine that is overloaded is no wrong answer
projectors: {backoff_max: 1s}
views: [views/*.yaml]
`, c.slot, strings.Join(o.tables, ", "), c.cachePrefix, strings.Join(o.settings, "\n  "))
	if o.backend == onJetStream {
		text = fmt.Appendf(text, "journal: {url: \"${STATE_URL}\", stream: %s, replicas: %d}\n", natsStream, len(c.natsServers.Servers))
	} else {
		text = append(text, "journal: {url: \"${STATE_URL}\"}\n"...)
	}
	if o.search {
		text = fmt.Appendf(text, "elasticsearch: {url: \"${SEARCH_URL}\", prefix: %q}\n", c.searchPrefix)
	}
	if !o.alone {
		text = fmt.Appendf(text, "cluster: {node: \"${NODE}\", address: \"${ADDRESS}\", %s}\n", o.section)
	}
	return append(text, o.more...)
}

// reportTo makes the methods of the cluster and of its nodes fail a subtest, until it ends.
func (c *testCluster) reportTo(t *testing.T) {
	set := func(t *testing.T) {
		c.t = t
		for _, n := range c.nodes {
			n.t = t
		}
	}
	parent := c.t
	set(t)
	t.Cleanup(func() { set(parent) })
}
