// Package redisstack gives tests their own keys on the shared Redis, or their own Redis with replicas. It is separate
// from package devstack, so that other tests do not link the client of Redis.
package redisstack

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/devstack"
)

// KeySpace is the part of a Redis server that belongs to one test.
type KeySpace struct {
	address, prefix string
}

// Keys returns the shared server and a prefix for the test's keys. When the test ends, the keys that begin
// with the prefix are deleted.
func Keys(t testing.TB) *KeySpace {
	t.Helper()
	address := devstack.SharedRedis(t)
	k := &KeySpace{address: address, prefix: devstack.UniqueName() + ":"}
	t.Cleanup(func() {
		ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
		defer cancel()
		if err := DeleteKeys(ctx, k.address, k.prefix); err != nil {
			t.Error(err)
		}
	})
	return k
}

// URL returns the redis:// URL of the server.
func (k *KeySpace) URL() string { return k.address }

// Prefix returns the beginning of the test's keys: a lower-case word and a colon.
func (k *KeySpace) Prefix() string { return k.prefix }

// DeleteKeys deletes the keys with a prefix, which must not contain special characters of patterns.
func DeleteKeys(ctx context.Context, url, prefix string) (err error) {
	opts, err := redis.ParseURL(url)
	if err != nil {
		return fmt.Errorf("read redis URL: %w", err)
	}
	opts.Protocol, opts.DisableIdentity = 2, true
	client := redis.NewClient(opts)
	defer func() { err = errors.Join(err, client.Close()) }()
	var cursor uint64
	for {
		keys, next, err := client.Scan(ctx, cursor, prefix+"*", 1000).Result()
		if err != nil {
			return fmt.Errorf("delete keys %s*: %w", prefix, err)
		}
		if len(keys) > 0 {
			if err := client.Unlink(ctx, keys...).Err(); err != nil {
				return fmt.Errorf("delete keys %s*: %w", prefix, err)
			}
		}
		if cursor = next; cursor == 0 {
			return nil
		}
	}
}
