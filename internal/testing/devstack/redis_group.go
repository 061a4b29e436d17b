package devstack

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"strings"
	"sync"

	"github.com/redis/go-redis/v9"
)

// RedisGroup is a Redis with replicas: see [RedisSentinel] and [RedisCluster]. It fails over only on request, so a
// busy machine causes no failover.
type RedisGroup struct {
	url   string
	addrs []string
	// promote makes the primary of a shard, which was its replica until now, accept writes and tells the others.
	promote func(context.Context, *redisShard) error

	mu     sync.Mutex // held during a failover
	shards []*redisShard
}

type redisShard struct{ primary, replica *redisMember }

// redisMember is one server of a group.
type redisMember struct {
	redisServer
	client  *redis.Client
	follows *redisMember // the primary that the server replicates when it starts; nil in a cluster
}

// URL returns the value of the setting redis.url. It stays the same.
func (g *RedisGroup) URL() string { return g.url }

// Addrs returns the addresses of the sentinels, or of the nodes of a cluster.
func (g *RedisGroup) Addrs() []string { return g.addrs }

// Shards returns the number of primaries.
func (g *RedisGroup) Shards() int { return len(g.shards) }

// Failover kills each primary and promotes its replica. It returns when the old primaries are replicas. If lose is not
// nil, it is called first, and no write reaches the replicas from then on.
func (g *RedisGroup) Failover(ctx context.Context, lose func() error) error {
	return g.failover(ctx, g.shards, lose)
}

// FailoverShard is like Failover for one primary. They are numbered from 0.
func (g *RedisGroup) FailoverShard(ctx context.Context, shard int, lose func() error) error {
	return g.failover(ctx, g.shards[shard:shard+1], lose)
}

func (g *RedisGroup) failover(ctx context.Context, shards []*redisShard, lose func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range shards {
		if err := s.awaitReplica(ctx); err != nil {
			return err
		}
	}
	var loseErr error
	if lose != nil {
		for _, s := range shards {
			// With a password that the primary refuses, the replica cannot connect again.
			r := s.replica.client
			if err := errors.Join(r.ConfigSet(ctx, "masterauth", "wrong").Err(), r.ClientKillByFilter(ctx, "TYPE", "master").Err()); err != nil {
				return fmt.Errorf("disconnect the replica: %w", err)
			}
		}
		loseErr = lose()
	}
	for _, s := range shards {
		if err := g.swap(ctx, s); err != nil {
			return errors.Join(loseErr, err)
		}
	}
	return loseErr
}

// swap kills the primary of a shard, and starts it again as the replica.
func (g *RedisGroup) swap(ctx context.Context, s *redisShard) error {
	if err := s.primary.kill(); err != nil {
		return err
	}
	s.primary, s.replica = s.replica, s.primary
	if err := g.promote(ctx, s); err != nil {
		return err
	}
	if err := s.replica.start(ctx); err != nil {
		return err
	}
	return s.awaitReplica(ctx)
}

// awaitReplica blocks until the replica has everything that the primary has now.
func (s *redisShard) awaitReplica(ctx context.Context) error {
	_, want, err := s.primary.replication(ctx)
	if err != nil {
		return err
	}
	return poll(ctx, "the replica of Redis", func(ctx context.Context) error {
		link, got, err := s.replica.replication(ctx)
		if err == nil && (link != "up" || got < want) {
			return fmt.Errorf("its link is %q, at offset %d of %d", link, got, want)
		}
		return err
	})
}

// replication returns the state of the link to the primary, and the replication offset.
func (m *redisMember) replication(ctx context.Context) (link string, offset int64, err error) {
	info := m.client.InfoMap(ctx, "replication")
	if err := info.Err(); err != nil {
		return "", 0, err
	}
	offset, err = strconv.ParseInt(info.Item("Replication", "master_repl_offset"), 10, 64)
	return info.Item("Replication", "master_link_status"), offset, err
}

func (m *redisMember) addr() string { return loopback(m.fixed[0]) }
func (m *redisMember) port() string { return strconv.Itoa(m.fixed[0]) }

// newRedisMember starts a server with a configuration file that has the lines.
func newRedisMember(ctx context.Context, h *host, name string, clustered bool, lines []string, args ...string) (*redisMember, error) {
	binary, err := exec.LookPath("redis-server")
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	dir, err := h.subdir(name)
	if err != nil {
		return nil, err
	}
	file, err := h.write(dir, "redis.conf", strings.Join(lines, "\n")+"\n")
	if err != nil {
		return nil, err
	}
	m := &redisMember{}
	m.redisServer, err = startRedis(ctx, h, binary, dir, clustered, func() []string {
		all := append([]string{file}, args...)
		if m.follows != nil {
			// A sentinel makes the server rewrite its file, which may then have the wrong password.
			all = append(all, "--replicaof", "127.0.0.1", m.follows.port(), "--masterauth", "")
		}
		return all
	})
	if err != nil {
		return nil, err
	}
	m.client = redis.NewClient(&redis.Options{Addr: m.addr(), Protocol: 2})
	return m, h.atClose(m.client.Close)
}

// newRedisShard starts two servers that do not replicate yet.
func newRedisShard(ctx context.Context, h *host, number int, clustered bool) (*redisShard, error) {
	lines := []string{`save ""`, "repl-diskless-sync-delay 0", "cluster-replica-no-failover yes", "cluster-allow-replica-migration no"}
	primary, err := newRedisMember(ctx, h, fmt.Sprintf("redis-%da", number), clustered, lines)
	if err != nil {
		return nil, err
	}
	replica, err := newRedisMember(ctx, h, fmt.Sprintf("redis-%db", number), clustered, lines)
	return &redisShard{primary, replica}, err
}
