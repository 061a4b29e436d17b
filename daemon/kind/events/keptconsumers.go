package events

import (
	"context"
	"strings"

	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/delivery/queue"
)

// detach copies the events of a removed queue's messages. A removed consumer must not hold the journal: that would stop
// all views in the end, and make the source retain its log.
func (c *consumerObjects) detach(ctx context.Context, projector string) (_ *kind.KeptBacklog, err error) {
	kept := &kind.KeptBacklog{}
	if kept.Checkpoint, _, err = c.checkpoint(ctx, projector); err != nil {
		return nil, err
	}
	if name, isQueue := strings.CutPrefix(projector, queue.Prefix); isQueue {
		kept.Messages, err = queue.Detach(ctx, name, queue.Parts{Journal: c.Journal, Schemas: c.Sealing.Schemas, Control: c.Control})
	}
	return kept, err
}

// HasOnlyCopies reports whether a queue has messages that a relay in its place may not send.
func (c *consumerObjects) hasOnlyCopies(ctx context.Context, projector string) (bool, error) {
	name, isQueue := strings.CutPrefix(projector, queue.Prefix)
	if !isQueue {
		return false, nil
	}
	return queue.HasOnlyCopies(ctx, c.Control, c.Journal, name)
}
