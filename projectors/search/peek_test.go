package search

import (
	"testing"

	"github.com/lanternist/lanternist/projectors/sink"
)

func TestPeekCheckpoint(t *testing.T) {
	t.Parallel()
	c := client(t)
	_, g := orders(t, c)
	reader := newStore(c, "orders", orderFields(), nil)
	if _, ok, err := reader.PeekCheckpoint(t.Context(), 1); ok || err != nil {
		t.Fatalf("before the first checkpoint: %v, %v", ok, err)
	}
	if err := g.SaveCheckpoint(t.Context(), sink.Checkpoint{Offset: 7, LSN: 9}); err != nil {
		t.Fatal(err)
	}
	if cp, ok, err := reader.PeekCheckpoint(t.Context(), 1); !ok || err != nil || cp.Offset != 7 || cp.LSN != 9 {
		t.Fatalf("checkpoint %+v, %v, %v", cp, ok, err)
	}
}
