package ingest

import (
	"context"

	"github.com/lanternist/lanternist/event"
)

// OnJournaled makes the pump call f for each transaction that has become durable, with the sequence of its last batch.
// f must not block. OnJournaled must be called before Run.
func (p *Pump) OnJournaled(f func(tx *event.Transaction, batch uint64)) { p.onJournaled = f }

// reportJournaled calls onJournaled for the transactions that end in the batch that was just appended. It reads the
// batch from the journal's memory, because only decoded transactions have their context.
func (p *Pump) reportJournaled(ctx context.Context, sequence uint64) {
	if p.onJournaled == nil {
		return
	}
	batch, err := p.journal.Read(ctx, sequence)
	if err != nil {
		p.log.Warn("batch not traced", "batch", sequence, "error", err)
		return
	}
	for i := range batch.Parts {
		if part := &batch.Parts[i]; part.Complete {
			p.onJournaled(&part.Transaction, sequence)
		}
	}
}
