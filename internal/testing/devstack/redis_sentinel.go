package devstack

import (
	"context"
	"errors"
	"fmt"
	"testing"
)

// RedisMasterName is the name under which the sentinel of [RedisSentinel] knows its primary.
const RedisMasterName = "main"

// RedisSentinel starts a primary, a replica and a sentinel. They end with the test.
func RedisSentinel(t testing.TB) *RedisGroup {
	t.Helper()
	return forTest(t, "Redis Sentinel", newRedisSentinel)
}

func newRedisSentinel(ctx context.Context, h *host, _ *cache) (*RedisGroup, error) {
	s, err := newRedisShard(ctx, h, 0, false)
	if err != nil {
		return nil, err
	}
	if err := s.replica.client.Do(ctx, "REPLICAOF", "127.0.0.1", s.primary.port()).Err(); err != nil {
		return nil, err
	}
	if err := s.awaitReplica(ctx); err != nil {
		return nil, err
	}
	sentinel, err := newRedisMember(ctx, h, "sentinel", false, []string{
		"sentinel monitor " + RedisMasterName + " 127.0.0.1 " + s.primary.port() + " 1",
		"sentinel down-after-milliseconds " + RedisMasterName + " 60000",
	}, "--sentinel")
	if err != nil {
		return nil, err
	}
	// The sentinel learns of the replica from the primary, so that must happen before the primary is killed.
	err = poll(ctx, "the sentinel", func(ctx context.Context) error {
		replicas, err := sentinel.client.Do(ctx, "SENTINEL", "REPLICAS", RedisMasterName).Slice()
		if err == nil && len(replicas) == 0 {
			return errors.New("it knows no replica")
		}
		return err
	})
	return &RedisGroup{
		url:     "redis+sentinel://" + sentinel.addr() + "?master_name=" + RedisMasterName,
		addrs:   []string{sentinel.addr()},
		shards:  []*redisShard{s},
		promote: sentinel.promoteAsSentinel,
	}, err
}

func (m *redisMember) promoteAsSentinel(ctx context.Context, s *redisShard) error {
	s.replica.follows = s.primary
	err := poll(ctx, "the sentinel to begin a failover", func(ctx context.Context) error {
		return m.client.Do(ctx, "SENTINEL", "FAILOVER", RedisMasterName).Err()
	})
	if err != nil {
		return err
	}
	return poll(ctx, "the sentinel to end the failover", func(ctx context.Context) error {
		fields, err := m.client.Do(ctx, "SENTINEL", "MASTER", RedisMasterName).StringSlice()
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
