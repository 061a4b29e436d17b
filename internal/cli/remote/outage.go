package remote

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/delay"
)

// reconnectWithin is longer than a daemon pauses between two attempts to reach its source.
const reconnectWithin = 20 * time.Second

// AwaitSource gives a running daemon time to examine a source that has just come back. It leaves errors to the next
// request.
func (c *Client) AwaitSource(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, reconnectWithin)
	defer cancel()
	for pause := time.Duration(0); delay.For(ctx, pause) == nil; pause = 200 * time.Millisecond {
		var status httpapi.Status
		if c.Send(ctx, http.MethodGet, "/v1/status", &status) != nil || status.Source.Connected {
			return
		}
		if o := status.Source.Outage; o != nil && !slices.Equal(o.Reasons, []string{"source-unavailable"}) {
			return
		}
	}
}
