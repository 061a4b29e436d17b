package remote

import (
	"context"
	"net/http"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// reconnectWithin is longer than a daemon pauses between two attempts to reach its source.
	reconnectWithin = 20 * time.Second
	// reopenWithin is how long a daemon may take to open a state that it has refused so far.
	reopenWithin = time.Minute
	outagePoll   = 200 * time.Millisecond
)

// AcceptGap asks the daemon to accept a gap. If the daemon refuses a copy of its state, that copy is accepted first.
func (c *Client) AcceptGap(ctx context.Context) (gap wire.AcceptedGap, err error) {
	until := time.Now()
	if slices.Contains(c.awaitSource(ctx), capture.StateCopied) {
		if err := stores.AcceptStateCopy(ctx, c.cfg); err != nil {
			return gap, err
		}
		until = time.Now().Add(reopenWithin)
	}
	for {
		err = c.Post(ctx, "/v1/source/accept-gap", &gap)
		if err == nil || !time.Now().Before(until) || backoff.Sleep(ctx, outagePoll) != nil {
			return gap, err
		}
	}
}

// awaitSource gives a running daemon time to examine a source that has just come back, and returns the reasons of its
// outage. It leaves errors to the next request.
func (c *Client) awaitSource(ctx context.Context) (reasons []string) {
	ctx, cancel := context.WithTimeout(ctx, reconnectWithin)
	defer cancel()
	for pause := time.Duration(0); backoff.Sleep(ctx, pause) == nil; pause = outagePoll {
		var status wire.Status
		err := c.Send(ctx, http.MethodGet, "/v1/status", &status)
		if o := status.Source.Outage; o != nil && !slices.Equal(o.Reasons, []string{"source-unavailable"}) {
			return o.Reasons
		}
		if err != nil || status.Source.Connected {
			break
		}
	}
	return nil
}
