package route

import (
	"context"
	"errors"
)

// ErrEnding is the cause with which waiting requests end when the server begins to stop.
var ErrEnding = errors.New("the daemon is stopping")

// UntilDrained returns a child of ctx that is also canceled by ending, when the server begins to stop.
func UntilDrained(ctx, ending context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(ending, func() { cancel(ErrEnding) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
