package natstest

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/nats-io/nats-server/v2/server"

	"github.com/lanternist/lanternist/internal/testing/devstack"
)

// Cluster is a group of servers that replicate streams among themselves.
type Cluster struct {
	// Servers are its members. A stopped one keeps its data and ports.
	Servers []*Server
}

// StartCluster starts a cluster of members servers, and stops it when the test ends.
func StartCluster(t testing.TB, members int) *Cluster {
	t.Helper()
	c := &Cluster{}
	var routes []*url.URL
	for range members {
		routes = append(routes, &url.URL{Scheme: "nats", Host: fmt.Sprintf("127.0.0.1:%d", freePort(t))})
	}
	for i, route := range routes {
		var port int
		if _, err := fmt.Sscan(route.Port(), &port); err != nil {
			t.Fatal(err)
		}
		s := &Server{t: t, opts: server.Options{
			Host: "127.0.0.1", Port: server.RANDOM_PORT, NoLog: true, NoSigs: true, ServerName: fmt.Sprintf("n%d", i),
			JetStream: true, StoreDir: t.TempDir(), SyncAlways: true,
			Cluster: server.ClusterOpts{Name: "test", Host: "127.0.0.1", Port: port}, Routes: routes,
		}}
		s.Restart()
		t.Cleanup(s.Stop)
		c.Servers = append(c.Servers, s)
	}
	c.awaitLeader(t)
	return c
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
