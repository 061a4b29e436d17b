package redisstack

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// MasterName is the name under which the sentinel of [Sentinel] knows its primary.
const MasterName = "main"

// Sentinel starts a primary, a replica and a sentinel. They end with the test.
func Sentinel(t testing.TB) *Group {
	t.Helper()
	g, err := startSentinel(t.Context(), t)
	if err != nil {
		t.Fatalf("start Redis Sentinel: %v", err)
	}
	return g
}

func startSentinel(ctx context.Context, t testing.TB) (*Group, error) {
	s := startShard(t, 0, false)
	if err := s.replica.client.Do(ctx, "REPLICAOF", "127.0.0.1", s.primary.port()).Err(); err != nil {
		return nil, err
	}
	if err := s.awaitReplica(ctx); err != nil {
		return nil, err
	}
	sentinel := startMember(t, "sentinel", false, []string{
		"sentinel monitor " + MasterName + " 127.0.0.1 " + s.primary.port() + " 1",
		"sentinel down-after-milliseconds " + MasterName + " 60000",
	}, "--sentinel")
	// The sentinel learns of the replica from the primary, so that must happen before the primary is killed.
	err := devstack.Poll(ctx, "the sentinel", func(ctx context.Context) error {
		replicas, err := sentinel.client.Do(ctx, "SENTINEL", "REPLICAS", MasterName).Slice()
		if err == nil && len(replicas) == 0 {
			return errors.New("it knows no replica")
		}
		return err
	})
	return &Group{
		url:     "redis+sentinel://" + sentinel.addr() + "?master_name=" + MasterName,
		addrs:   []string{sentinel.addr()},
		shards:  []*shard{s},
		promote: sentinel.promoteAsSentinel,
	}, err
}

func (m *member) promoteAsSentinel(ctx context.Context, s *shard) error {
	s.replica.follows = s.primary
	err := devstack.Poll(ctx, "the sentinel to begin a failover", func(ctx context.Context) error {
		return m.client.Do(ctx, "SENTINEL", "FAILOVER", MasterName).Err()
	})
	if err != nil {
		return err
	}
	return devstack.Poll(ctx, "the sentinel to end the failover", func(ctx context.Context) error {
		fields, err := m.client.Do(ctx, "SENTINEL", "MASTER", MasterName).StringSlice()
		if err != nil {
			return err
		}
		for i := 0; i+1 < len(fields); i += 2 {
			if fields[i] == "port" && fields[i+1] == s.primary.port() {
				return nil
			}
		}
		return fmt.Errorf("its primary is %v", fields)
	})
}
