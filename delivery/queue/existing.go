package queue

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// existingRow is the message of an existing row. The journal does not have its event, so it has a copy from the start.
type existingRow struct {
	message *message
	sealed  []byte
}

// handleExisting adds the messages of existing rows, and blocks while the queue is full.
func (q *Queue) handleExisting(ctx context.Context, events []event.Event) error {
	rows, err := q.sealRows(ctx, events) // before any wait, so that an erasure during the wait applies to them
	for first := true; err == nil && len(rows) > 0; first = false {
		if err := q.await(ctx, func(s *snapshot) bool { return !s.stats.Full }); err != nil {
			return err
		}
		err = q.update(ctx, func(context.Context) error {
			if first {
				rows = q.state.withoutAdded(rows)
			}
			rows = q.addRows(rows)
			return nil
		})
	}
	return err
}

// sealRows returns the messages of the rows that the queue selects.
func (q *Queue) sealRows(ctx context.Context, events []event.Event) (rows []existingRow, err error) {
	for i := range events {
		messages, err := q.messagesOf(ctx, events[i:i+1])
		if err != nil {
			return nil, err
		}
		for _, m := range messages {
			sealed, err := journal.AppendEvent(nil, &events[i], q.parts.Schemas)
			if err != nil {
				return nil, fmt.Errorf("copy existing row %s: %w", m.EventID, err)
			}
			rows = append(rows, existingRow{m, sealed})
		}
	}
	return rows, nil
}

// withoutAdded removes the rows that the queue has. They come again if it was stopped in the middle of a chunk.
func (s *state) withoutAdded(rows []existingRow) []existingRow {
	missing := make(map[string]bool, len(rows))
	for _, r := range rows {
		missing[r.message.EventID] = true
	}
	for _, m := range s.messages {
		delete(missing, m.EventID)
	}
	return slices.DeleteFunc(rows, func(r existingRow) bool { return !missing[r.message.EventID] })
}

// addRows adds rows until the queue is full, and returns the rest. The offset of the cursor does not move.
func (q *Queue) addRows(rows []existingRow) (rest []existingRow) {
	s, now := q.state, q.parts.Now().UTC()
	for ; len(rows) > 0 && len(s.messages) < q.cfg.MaxMessages; rows = rows[1:] {
		m := rows[0].message
		m.Number, m.Added = s.cursor.Next, now
		s.cursor.Next++
		for piece := range slices.Chunk(rows[0].sealed, pieceBytes) {
			s.changes = append(s.changes, change{s.keys.piece(m.Number, m.Pieces), piece})
			m.Pieces++
		}
		s.insert(m)
		s.save(m)
	}
	s.changes = append(s.changes, change{s.keys.cursor(), s.cursor})
	return rows
}
