package redisstack

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/devstack"
)

const (
	shardCount = 3
	hashSlots  = 16384
)

// Cluster starts three primaries with one replica each. They end with the test. It needs Redis 7 or newer.
func Cluster(t testing.TB) *Group {
	t.Helper()
	g, err := startCluster(t.Context(), t)
	if err != nil {
		t.Fatalf("start Redis Cluster: %v", err)
	}
	return g
}

func startCluster(ctx context.Context, t testing.TB) (*Group, error) {
	g := &Group{}
	g.promote = g.promoteInCluster
	for i := range shardCount {
		s := startShard(t, i, true)
		if err := s.primary.client.ClusterAddSlotsRange(ctx, i*hashSlots/shardCount, (i+1)*hashSlots/shardCount-1).Err(); err != nil {
			return nil, err
		}
		g.shards = append(g.shards, s)
	}
	members := g.members()
	for i, m := range members {
		g.addrs = append(g.addrs, m.addr())
		err := m.client.Do(ctx, "CLUSTER", "SET-CONFIG-EPOCH", i+1).Err()
		for _, other := range members[:i] {
			err = errors.Join(err, m.client.Do(ctx, "CLUSTER", "MEET", "127.0.0.1", other.ports[0], other.ports[1]).Err())
		}
		if err != nil {
			return nil, fmt.Errorf("join the cluster: %w", err)
		}
	}
	g.url = "redis+cluster://" + g.addrs[0] + "?addr=" + strings.Join(g.addrs[1:], "&addr=")
	for _, s := range g.shards {
		if err := devstack.Poll(ctx, "a node to become a replica", s.replicateInCluster); err != nil {
			return nil, err
		}
		if err := s.awaitReplica(ctx); err != nil {
			return nil, err
		}
	}
	return g, g.awaitAgreement(ctx, nil)
}

func (g *Group) members() (all []*member) {
	for _, s := range g.shards {
		all = append(all, s.primary, s.replica)
	}
	return all
}

func (s *shard) replicateInCluster(ctx context.Context) error {
	id, err := s.primary.client.Do(ctx, "CLUSTER", "MYID").Text()
	if err != nil {
		return err
	}
	return s.replica.client.ClusterReplicate(ctx, id).Err()
}

func (g *Group) promoteInCluster(ctx context.Context, s *shard) error {
	if err := s.primary.client.Do(ctx, "CLUSTER", "FAILOVER", "TAKEOVER").Err(); err != nil {
		return fmt.Errorf("promote the replica: %w", err)
	}
	return g.awaitAgreement(ctx, s.replica)
}

// awaitAgreement blocks until every node, except one that is down, serves requests and knows all primaries.
func (g *Group) awaitAgreement(ctx context.Context, down *member) error {
	return devstack.Poll(ctx, "the nodes of Redis to agree", func(ctx context.Context) error {
		for _, m := range g.members() {
			if m == down {
				continue
			}
			info, ranges := m.client.ClusterInfo(ctx), m.client.ClusterSlots(ctx) //nolint:staticcheck // the client under test uses this command
			if err := errors.Join(info.Err(), ranges.Err()); err != nil {
				return err
			}
			if !strings.Contains(info.Val(), "cluster_state:ok") {
				return fmt.Errorf("%s serves no requests", m.name)
			}
			for _, s := range g.shards {
				if !slices.ContainsFunc(ranges.Val(), func(r redis.ClusterSlot) bool { return r.Nodes[0].Addr == s.primary.addr() }) {
					return fmt.Errorf("%s does not know that %s is a primary", m.name, s.primary.name)
				}
			}
		}
		return nil
	})
}
