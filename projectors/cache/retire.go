package cache

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/projectors/sink"
)

// scanCount is how many keys Redis looks at in one step of a scan.
const scanCount = 1000

// Retire removes a generation that is not live. It removes the identity first, so that a process that still writes to
// the generation is refused. It removes the record last, so that an interrupted removal is known.
func (s *Store) Retire(ctx context.Context, number int) error {
	live, err := commandsOf(s.client).Get(ctx, s.liveKey()).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return s.classify("retire generation", err)
	}
	if strings.HasPrefix(live, strconv.Itoa(number)+":") {
		return s.classify("retire generation", fmt.Errorf("%d: %w", number, sink.ErrLive))
	}
	_, ok, err := s.record(ctx, number)
	if err != nil || !ok {
		return s.classify("retire generation", err)
	}
	k := generationKeys(s.key, number)
	emptied := fmt.Sprintf(`{"format":%d}`, recordFormat)
	err = s.change(ctx, command{"hset", s.generationsKey(), number, emptied}, command{"del", k.identity, k.writes, k.checkpoint})
	if err != nil {
		return s.classify("retire generation", err)
	}
	faultpoint.Hit("cache", "retire", "marked")
	if err := s.unlink(ctx, k.all); err != nil {
		return s.classify("retire generation", err)
	}
	faultpoint.Hit("cache", "retire", "emptied")
	return s.classify("retire generation", s.change(ctx, command{"hdel", s.generationsKey(), number}))
}

// removeUnrecorded removes the pointer and the keys of all generations if the view has no records. Redis may have evicted
// these, and a new generation must not inherit the keys of one with its number.
func (s *Store) removeUnrecorded(ctx context.Context) error {
	if n, err := commandsOf(s.client).Exists(ctx, s.generationsKey()).Result(); err != nil || n > 0 {
		return err
	}
	if err := s.change(ctx, command{"del", s.liveKey()}); err != nil {
		return err
	}
	return s.unlink(ctx, s.key+"g")
}

// ofGeneration matches what follows the view's part in the key of a generation.
var ofGeneration = regexp.MustCompile(`^g\d+:`)

// unlink removes all keys of generations that begin with prefix, a page at a time.
func (s *Store) unlink(ctx context.Context, prefix string) error {
	return scanKeys(ctx, s, prefix, func(node redis.Cmdable, keys []string) error {
		keys = slices.DeleteFunc(keys, func(key string) bool { return !ofGeneration.MatchString(strings.TrimPrefix(key, s.key)) })
		if len(keys) == 0 {
			return nil
		}
		if s.term.Load() == 0 {
			return node.Unlink(ctx, keys...).Err()
		}
		var commands []command
		for some := range slices.Chunk(keys, scanCount) { // Lua passes a limited number of arguments
			unlink := command{"unlink"}
			for _, key := range some {
				unlink = append(unlink, key)
			}
			commands = append(commands, unlink)
		}
		return s.change(ctx, commands...)
	})
}

// scanKeys visits all keys that begin with prefix, in pages, with the node that holds them. A key may be visited twice.
func scanKeys(ctx context.Context, s *Store, prefix string, visit func(node redis.Cmdable, keys []string) error) error {
	node, err := nodeOf(ctx, s)
	if err != nil {
		return err
	}
	var cursor uint64
	for {
		keys, next, err := node.Scan(ctx, cursor, escapeGlob(prefix)+"*", scanCount).Result()
		if err != nil {
			return err
		}
		if len(keys) > 0 {
			if err := visit(node, keys); err != nil {
				return err
			}
		}
		if cursor = next; cursor == 0 {
			return nil
		}
	}
}

// nodeOf returns the server that has the keys of the view.
func nodeOf(ctx context.Context, s *Store) (redis.Cmdable, error) {
	if cluster, ok := commandsOf(s.client).(*redis.ClusterClient); ok {
		return cluster.MasterForKey(ctx, s.key)
	}
	return commandsOf(s.client), nil
}

// escapeGlob makes a pattern that matches s only.
func escapeGlob(s string) string {
	return strings.NewReplacer(`\`, `\\`, `*`, `\*`, `?`, `\?`, `[`, `\[`, `]`, `\]`).Replace(s)
}
