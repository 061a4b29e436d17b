package cache

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

// oneNodeCluster starts a cluster and returns its URL. One node is enough to refuse a command whose keys are in
// different slots.
func oneNodeCluster(t *testing.T) string {
	t.Helper()
	stack := devstack.PrivateStack(t, servers.Options{Redis: &servers.RedisOptions{Version: "8.8.0", Cluster: true}})
	address := strings.TrimPrefix(stack.Redis(), "redis://")
	node := redis.NewClient(&redis.Options{Addr: address})
	defer node.Close()
	must(t, node.ClusterAddSlotsRange(t.Context(), 0, 16383).Err())
	devstack.Eventually(t, time.Minute, func() error {
		if info, err := node.ClusterInfo(t.Context()).Result(); err != nil || !strings.Contains(info, "cluster_state:ok") {
			return fmt.Errorf("the cluster is not ready: %q, %w", info, err)
		}
		return nil
	})
	return "redis+cluster://" + address
}

// TestCluster runs on a cluster of one node, or on LANTERNIST_REDIS_CLUSTER_URL, such as redis+cluster://host:port. Its
// keys are removed at the end.
func TestCluster(t *testing.T) {
	t.Parallel()
	url := os.Getenv("LANTERNIST_REDIS_CLUSTER_URL")
	if testing.Short() || url == "" {
		url = oneNodeCluster(t)
	}
	c := clientOf(t, url, "lanternist-test:", nil)
	must(t, c.Check(t.Context()))
	s, g := liveStore(t, c, orders)
	other, g2 := liveStore(t, c, otherView{orders})
	mustWrite(t, g, 1, order("1", "7", "", "1"), order("2", "7", "", "2"))
	mustWrite(t, g2, 1, order("1", "8", "", "3"))
	wantDocument(t, s, "1", "1 @1")
	wantDocument(t, other, "1", "3 @1")
	wantLookup(t, s, byCustomer, "7", "1", "2")
	must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 1}))
	if ids := idsOf(t, g); len(ids) != 2 {
		t.Errorf("ids %q", ids)
	}
	fenced(t, other, 1)
	for _, store := range []*Store{s, other} {
		_, err := store.Create(t.Context(), sink.Info{Number: 2})
		must(t, err)
		must(t, store.Promote(t.Context(), 2))
		must(t, store.Retire(t.Context(), 1))
		must(t, commandsOf(c).Del(t.Context(), store.liveKey()).Err())
		must(t, store.Retire(t.Context(), 2))
		must(t, c.Drop(t.Context(), store.view))
	}
}
