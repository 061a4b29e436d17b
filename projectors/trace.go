package projectors

import (
	"context"
	"errors"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/store/journal"
)

// Tracer receives the spans of traced transactions. Its methods must not block.
type Tracer interface {
	// Projected is called when the documents of a transaction are written or parked.
	Projected(*tracing.Projection)
	// Drop is called instead if a round has too many traced transactions.
	Drop()
}

const (
	spanDocumentsMax = 16  // ids in one span
	spanKeysMax      = 256 // keys that are read for one span, including repeated ones
)

// errSpanFull ends the search for the documents of a span.
var errSpanFull = errors.New("span is full")

// roundTrace collects the spans of a round. A round that fails reports none, because the next one reads the same
// events.
type roundTrace struct {
	round   *round
	tx      *event.Transaction  // of the last event
	current *tracing.Projection // of tx; nil if tx is not traced
	keys    int                 // read for current
	pending []*tracing.Projection
}

// newRoundTrace returns nil if tracing is off, or if readers do not see the generation.
func newRoundTrace(r *round) *roundTrace {
	if r.u.set.cfg.Tracer == nil || !r.u.live {
		return nil
	}
	return &roundTrace{round: r}
}

// event adds the documents that a processed event affects to the span of its transaction. It looks them up again,
// because the round skips joins that it has followed for an earlier transaction.
func (t *roundTrace) event(batch *journal.Batch, ev *event.Event) {
	if ev.Transaction != t.tx {
		t.begin(batch, ev.Transaction)
	}
	if t.current == nil || t.current.Truncated {
		return
	}
	var all bool
	var err error
	r := t.round
	if r.snapshot == nil {
		_, err = r.u.def.View.Rows(ev, func(key []byte, _ row.Row) error { return t.add(key) })
	} else {
		all, err = r.u.def.View.Affected(r.snapshot, ev, nil, t.add)
	}
	t.current.Truncated = all || err != nil
	if err != nil && !errors.Is(err, errSpanFull) {
		r.u.set.log.Warn("documents of a span not read", "error", err)
	}
}

// begin starts a span, unless the transaction is not traced or continues from the previous batch.
func (t *roundTrace) begin(batch *journal.Batch, tx *event.Transaction) {
	t.tx = tx
	parent, traced := tracing.ParentOf(tx)
	if c := t.current; c != nil && c.CommitLSN == tx.CommitLSN && c.Parent == parent {
		return
	}
	t.end()
	if u := t.round.u; traced {
		t.current = &tracing.Projection{
			Parent: parent, CommitLSN: tx.CommitLSN, Appended: batch.Time,
			View: u.def.View.Name(), Sink: u.set.cfg.Sink, Generation: u.info.Number,
		}
	}
}

// add adds the document of a key to the current span.
func (t *roundTrace) add(key []byte) error {
	if t.keys++; t.keys > spanKeysMax {
		return errSpanFull
	}
	id := t.round.u.def.View.ID(key)
	if slices.Contains(t.current.Documents, id) {
		return nil
	}
	if len(t.current.Documents) == spanDocumentsMax {
		return errSpanFull
	}
	t.current.Documents = append(t.current.Documents, id)
	return nil
}

// end keeps the current span for report, if its transaction affects a document.
func (t *roundTrace) end() {
	switch c := t.current; {
	case c == nil, len(c.Documents) == 0 && !c.Truncated:
	case len(t.pending) == tracing.MaxQueued:
		t.round.u.set.cfg.Tracer.Drop()
	default:
		t.pending = append(t.pending, c)
	}
	t.current, t.keys = nil, 0
}

// report hands the spans to the tracer. Their documents must be written or parked. t may be nil.
func (t *roundTrace) report(ctx context.Context) {
	if t == nil {
		return
	}
	t.end()
	u := t.round.u
	for _, p := range t.pending {
		for _, id := range p.Documents {
			if _, parked, err := u.set.letters.Parked(ctx, u.letters.name, id); err != nil {
				u.set.log.Warn("dead letters of a span not read", "error", err)
			} else if parked {
				p.Parked = append(p.Parked, id)
			}
		}
		u.set.cfg.Tracer.Projected(p)
	}
	t.pending = nil
}
