package stream

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/event"
)

// readErasedAgain replaces events by what the journal has now, if they are older than the last erasure. During an
// outage a slice can wait for hours, and must not reach the handler with values that were erased meanwhile.
func (p *Projector) readErasedAgain(ctx context.Context, events []event.Event) error {
	if slices.ContainsFunc(events, isExisting) {
		if err := checkChunk(ctx); err != nil {
			return err
		}
	}
	_, end := p.parts.Journal.Forgotten()
	for len(events) > 0 && events[0].Offset <= end {
		if isExisting(events[0]) { // it is not in the journal
			events = events[1:]
			continue
		}
		batch, err := p.parts.Journal.Read(ctx, events[0].Offset.Sequence())
		if err != nil {
			return lasting(err)
		}
		for i := range batch.Parts {
			for _, now := range batch.Parts[i].Events {
				if len(events) > 0 && events[0].Offset == now.Offset && !isExisting(events[0]) {
					events[0], events = now, events[1:]
				}
			}
		}
	}
	return nil
}
