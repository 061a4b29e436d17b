package delay

import (
	"context"
	"errors"
	"testing"
	"time"
)

func TestFor(t *testing.T) {
	stopped := errors.New("stopped")
	ended, cancel := context.WithCancelCause(t.Context())
	cancel(stopped)
	for _, d := range []time.Duration{-1, 0, time.Microsecond} {
		if err := For(t.Context(), d); err != nil {
			t.Errorf("For(%v) = %v", d, err)
		}
	}
	for _, d := range []time.Duration{0, time.Hour} {
		if err := For(ended, d); !errors.Is(err, stopped) {
			t.Errorf("For(%v) with an ended context = %v", d, err)
		}
	}
}

func TestUntil(t *testing.T) {
	stopped := errors.New("stopped")
	ctx, cancel := context.WithCancelCause(t.Context())
	value := 0
	growsToThree := func() (int, <-chan struct{}) {
		changed, now := make(chan struct{}), value
		if value < 3 {
			value++
			close(changed)
		}
		return now, changed
	}
	isThree := func(n int) bool { return n == 3 }
	if err := Until(ctx, growsToThree, isThree); err != nil || value != 3 {
		t.Errorf("got %v at %d, want no error at 3", err, value)
	}
	cancel(stopped)
	if err := Until(ctx, growsToThree, isThree); err != nil {
		t.Errorf("a condition that is met, with an ended context: %v", err)
	}
	if err := Until(ctx, growsToThree, func(n int) bool { return n == 4 }); !errors.Is(err, stopped) {
		t.Errorf("a condition that is never met: %v", err)
	}
}
