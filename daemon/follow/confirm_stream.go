package follow

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
)

// heardWithin is shorter than any failover that waits for a silent primary.
const heardWithin = 500 * time.Millisecond

// isOfStream reports whether a token belongs to the history that the stream reads. After a failover that loses commits,
// the new primary gives out positions that the daemon has passed on the old one. So a token without an epoch needs a
// stream that is alive.
func (c *Confirmer) isOfStream(ctx context.Context, q wire.ConfirmRequest) bool {
	stream := c.cfg.Stream
	if q.HasEpoch {
		return true
	}
	first := stream.Stats()
	isAlive := func(now cdc.Stats) bool {
		return time.Since(now.Keepalive.Time) < heardWithin || now.Received > first.Received
	}
	for now := first; now.Connected; now = stream.Stats() {
		if q.LSN > first.Received || isAlive(now) { // only a live stream reaches a later position
			return true
		}
		if stream.RequestKeepalive(); backoff.Sleep(ctx, time.Millisecond) != nil {
			break
		}
	}
	return false
}
