package broadcast

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

// A missed change would leave a goroutine blocked, which fails the bubble.
func TestNoChangeIsMissed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const players, turns = 4, 4000
		var changed Signal
		var turn atomic.Int64
		read := func() (int64, <-chan struct{}) {
			next := changed.Next()
			return turn.Load(), next
		}
		var all sync.WaitGroup
		for player := range int64(players) {
			all.Go(func() {
				for own := player; own < turns; own += players {
					if _, err := Await(t.Context(), read, func(n int64) bool { return n == own }); err != nil {
						t.Error(err)
					}
					turn.Add(1)
					changed.Notify()
				}
			})
		}
		all.Wait()

		ended, cancel := context.WithCancel(t.Context())
		cancel()
		if last, err := Await(ended, read, func(int64) bool { return false }); last != turns || !errors.Is(err, context.Canceled) {
			t.Errorf("got %d and %v, want the last value and the cause", last, err)
		}
	})
}
