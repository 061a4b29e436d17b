// Package delay has waits that end with their context.
package delay

import (
	"context"
	"time"
)

// For waits for a duration, or until ctx ends. It returns the cause of a context that has ended.
func For(ctx context.Context, d time.Duration) error {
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

// Until waits until a value meets a condition, or returns the cause of ctx. watch returns the present value, and a
// channel that is closed at its next change.
func Until[T any](ctx context.Context, watch func() (T, <-chan struct{}), met func(T) bool) error {
	for {
		value, changed := watch()
		if met(value) {
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}
