package reads

import (
	"context"
	"errors"

	"github.com/lanternist/lanternist/httpapi/route"
)

// restart replaces the subscription by one of another query, and reads its first result. The changes that were not sent
// are discarded, and the next batch begins with start. It returns nil if the stream continues.
func (st *liveStream) restart(ctx context.Context, next *liveQuery) *liveEnd {
	next.liveRequest = new(*next.liveRequest)
	next.fresh.After = "" // the first result has reached this token
	st.query = next
	err := st.begin(ctx, "")
	if err == nil {
		st.routes.metrics.restarts.Inc()
		return nil
	}
	if end := endOfRequest(ctx); end != nil {
		return end
	}
	refusal, _ := errors.AsType[*route.Problem](err)
	return &liveEnd{reason: endAccess, problem: refusal}
}
