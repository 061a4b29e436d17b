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
	return lasting(p.parts.Journal.ReadAgain(ctx, events))
}
