package cache

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views/query"
)

func privateClient(t *testing.T) *Client {
	return clientOf(t, devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{}}).Redis(), "", nil)
}

func setPolicy(t *testing.T, c *Client, policy string) {
	t.Helper()
	must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory", "100mb").Err())
	must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory-policy", policy).Err())
}

// evict makes Redis count an eviction, deletes some keys as if they were evicted, and then sets a policy. With
// allkeys-lru, Redis would choose the keys at random.
func evict(t *testing.T, c *Client, policy string, keys ...string) {
	t.Helper()
	ctx := t.Context()
	setPolicy(t, c, "volatile-ttl")
	must(t, commandsOf(c).Set(ctx, "filler", strings.Repeat("x", 20<<20), time.Minute).Err())
	must(t, commandsOf(c).ConfigSet(ctx, "maxmemory", "15mb").Err())
	devstack.Eventually(t, 30*time.Second, func() error {
		if commandsOf(c).Exists(ctx, "filler").Val() != 0 {
			return errors.New("nothing was evicted")
		}
		return nil
	})
	must(t, commandsOf(c).Del(ctx, append(keys, "filler")...).Err())
	setPolicy(t, c, policy)
}

// awaitLookup waits until the runner runs, and the lookup of customer 7 has one document.
func (p *rig) awaitLookup() {
	p.t.Helper()
	devstack.Eventually(p.t, 30*time.Second, func() error {
		p.runner.Recheck()
		page, err := p.reader.Lookup(p.t.Context(), byCustomer, "7", "", 10)
		if status := p.runner.Status(); err != nil || len(page.Documents) != 1 || status.State != projectors.StateRunning {
			return errors.Join(err, fmt.Errorf("%+v, %+v", page, status))
		}
		return nil
	})
}

func TestPolicyChangesWhileRunning(t *testing.T) {
	t.Parallel()
	c := privateClient(t)
	p := newPipeline(t, c)
	_, err := p.put("1", "7", "0")
	must(t, err)
	p.awaitLookup()
	first := p.store.live.Load().text
	for i, evicts := range []bool{false, true} {
		setPolicy(t, c, "allkeys-lru")
		devstack.Eventually(t, 30*time.Second, func() error {
			p.runner.Recheck()
			if s := p.runner.Status(); s.State != projectors.StateStopped || !strings.Contains(s.Hint, "noeviction") {
				return fmt.Errorf("status %+v", s)
			}
			return nil
		})
		_, lookupErr := p.reader.Lookup(t.Context(), byCustomer, "7", "", 10)
		_, getErr := p.reader.Get(t.Context(), "2")
		_, _, peekErr := c.Store(p.view).PeekCheckpoint(t.Context(), 1)
		if !errors.Is(lookupErr, query.ErrUnavailable) || !errors.Is(getErr, query.ErrUnavailable) || peekErr == nil {
			t.Errorf("lookup: %v; missing document: %v; follower: %v", lookupErr, getErr, peekErr)
		}
		if evicts {
			must(t, commandsOf(c).ConfigSet(t.Context(), "maxmemory", "8mb").Err())
			for n := 0; commandsOf(c).Exists(t.Context(), generationKeys(p.store.key, 1).lookups+"customer_id:7").Val() == 1; n++ {
				must(t, commandsOf(c).Set(t.Context(), fmt.Sprint("filler", n), strings.Repeat("x", 1<<16), 0).Err())
			}
		}
		setPolicy(t, c, "noeviction")
		p.awaitLookup()
		if rebuilt := p.store.live.Load().text != first; rebuilt != evicts {
			t.Errorf("round %d: rebuilt is %t", i, rebuilt)
		}
	}
}

func TestEvictionsWhileStopped(t *testing.T) {
	t.Parallel()
	c := privateClient(t)
	for _, policies := range [][2]string{{"noeviction", "noeviction"}, {"noeviction", "volatile-lru"}, {"volatile-lru", "volatile-lru"}} {
		must(t, commandsOf(c).FlushAll(t.Context()).Err())
		setPolicy(t, c, policies[0])
		_, g := liveStore(t, c, orders)
		mustWrite(t, g, 1, order("1", "7", "", "1"))
		evict(t, c, policies[1], g.keys.lookups+"customer_id:7")
		for range 2 { // the second process finds no count of evictions
			if page, err := c.Store(orders).Lookup(t.Context(), byCustomer, "7", "", 10); !errors.Is(err, query.ErrUnavailable) {
				t.Errorf("%v: %+v, %v", policies, page, err)
			}
			must(t, commandsOf(c).ConfigResetStat(t.Context()).Err())
		}
		if _, err := c.Store(orders).Open(t.Context(), 1); !errors.Is(err, sink.ErrLost) {
			t.Errorf("%v: open: %v", policies, err)
		}
	}
}

func TestVolatileEvictionsAreNoLoss(t *testing.T) {
	t.Parallel()
	c := privateClient(t)
	evict(t, c, "volatile-lru")
	_, g := liveStore(t, c, orders)
	mustWrite(t, g, 1, order("1", "7", "", "1"))
	evict(t, c, "volatile-lru")
	_, _, err := g.Checkpoint(t.Context())
	must(t, err)
	wantLookup(t, c.Store(orders), byCustomer, "7", "1")
}

func TestEvictedStateIsRepaired(t *testing.T) {
	for _, key := range []string{"generations", "g1:identity", "g1:writes"} {
		t.Run(key, func(t *testing.T) {
			t.Parallel()
			c := testClient(t, nil)
			p := newPipeline(t, c)
			_, err := p.put("1", "7", "0")
			must(t, err)
			p.awaitLookup()
			k := generationKeys(p.store.key, 1)
			must(t, commandsOf(c).Set(t.Context(), k.documents+"deleted", commandsOf(c).Get(t.Context(), k.documents+"1").Val(), 0).Err())
			must(t, commandsOf(c).Del(t.Context(), p.store.key+key, k.checkpoint, k.lookups+"customer_id:7").Err())
			p.awaitLookup()
			wantDocument(t, p.store, "deleted", "missing")
		})
	}
}

func TestEveryPrimaryIsChecked(t *testing.T) {
	t.Parallel()
	nodes := []*Client{privateClient(t), privateClient(t)}
	var slots []redis.ClusterSlot
	for i, node := range nodes {
		address := commandsOf(node).(*redis.Client).Options().Addr
		slots = append(slots, redis.ClusterSlot{Start: i * 8192, End: i*8192 + 8191, Nodes: []redis.ClusterNode{{Addr: address}}})
	}
	c := clientOf(t, nodes[0].cfg.URL, "", nil)
	must(t, commandsOf(c).Close())
	c.redis = redis.NewClusterClient(&redis.ClusterOptions{
		ClusterSlots: func(context.Context) ([]redis.ClusterSlot, error) { return slots, nil },
	})
	s, g := liveStore(t, c, orders)
	for i, node := range nodes {
		setPolicy(t, node, "allkeys-lru")
		_, port, _ := strings.Cut(slots[i].Nodes[0].Addr, ":")
		if err := c.Check(t.Context()); !strings.Contains(fmt.Sprint(err), port) || sink.Hint(err) == "" {
			t.Errorf("primary %d: %v", i, err)
		}
		holds := commandsOf(node).Exists(t.Context(), s.liveKey()).Val() == 1
		if _, _, err := g.Checkpoint(t.Context()); (err != nil) != holds {
			t.Errorf("primary %d, which holds the view: %t: %v", i, holds, err)
		}
		setPolicy(t, node, "noeviction")
	}
}
