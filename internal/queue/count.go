package queue

import (
	"context"
	"fmt"

	"github.com/lanternist/lanternist/control"
)

// Count returns how many unacknowledged messages the control store has of a queue, which need not be open.
func Count(ctx context.Context, store control.Store, name string) (n int, err error) {
	err = control.ListKeys(ctx, store, keysOf(name).messages(), func(string) error {
		n++
		return nil
	})
	if err != nil {
		return 0, fmt.Errorf("count the messages of queue %s: %w", name, err)
	}
	return n, nil
}
