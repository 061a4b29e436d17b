package verify

import (
	"context"
	"sync"
	"testing"
)

// gate blocks every Get until want calls run at once, and records the maximum.
type gate struct {
	Documents
	want int

	mu           sync.Mutex
	running, max int
	reached      chan struct{} // closed when want calls run
}

func (c *gate) Get(ctx context.Context, id string) (Held, error) {
	c.mu.Lock()
	c.running++
	if c.running > c.max {
		if c.max = c.running; c.max == c.want {
			close(c.reached)
		}
	}
	c.mu.Unlock()
	defer func() {
		c.mu.Lock()
		c.running--
		c.mu.Unlock()
	}()
	select {
	case <-c.reached:
		return c.Documents.Get(ctx, id)
	case <-ctx.Done():
		return Held{}, context.Cause(ctx)
	}
}

func TestReadsAtOnce(t *testing.T) {
	c, s := world(t)
	documents := &gate{Documents: s, want: workers, reached: make(chan struct{})}
	c.Sinks[0].Documents = documents
	result, err := Run(t.Context(), c, Options{Rate: fast}, nil)
	must(t, err)
	if documents.max != workers || !result.Equal() {
		t.Errorf("%d reads at once, want %d; %+v", documents.max, workers, result)
	}
}
