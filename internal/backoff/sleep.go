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

// Every calls do after each interval, until do fails or ctx ends. It returns that error, or the context's cause.
func Every(ctx context.Context, interval time.Duration, do func() error) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		if err := do(); err != nil {
			return err
		}
	}
}

// Until calls done at once and then after each interval, until it returns true. If ctx ends first, Until returns its
// cause.
func Until(ctx context.Context, interval time.Duration, done func() bool) error {
	tick := time.NewTicker(interval)
	defer tick.Stop()
	for !done() {
		select {
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return nil
}
