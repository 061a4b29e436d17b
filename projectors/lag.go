package projectors

import (
	"context"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
)

// stall is a position at which the live generation has stopped, although the journal has later events.
type stall struct {
	at    event.Offset
	since time.Time // when the first of these events was appended
}

// stallInterval is how often watchStalls checks whether the position has moved.
const stallInterval = time.Second

// watchStalls records each stall until the context ends. Rounds report their own lag, but no rounds run while a runner
// is paused, is stopped, or rebuilds a lost generation. watchStalls also reviews the claims on the journal.
func (p *projector) watchStalls(ctx context.Context) {
	var last event.Offset
	_ = backoff.Every(ctx, stallInterval, func() error { // its only error is the end of ctx
		p.reviewClaims()
		head, at := p.journal.Head(), event.Offset(p.status.position.Load())
		if known := p.status.stall.Load(); at == last && at != 0 && at < head.Offset && (known == nil || known.at != at) {
			found := &stall{at: at, since: head.Time} // a lower bound of the lag, if the journal no longer has the batch
			if batch, err := p.journal.Next(ctx, at); err == nil {
				found.since = batch.Time
			}
			p.status.stall.Store(found)
		}
		last = at
		return nil
	})
}

// lag fills in how far the runner is behind the journal's end.
func (p *projector) lag(s *Status) {
	head, at := p.journal.Head(), event.Offset(p.status.position.Load())
	if s.LSN != 0 { // else the view has no position yet
		s.LagBytes = max(0, int64(head.EndLSN)-int64(s.LSN))
	}
	if at >= head.Offset {
		return
	}
	if between := head.Offset.Sequence() - at.Sequence(); between == 0 {
		s.LagEvents = int64(head.Offset - at)
	} else {
		s.LagEvents = int64(head.Offset.Index()) + 1 + int64(between-1)*max(batchPart, p.batchEvents.mean.Load())/batchPart
	}
	since := head.Time
	if oldest := p.oldest.Load(); oldest != 0 {
		since = time.UnixMicro(oldest)
	} else if known := p.status.stall.Load(); known != nil && known.at == at {
		since = known.since
	}
	s.LagSeconds = max(0, time.Since(since).Seconds())
}
