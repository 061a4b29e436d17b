package backoff

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestWaitsGrowToTheirBound(t *testing.T) {
	b := New(Config{Min: 10 * time.Millisecond, Max: 100 * time.Millisecond})
	for i, bound := range []time.Duration{10, 20, 40, 80, 100, 100, 100} {
		bound *= time.Millisecond
		if got := b.bound(); got != bound {
			t.Errorf("bound of wait %d is %s, want %s", i, got, bound)
		}
		if got := b.Next(); got < bound/10 || got > bound {
			t.Errorf("wait %d is %s, want between %s and %s", i, got, bound/10, bound)
		}
	}
	if b.Attempts() != 7 {
		t.Errorf("%d attempts, want 7", b.Attempts())
	}
	b.Reset()
	if got := b.bound(); got != 10*time.Millisecond {
		t.Errorf("bound after Reset is %s", got)
	}
}

func TestDefaultsAndExtremes(t *testing.T) {
	var zero Backoff
	if got := zero.bound(); got != DefaultMin {
		t.Errorf("first bound is %s, want %s", got, DefaultMin)
	}
	zero.attempts = 1 << 20
	if got := zero.bound(); got != DefaultMax {
		t.Errorf("last bound is %s, want %s", got, DefaultMax)
	}
	inverted := New(Config{Min: time.Hour, Max: time.Second})
	if got := inverted.bound(); got != time.Hour {
		t.Errorf("bound with Max below Min is %s", got)
	}
	huge := New(Config{Min: time.Hour, Max: 1<<63 - 1})
	for range 100 {
		if got := huge.Next(); got <= 0 {
			t.Fatalf("wait of %s after %d attempts", got, huge.Attempts())
		}
	}
	tiny := New(Config{Min: 1, Max: 1})
	if got := tiny.Next(); got < 0 || got > 1 {
		t.Errorf("wait of %s, want at most 1ns", got)
	}
}

func TestWaitEndsWithTheContext(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		b := New(Config{Min: time.Hour, Max: time.Hour})
		began := time.Now()
		if err := b.Wait(context.Background()); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took < 6*time.Minute || took > time.Hour {
			t.Errorf("waited %s", took)
		}
		ctx, cancel := context.WithCancelCause(context.Background())
		cause := errors.New("stopping")
		cancel(cause)
		if err := b.Wait(ctx); !errors.Is(err, cause) {
			t.Errorf("Wait: %v", err)
		}
	})
}

func TestWaitAfterFailures(t *testing.T) {
	cfg := Config{Min: time.Second, Max: time.Minute}
	for failures, bound := range map[int]time.Duration{0: 0, 1: time.Second, 3: 4 * time.Second, 1000: time.Minute} {
		if got := cfg.After(failures); got < bound/10 || got > bound {
			t.Errorf("the wait after %d failures is %s, want between %s and %s", failures, got, bound/10, bound)
		}
	}
}

func TestRepeat(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		busy, refused, stopped := errors.New("busy"), errors.New("refused"), errors.New("stopped")
		for _, c := range []struct {
			results []error // of the attempts; all but refused are repeated
			want    string
		}{
			{[]error{busy, nil, refused}, "refused"},
			{[]error{nil, busy}, "stopped: busy"},
			{[]error{busy, nil}, "stopped"},
		} {
			ctx, cancel := context.WithCancelCause(t.Context())
			calls := 0
			err := Repeat(ctx, Config{}, func() (bool, error) {
				if calls++; calls == len(c.results) {
					cancel(stopped)
				}
				return !errors.Is(c.results[calls-1], refused), c.results[calls-1]
			})
			cancel(nil)
			if err == nil || err.Error() != c.want || calls != len(c.results) {
				t.Errorf("%v: %v after %d calls, want %s", c.results, err, calls, c.want)
			}
		}
	})
}
