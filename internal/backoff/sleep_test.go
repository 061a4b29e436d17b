package backoff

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
		if err := Sleep(t.Context(), d); err != nil {
			t.Errorf("For(%v) = %v", d, err)
		}
	}
	for _, d := range []time.Duration{0, time.Hour} {
		if err := Sleep(ended, d); !errors.Is(err, stopped) {
			t.Errorf("For(%v) with an ended context = %v", d, err)
		}
	}
}
