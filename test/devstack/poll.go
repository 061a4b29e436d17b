package devstack

import (
	"context"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
)

// settleWithin is the longest time that a group of servers may take for one step of a failover.
const settleWithin = 3 * time.Minute

// Poll calls check until it returns nil. After settleWithin, it returns the last error.
func Poll(ctx context.Context, what string, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(ctx, settleWithin)
	defer cancel()
	for {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if ended := backoff.Sleep(ctx, 200*time.Millisecond); ended != nil {
			return fmt.Errorf("wait for %s: %w: %w", what, ended, err)
		}
	}
}
