package stream

import (
	"context"

	"github.com/lanternist/lanternist/event"
)

// readErasedAgain replaces events by what the journal has now, if they are older than the last erasure. During an
// outage a slice can wait for hours, and must not reach the handler with values that were erased meanwhile.
func (p *Projector) readErasedAgain(ctx context.Context, events []event.Event) error {
	if chunk, ok := ctx.Value(chunkKey{}).(*Chunk); ok { // its rows are not in the journal
		return chunk.check()
	}
	_, end := p.parts.Journal.Forgotten()
	for len(events) > 0 && events[0].Offset <= end {
		batch, err := p.parts.Journal.Read(ctx, events[0].Offset.Sequence())
		if err != nil {
			return lasting(err)
		}
		for i := range batch.Parts {
			for _, now := range batch.Parts[i].Events {
				if len(events) > 0 && events[0].Offset == now.Offset {
					events[0], events = now, events[1:]
				}
			}
		}
	}
	return nil
}
