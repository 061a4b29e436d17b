package reads

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/views/query"
)

// How long a failed read is retried, counted from its first failure. That failure can come late, because a client needs
// seconds to give up on an unresponsive server.
const (
	// reconnectPatience covers dead connections to a sink that answers again.
	reconnectPatience = time.Second
	// reopenPatience covers a projector that opens its generation, or writes lost documents again.
	reopenPatience = 5 * time.Second
)

// The bounds of the pause between two attempts.
const repeatPauseMin, repeatPauseMax = 5 * time.Millisecond, 100 * time.Millisecond

// awaitRepeat reports whether to retry a failed read, and pauses first if so. A stopping server passes the read to its
// successor, because its projectors open nothing more. A read of a frozen view is never retried: nothing repairs it.
func (r *viewReader) awaitRepeat(ctx context.Context, p *route.Problem, failed time.Time) bool {
	spent := time.Since(failed)
	if r.view.Frozen() != nil || spent >= p.Patience || time.Since(r.began) >= r.views.cfg.ReadTimeout {
		return false
	}
	if r.views.isEnding() {
		route.LeaveToNextServer(ctx)
		return false
	}
	return backoff.Sleep(ctx, min(max(spent/2, repeatPauseMin), repeatPauseMax)) == nil
}

// sinkContext returns the context for reading a sink. exact means that the request has a token, a version or a cursor.
func (r *viewReader) sinkContext(ctx context.Context, exact bool) context.Context {
	if exact || r.view.Frozen() != nil {
		return ctx
	}
	return query.Leniently(ctx)
}
