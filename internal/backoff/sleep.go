package backoff

import (
	"context"
	"time"
)

// Sleep waits for a duration, or until ctx ends. It returns the cause of a context that has ended.
func Sleep(ctx context.Context, d time.Duration) error {
	if d > 0 {
		timer := time.NewTimer(d)
		defer timer.Stop()
		select {
		case <-timer.C:
		case <-ctx.Done():
		}
	}
	return context.Cause(ctx)
}
