package natstest

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
)

// Cluster is a group of servers that replicate streams among themselves.
type Cluster struct {
	// Servers are its members. A stopped one keeps its data and ports.
	Servers []*Server

	routes map[[2]int]*faultproxy.Proxy // from one server to another; nil unless the cluster is divisible
}

// StartCluster starts a cluster of members servers, and stops it when the test ends.
func StartCluster(t testing.TB, members int) *Cluster {
	t.Helper()
	return startCluster(t, members, &Cluster{})
}

// StartDivisibleCluster is StartCluster with proxies between the servers, so that CutOff can be called.
func StartDivisibleCluster(t testing.TB, members int) *Cluster {
	t.Helper()
	return startCluster(t, members, &Cluster{routes: map[[2]int]*faultproxy.Proxy{}})
}

func startCluster(t testing.TB, members int, c *Cluster) *Cluster {
	t.Helper()
	var routes []*url.URL
	ports := freePorts(t, 2*members) // for routes, then for clients
	for _, port := range ports[:members] {
		routes = append(routes, &url.URL{Scheme: "nats", Host: fmt.Sprintf("127.0.0.1:%d", port)})
	}
	for i, port := range ports[:members] {
		s := &Server{t: t, opts: server.Options{
			Host: "127.0.0.1", Port: ports[members+i], NoLog: true, NoSigs: true, ServerName: fmt.Sprintf("n%d", i),
			JetStream: true, StoreDir: t.TempDir(), SyncAlways: true,
			Cluster: server.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: port}, Routes: routes,
		}}
		if c.routes != nil {
			c.routeThroughProxies(t, i, &s.opts)
		}
		s.Restart()
		t.Cleanup(s.Stop)
		c.Servers = append(c.Servers, s)
	}
	c.awaitLeader(t)
	return c
}

// routeThroughProxies gives a server a proxy for each of its routes. It advertises an address that refuses connections,
// so that the others find no way around the proxies.
func (c *Cluster) routeThroughProxies(t testing.TB, from int, opts *server.Options) {
	t.Helper()
	direct := opts.Routes
	opts.Routes = nil
	for to, route := range direct {
		proxy, err := faultproxy.New(route.Host)
		if err == nil && to == from {
			opts.Cluster.Advertise, err = proxy.Address(), proxy.Refuse()
		}
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { proxy.Close() })
		if to != from {
			c.routes[[2]int{from, to}] = proxy
			opts.Routes = append(opts.Routes, &url.URL{Scheme: "nats", Host: proxy.Address()})
		}
	}
}

// CutOff holds back all data between a server and the others, until heal is called. Clients still reach it.
func (c *Cluster) CutOff(s *Server) (heal func() error) {
	var cut []*faultproxy.Proxy
	for ends, proxy := range c.routes {
		if c.Servers[ends[0]] == s || c.Servers[ends[1]] == s {
			proxy.Hold(faultproxy.Both)
			cut = append(cut, proxy)
		}
	}
	return func() (err error) {
		for _, proxy := range cut {
			err = errors.Join(err, proxy.Heal())
		}
		return err
	}
}

// StreamLeader waits until a stream of the default account has a leader, and returns it.
func (c *Cluster) StreamLeader(t testing.TB, stream string) (leader *Server) {
	t.Helper()
	devstack.Eventually(t, time.Minute, func() error {
		for _, leader = range c.Servers {
			if leader.srv != nil && leader.srv.JetStreamIsStreamLeader(server.DEFAULT_GLOBAL_ACCOUNT, stream) {
				return nil
			}
		}
		return fmt.Errorf("stream %s has no leader", stream)
	})
	return leader
}

// awaitLeader returns when the cluster can place streams.
func (c *Cluster) awaitLeader(t testing.TB) {
	t.Helper()
	devstack.Eventually(t, time.Minute, func() error {
		for _, s := range c.Servers {
			if s.srv.JetStreamIsLeader() && len(s.srv.JetStreamClusterPeers()) == len(c.Servers) {
				return nil
			}
		}
		return errors.New("the nats cluster has no leader")
	})
}

// URL returns the addresses of all running members.
func (c *Cluster) URL() string {
	var urls []string
	for _, s := range c.Servers {
		if s.srv != nil {
			urls = append(urls, s.URL())
		}
	}
	return strings.Join(urls, ",")
}
