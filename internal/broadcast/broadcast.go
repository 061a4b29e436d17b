// Package broadcast lets any number of goroutines wait for the next change of a value, or raise it.
package broadcast

import (
	"context"
	"sync/atomic"
)

// Signal announces changes. It is safe for concurrent use, and the zero value is ready. It allocates nothing while
// no goroutine waits.
//
// A reader calls Next before it reads the value, or under the value's lock. A writer calls Notify after its change.
type Signal struct{ next atomic.Pointer[chan struct{}] }

// Next returns a channel that the next Notify closes.
func (s *Signal) Next() <-chan struct{} {
	for {
		if c := s.next.Load(); c != nil {
			return *c
		}
		if c := make(chan struct{}); s.next.CompareAndSwap(nil, &c) {
			return c
		}
	}
}

// Notify wakes all waiting goroutines.
func (s *Signal) Notify() {
	if c := s.next.Swap(nil); c != nil {
		close(*c)
	}
}

// Await reads a value after each change until it is wanted, and returns the last one. read also returns the channel of
// the next change. If ctx ends first, the error is its cause.
func Await[T any](ctx context.Context, read func() (T, <-chan struct{}), wanted func(T) bool) (T, error) {
	for {
		value, changed := read()
		if wanted(value) {
			return value, nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return value, context.Cause(ctx)
		}
	}
}

// Until is Await for a caller that does not need the value.
func Until[T any](ctx context.Context, read func() (T, <-chan struct{}), wanted func(T) bool) error {
	_, err := Await(ctx, read, wanted)
	return err
}
