package httpapi

import (
	"context"
	"errors"
)

// errEnding is the cause with which waiting requests end when the server begins to stop.
var errEnding = errors.New("the daemon is stopping")

// untilDrained returns a child of ctx that is also canceled by ending, when the server begins to stop.
func untilDrained(ctx, ending context.Context) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	stop := context.AfterFunc(ending, func() { cancel(errEnding) })
	return ctx, func() {
		stop()
		cancel(nil)
	}
}
