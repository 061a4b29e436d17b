package journal_test

import (
	"context"
	"errors"
	"testing"

	"github.com/lanternist/lanternist/store/journal"
)

// cutOff is a log whose Bounds are answered by a server that does not know of the last entry.
type cutOff struct {
	journal.Log
	last uint64
}

func (c cutOff) Last(context.Context) (uint64, error) { return c.last, nil }

// TestAloneAsksAllServers: the journal's own end, as one server knows it, does not prove that there is no other writer.
func TestAloneAsksAllServers(t *testing.T) {
	t.Parallel()
	for last, want := range map[uint64]error{1: nil, 2: journal.ErrFenced} {
		j, err := journal.Open(t.Context(), cutOff{segmentLog(t, t.TempDir()), last}, journal.Known, journal.Config{}, discard())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { j.Close() })
		if err := j.Alone(t.Context()); !errors.Is(err, want) {
			t.Errorf("the last entry is %d, ours 1: %v, want %v", last, err, want)
		}
	}
}
