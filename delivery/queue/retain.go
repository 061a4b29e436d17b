package queue

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/store/journal"
)

// pieceBytes is how much of an event is stored under one key. By default, a NATS server accepts at most 1 MiB.
const pieceBytes = 512 << 10

// retain advances the claim on the journal, and finds the oldest message and those that copyHeld must copy.
func (q *Queue) retain(ctx context.Context) error {
	if err := q.flush(ctx); err != nil { // the journal may drop an event only after its message is durably gone
		return err
	}
	q.state.countHeld()
	if err := q.releaseGaps(ctx); err != nil {
		return err
	}
	s, first := q.state, stream.Forever
	s.oldest, s.uncopied = time.Time{}, nil
	for _, g := range s.groups {
		if added := g.messages[0].Added; g.held == 0 && (s.oldest.IsZero() || added.Before(s.oldest)) {
			s.oldest = added
		}
		for _, m := range g.messages {
			if m.Pieces > 0 || m.unreadable {
				continue
			}
			first = min(first, m.Offset)
			if g.held > 0 {
				s.uncopied = append(s.uncopied, m.Number)
			}
		}
	}
	slices.Sort(s.uncopied)
	q.events.claim(first)
	q.events.batches = nil
	return nil
}

// copyHeld copies some events of held keys to the control store, so that a dead letter does not fill the journal.
func (q *Queue) copyHeld(ctx context.Context) error {
	s := q.state
	for n, size := 0, 0; n < maxChores && size < maxPullBytes && len(s.uncopied) > 0; n++ {
		m := s.messages[s.uncopied[0]]
		if s.uncopied = s.uncopied[1:]; m == nil {
			continue
		}
		pieces, bytes, err := q.events.copy(ctx, m)
		if m.unreadable = isUnreadable(err); m.unreadable {
			continue // a pull reports it in a dead letter
		}
		if err != nil {
			return err
		}
		s.changes = append(s.changes, pieces...)
		s.save(m)
		size += bytes
	}
	return nil
}

// copy returns the changes that store the event of a message, and their size. It sets the message's number of pieces.
func (r *events) copy(ctx context.Context, m *message) (pieces []change, bytes int, err error) {
	ev, err := r.read(ctx, m)
	var sealed []byte
	if err == nil {
		sealed, err = journal.AppendEvent(nil, &ev, r.parts.Schemas)
	}
	if err != nil {
		return nil, 0, fmt.Errorf("copy event %s: %w", m.Offset, err)
	}
	for piece := range slices.Chunk(sealed, pieceBytes) {
		pieces = append(pieces, change{r.keys.piece(m.Number, len(pieces)), piece})
	}
	m.Pieces = len(pieces)
	return pieces, len(sealed), nil
}
