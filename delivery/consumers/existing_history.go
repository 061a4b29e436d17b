package consumers

import (
	"context"
	"errors"
	"fmt"
	"io"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgtype"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/trust"
)

// StartHistory begins a run with the events of the event store that are older than the consumer's first event in the
// journal. The consumer reads no journal until the run has ended.
func (s *Sender) StartHistory(ctx context.Context, store *row.Schema) error {
	s.storing.Lock()
	defer s.storing.Unlock()
	return s.begin(ctx, []*row.Schema{store}, "")
}

// SendsRows reports whether rows of tables were ever requested.
func (s *Sender) SendsRows() bool {
	r := s.run.Load()
	return r != nil && !r.isHistory()
}

func (r *run) isHistory() bool {
	return len(r.Tables) == 1 && r.Tables[0].Name == envelopes.EventStoreTable
}

// lastBefore returns a position that divides the transactions up to an offset from the later ones.
func (s *Sender) lastBefore(ctx context.Context, after event.Offset) (pglogrepl.LSN, error) {
	head := s.parts.Journal.Head()
	r := stream.NewReader(s.parts.Journal, stream.Span{After: after, Last: head.Offset}, stream.Filter{})
	for r.At() < head.Offset {
		events, err := r.Read(ctx, stream.Bounds{Events: 1})
		if err != nil && !errors.Is(err, io.EOF) {
			return 0, fmt.Errorf("find the first event of the journal: %w", err)
		}
		if len(events) > 0 {
			return events[0].Transaction.CommitLSN - 1, nil
		}
	}
	return head.CommitLSN, nil
}

// toHistory makes a chunk of the event store precede the events after an offset, and removes the rows that are among
// those. c is the cursor behind the chunk. A loaded row always stays, because it is not known when it was committed.
func (s *Sender) toHistory(ctx context.Context, chunk *stream.Chunk, c cursor, after event.Offset) error {
	last, err := s.lastBefore(ctx, after)
	if err != nil {
		return err
	}
	if c.LoadedAt > last { // a recovery may have sent the loaded rows again, which gives them its positions
		last = max(c.LoadedAt, trust.OfTable(s.parts.Mirror, c.OID).Floor.LSN)
	}
	all, number := chunk.Rows, c.Rows-int64(len(chunk.Rows))
	chunk.At, chunk.Leads, chunk.Rows = after, true, all[:0]
	for _, ev := range all {
		if number++; ev.Transaction.CommitLSN > last {
			continue
		}
		var recorded pgtype.Timestamptz
		if at := ev.Schema.Column("recorded_at"); at >= 0 && recorded.Scan(string(ev.After.Column(at).Text)) == nil {
			ev.Transaction.CommitTime = recorded.Time.UTC()
		}
		ev.Offset, ev.Ordinal = after, uint32(number)
		chunk.Rows = append(chunk.Rows, ev)
	}
	return nil
}
