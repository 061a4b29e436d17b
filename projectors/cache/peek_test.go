package cache

import (
	"errors"
	"testing"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/query"
)

// A reader in another process must not combine a checkpoint with the documents of an older copy of Redis.
func TestPeekCheckpointNoticesLoss(t *testing.T) {
	c := testClient(t, nil)
	_, g := liveStore(t, c, orders)
	reader := c.Store(orders)
	write := func(at event.Offset, body string) {
		mustWrite(t, g, at, order("1", "7", "new", body))
		must(t, g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: at}))
	}
	peek := func(want event.Offset) {
		t.Helper()
		if cp, ok, err := reader.PeekCheckpoint(t.Context(), 1); err != nil || !ok || cp.Offset != want {
			t.Fatalf("checkpoint %+v, %v, %v; want %v", cp, ok, err, want)
		}
	}
	write(1, `{"v":1}`)
	peek(1)
	older := dump(t, c)
	write(2, `{"v":2}`)
	peek(2)
	restore(t, c, older)
	if _, _, err := reader.Get(t.Context(), "1"); !errors.Is(err, query.ErrUnavailable) {
		t.Fatalf("read after a loss: %v", err)
	}
	peek(1)
}
