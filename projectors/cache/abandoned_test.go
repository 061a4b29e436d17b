package cache

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

func TestReadersThatLeaveAffectNoOther(t *testing.T) {
	t.Parallel()
	circuit := sink.NewCircuit(sink.CircuitConfig{Failures: 1})
	c := clientOf(t, oneNodeCluster(t), "abandoned:", func(cfg *Config) { cfg.Circuit, cfg.PoolSize = circuit, 1 })
	s, g := liveStore(t, c, orders)
	mustWrite(t, g, 1, order("1", "7", "", "1"))
	reader := NewReader(s, nil)
	for range 100 {
		ctx, leave := context.WithCancel(t.Context())
		go leave()
		if _, err := reader.Lookup(ctx, byCustomer, "7", "", 10); err != nil && !errors.Is(err, context.Canceled) {
			t.Fatalf("the reader that left: %v", err)
		}
		if _, err := reader.Get(t.Context(), "1"); err != nil {
			t.Fatalf("the next reader: %v", err)
		}
	}
}
