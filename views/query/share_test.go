package query

import (
	"context"
	"errors"
	"maps"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestShareBoundsAllSearchesAndThoseOfOneCaller(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		share := NewShare(6)
		ctx, cancel := context.WithCancel(t.Context())
		var mu sync.Mutex
		running := map[string]int{}
		flood := func(c Caller, want map[string]int) {
			for range 200 {
				go func() {
					err := share.Run(WithCaller(ctx, c), func(context.Context) error {
						mu.Lock()
						running[c.Name]++
						mu.Unlock()
						<-ctx.Done()
						return ctx.Err()
					})
					if !errors.Is(err, context.Canceled) {
						t.Errorf("a search ended with %v", err)
					}
				}()
			}
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			if !maps.Equal(running, want) {
				t.Errorf("running: %v, want %v", running, want)
			}
		}
		flood(Caller{Name: "key"}, map[string]int{"key": 5})
		flood(Caller{Name: "ann", Searches: 2}, map[string]int{"key": 5, "ann": 1})
		cancel()
		synctest.Wait()
		if len(share.parts) > 0 {
			t.Errorf("callers are left: %v", share.parts)
		}

		clear(running)
		ctx, cancel = context.WithCancel(t.Context())
		defer cancel()
		flood(Caller{Name: "ann", Searches: 2}, map[string]int{"ann": 2})
		flood(Caller{Name: "bob", Searches: 2}, map[string]int{"ann": 2, "bob": 2})
	})
}

func TestLongSearchesLeavePlacesToShortOnes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		share, finish := NewShare(6), make(chan struct{})
		var long sync.WaitGroup
		for _, name := range []string{"ann", "ann", "bob", "bob", "cy", "cy"} {
			long.Go(func() {
				err := share.Run(WithCaller(t.Context(), Caller{Name: name, Searches: 2}), func(ctx context.Context) error {
					select {
					case <-finish:
						return nil
					case <-ctx.Done():
						return ctx.Err()
					}
				})
				if err != nil {
					t.Errorf("a long search of %s ends with %v", name, err)
				}
			})
		}
		synctest.Wait()
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := share.Run(ctx, func(context.Context) error { return nil }); err != nil {
			t.Errorf("a short search ends with %v", err)
		}
		close(finish)
		long.Wait()
		synctest.Wait()
		if !share.all.TryAcquire(6) || !share.long.TryAcquire(4) {
			t.Error("a place is still taken")
		}
	})
}
