package journal_test

import (
	"context"
	"runtime"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/store/journal"
)

// Each reader has its own goroutine, because the lock of one method would hide a missing lock of another from the race
// detector.
func TestPositionsNeverDecreaseBesideAppends(t *testing.T) {
	j := open(t, t.TempDir(), journal.Config{})
	var readers sync.WaitGroup
	defer readers.Wait()
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	for name, read := range map[string]func() uint64{
		"Head":     func() uint64 { return uint64(j.Head().Offset) },
		"Retained": j.Retained,
		"Needed":   func() uint64 { after, _ := j.Needed(); return uint64(after) },
	} {
		readers.Go(func() {
			for last := read(); ctx.Err() == nil; runtime.Gosched() {
				now := read()
				if now < last {
					t.Errorf("%s went from %d to %d", name, last, now)
				}
				last = now
			}
		})
	}
	for n := 1; n <= 50; n++ {
		fill(t, j, n, n)
		j.Retain("reader", j.Head().Offset)
	}
}
