package engine

import (
	"context"
	"strings"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/queue"
	"github.com/lanternist/lanternist/projectors/stream"
)

// keptBacklog describes the data of a removed relay or queue. It is immutable.
type keptBacklog struct {
	checkpoint stream.Checkpoint
	messages   int
}

// detach copies the events of a removed queue's messages. A removed consumer must not hold the journal: that would stop
// all views in the end, and make the source retain its log.
func (c *consumerObjects) detach(ctx context.Context, projector string) (_ *keptBacklog, err error) {
	kept := &keptBacklog{}
	if kept.checkpoint, _, err = c.checkpoint(ctx, projector); err != nil {
		return nil, err
	}
	if name, isQueue := strings.CutPrefix(projector, queue.Prefix); isQueue {
		kept.messages, err = queue.Detach(ctx, name, queue.Parts{Journal: c.Journal, Schemas: c.Sealing.Schemas, Control: c.Control})
	}
	return kept, err
}

// hasOnlyCopies reports whether a queue has messages that a relay in its place may not send.
func (c *consumerObjects) hasOnlyCopies(ctx context.Context, projector string) (bool, error) {
	name, isQueue := strings.CutPrefix(projector, queue.Prefix)
	if !isQueue {
		return false, nil
	}
	return queue.HasOnlyCopies(ctx, c.Control, c.Journal, name)
}

// keptBacklogs returns the backlogs of removed relays and queues for the status.
func (s *objectSet) keptBacklogs() (all []httpapi.KeptBacklog) {
	for _, o := range s.host.state.get().objects {
		if o.kept == nil {
			continue
		}
		usable, err := s.host.canContinue(o.kept.checkpoint) // the status of the archive has the error
		all = append(all, httpapi.KeptBacklog{
			Projector: o.name, Offset: o.kept.checkpoint.Offset, Messages: o.kept.messages, Expired: err == nil && !usable,
		})
	}
	return all
}
