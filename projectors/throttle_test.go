package projectors

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

// readsInASecond returns how many documents pass a throttle in a simulated second, if each takes 10 µs.
func readsInASecond(t *testing.T, throttle *Throttle) (n int) {
	for end := time.Now().Add(time.Second); time.Now().Before(end); n++ {
		check(t, throttle.Wait(t.Context()))
		time.Sleep(10 * time.Microsecond) //nolint:forbidigo // in a synctest bubble, in no time
	}
	return n
}

func TestThrottleYieldsToLiveChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		sink, reason := &Congestion{}, ""
		throttle := NewThrottle(0, nil, sink)
		throttle.pacer.look = func() string { return reason }
		for _, phase := range []struct {
			reason      string
			least, most int
		}{{"", 100_000, 100_000}, {"late", 5000, 8000}, {"", 100_000, 100_000}} {
			reason = phase.reason
			readsInASecond(t, throttle)
			readsInASecond(t, throttle)
			if n := readsInASecond(t, throttle); n < phase.least || n > phase.most {
				t.Errorf("with the congestion %q: %d reads in a second, want %d to %d", reason, n, phase.least, phase.most)
			}
		}
		during := sink.fills.Load()
		if throttle.End(); during != 1 || sink.fills.Load() != 0 {
			t.Errorf("the sink counts %d fills during the reads, and %d after them", during, sink.fills.Load())
		}
	})
}

func TestThrottleKeepsARate(t *testing.T) {
	for _, rate := range []int{10, 1000, 40_000} {
		synctest.Test(t, func(t *testing.T) {
			throttle := NewThrottle(rate)
			readsInASecond(t, throttle)
			if n := readsInASecond(t, throttle); n < rate*9/10 || n > rate*11/10 {
				t.Errorf("%d reads in a second, want %d", n, rate)
			}
		})
	}
}

func TestThrottleEndsWithItsContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		throttle := NewThrottle(1)
		ctx, cancel := context.WithCancel(t.Context())
		check(t, throttle.Wait(ctx))
		time.AfterFunc(time.Millisecond, cancel)
		if err := throttle.Wait(ctx); !errors.Is(err, context.Canceled) {
			t.Errorf("got %v", err)
		}
	})
}
