package cache

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/projectors/sink"
)

// ErrEvicts means that the settings of Redis let it evict any key. An evicted document is composed again, but an evicted
// lookup would look like an empty one.
var ErrEvicts = errors.New("may evict any key")

const hintEvicts = "set maxmemory-policy to noeviction, or to volatile-lru for views with cache.ttl, or use another Redis"

// evictions is what a server reports about evicted keys at one moment. It is zero if the server does not report it.
type evictions struct {
	Server  string `json:"server"` // its run_id; the counts begin again with another one
	Policy  string `json:"policy"`
	Limited bool   `json:"limited"` // maxmemory is set
	Keys    int64  `json:"keys"`    // evicted so far
	// Changes counts the calls of CONFIG SET. It is only read with a volatile policy, and is 0 before Redis 7.
	Changes int64 `json:"changes"`
}

// anyKey reports whether the server may evict keys without a time to live.
func (e evictions) anyKey() bool { return e.Limited && strings.HasPrefix(e.Policy, "allkeys-") }

func (e evictions) volatile() bool { return strings.HasPrefix(e.Policy, "volatile-") }

// refusal returns a fatal error that wraps ErrEvicts if the server may evict any key.
func (e evictions) refusal(server string) error {
	if !e.anyKey() {
		return nil
	}
	return sink.Fatalf(hintEvicts, "%s: maxmemory-policy %s %w", server, e.Policy, ErrEvicts)
}

// harmfulSince reports whether a key without a time to live may have been evicted since an earlier report. watched
// means that the policy was checked regularly in between.
func (e evictions) harmfulSince(was evictions, watched bool) bool {
	if was.Policy == "" { // an earlier version has built the generation
		return e.anyKey() && e.Keys > 0
	}
	if e.Server != was.Server || e.Keys < was.Keys { // the final count is unknown
		if was.anyKey() {
			return true
		}
		was.Keys, was.Changes = 0, 0
	}
	alwaysVolatile := e.volatile() && was.volatile() && (watched || e.Changes == was.Changes)
	return e.Keys > was.Keys && !alwaysVolatile
}

// evictionsOf asks one server. A server that refuses INFO is no error.
func evictionsOf(ctx context.Context, c *Client, node redis.Cmdable) (evictions, error) {
	info, err := node.Info(ctx).Result()
	e := evictions{
		Server: infoField(info, "run_id"), Policy: infoField(info, "maxmemory_policy"),
		Limited: infoField(info, "maxmemory") != "0", Keys: infoCount(info, "evicted_keys"),
	}
	if err == nil && e.volatile() {
		info, err = node.Info(ctx, "commandstats").Result()
		e.Changes = infoCount(info, "cmdstat_config|set")
	}
	if _, said := errors.AsType[redis.Error](err); said && !redis.IsAuthError(err) && !redis.HasErrorPrefix(err, "BUSY") {
		c.infoRefused.Do(func() { c.log.Warn("redis refused INFO, so evicted keys may not be noticed", "error", err) })
		err = nil
	}
	if err != nil {
		return evictions{}, fmt.Errorf("read the eviction policy: %w", err)
	}
	if e.Policy == "" {
		return evictions{}, nil
	}
	return e, nil
}

// checkPolicies returns an error if the server, or any primary of a cluster, may evict any key.
func (c *Client) checkPolicies(ctx context.Context) error {
	check := func(ctx context.Context, node redis.Cmdable, server string) error {
		e, err := evictionsOf(ctx, c, node)
		if err != nil {
			return classify(server, err)
		}
		return e.refusal(server)
	}
	cluster, ok := commandsOf(c).(*redis.ClusterClient)
	if !ok {
		return check(ctx, commandsOf(c), "redis")
	}
	return cluster.ForEachMaster(ctx, func(ctx context.Context, node *redis.Client) error {
		return check(ctx, node, "redis at "+node.Options().Addr)
	})
}

// infoField returns the value of a field of INFO, or "".
func infoField(info, name string) string {
	for line := range strings.Lines(info) {
		if key, value, ok := strings.Cut(line, ":"); ok && key == name {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// infoCount returns a number of INFO, or the calls of a command. It returns 0 if INFO has none.
func infoCount(info, name string) int64 {
	text, _, _ := strings.Cut(strings.TrimPrefix(infoField(info, name), "calls="), ",")
	n, _ := strconv.ParseInt(text, 10, 64)
	return n
}
