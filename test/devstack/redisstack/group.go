package redisstack

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/devstack"
)

// Group is a Redis with replicas: see [Sentinel] and [Cluster]. It fails over only on request, so a
// busy machine causes no failover.
type Group struct {
	url   string
	addrs []string
	// promote makes the primary of a shard, which was its replica until now, accept writes and tells the others.
	promote func(context.Context, *shard) error

	mu     sync.Mutex // held during a failover
	shards []*shard
}

type shard struct{ primary, replica *member }

// member is one server of a group.
type member struct {
	*devstack.OwnServer
	name    string
	ports   []int
	client  *redis.Client
	follows *member // the primary that the server replicates when it starts; nil in a cluster
}

// URL returns the value of the setting redis.url. It stays the same.
func (g *Group) URL() string { return g.url }

// Addrs returns the addresses of the sentinels, or of the nodes of a cluster.
func (g *Group) Addrs() []string { return g.addrs }

// Shards returns the number of primaries.
func (g *Group) Shards() int { return len(g.shards) }

// Failover kills each primary and promotes its replica. It returns when the old primaries are replicas. If lose is not
// nil, it is called first, and no write reaches the replicas from then on.
func (g *Group) Failover(ctx context.Context, lose func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.shards {
		if err := s.awaitReplica(ctx); err != nil {
			return err
		}
	}
	var loseErr error
	if lose != nil {
		for _, s := range g.shards {
			// With a password that the primary refuses, the replica cannot connect again.
			r := s.replica.client
			if err := errors.Join(r.ConfigSet(ctx, "masterauth", "wrong").Err(), r.ClientKillByFilter(ctx, "TYPE", "master").Err()); err != nil {
				return fmt.Errorf("disconnect the replica: %w", err)
			}
		}
		loseErr = lose()
	}
	for _, s := range g.shards {
		if err := g.swap(ctx, s); err != nil {
			return errors.Join(loseErr, err)
		}
	}
	return loseErr
}

// swap kills the primary of a shard, and starts it again as the replica.
func (g *Group) swap(ctx context.Context, s *shard) error {
	if err := s.primary.Kill(); err != nil {
		return err
	}
	s.primary, s.replica = s.replica, s.primary
	if err := g.promote(ctx, s); err != nil {
		return err
	}
	if err := s.replica.Start(ctx); err != nil {
		return err
	}
	return s.awaitReplica(ctx)
}

// awaitReplica blocks until the replica has everything that the primary has now.
func (s *shard) awaitReplica(ctx context.Context) error {
	_, want, err := s.primary.replication(ctx)
	if err != nil {
		return err
	}
	return devstack.Poll(ctx, "the replica of Redis", func(ctx context.Context) error {
		link, got, err := s.replica.replication(ctx)
		if err == nil && (link != "up" || got < want) {
			return fmt.Errorf("its link is %q, at offset %d of %d", link, got, want)
		}
		return err
	})
}

// replication returns the state of the link to the primary, and the replication offset.
func (m *member) replication(ctx context.Context) (link string, offset int64, err error) {
	info := m.client.InfoMap(ctx, "replication")
	if err := info.Err(); err != nil {
		return "", 0, err
	}
	offset, err = strconv.ParseInt(info.Item("Replication", "master_repl_offset"), 10, 64)
	return info.Item("Replication", "master_link_status"), offset, err
}

func (m *member) addr() string { return "127.0.0.1:" + m.port() }
func (m *member) port() string { return strconv.Itoa(m.ports[0]) }

// startMember starts a server with a configuration file that has the lines.
func startMember(t testing.TB, name string, clustered bool, lines []string, args ...string) *member {
	t.Helper()
	m := &member{name: name}
	m.OwnServer = devstack.OwnRedis(t, name, clustered, lines, func() []string {
		if m.follows == nil {
			return args
		}
		// A sentinel makes the server rewrite its file, which may then have the wrong password.
		return []string{"--replicaof", "127.0.0.1", m.follows.port(), "--masterauth", ""}
	})
	m.ports = m.Ports()
	m.client = redis.NewClient(&redis.Options{Addr: m.addr(), Protocol: 2})
	t.Cleanup(func() {
		if err := m.client.Close(); err != nil {
			t.Errorf("close the client of %s: %v", name, err)
		}
	})
	return m
}

// startShard starts two servers that do not replicate yet.
func startShard(t testing.TB, number int, clustered bool) *shard {
	t.Helper()
	lines := []string{`save ""`, "repl-diskless-sync-delay 0", "cluster-replica-no-failover yes", "cluster-allow-replica-migration no"}
	return &shard{
		primary: startMember(t, fmt.Sprintf("redis-%da", number), clustered, lines),
		replica: startMember(t, fmt.Sprintf("redis-%db", number), clustered, lines),
	}
}
