package queue

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/store/control"
)

// adoptJournal continues a queue with another journal, or with an older copy of its journal. It removes the messages
// whose events are gone, because the gap and all later messages would wait for them. Dead letters stay. The cursor is
// written last, so a crash repeats the removal.
func (q *Queue) adoptJournal(ctx context.Context) error {
	s, j := q.state, q.parts.Journal
	if s.cursor.JournalID == j.Identity() && s.cursor.Offset <= j.Head().Offset {
		return nil
	}
	before := len(s.messages)
	for _, number := range slices.Sorted(maps.Keys(s.messages)) {
		m := s.messages[number]
		if m.Dead {
			continue
		}
		if _, _, err := q.events.envelope(ctx, m); isUnreadable(err) {
			s.remove(m)
		} else if err != nil {
			return err
		}
	}
	if lost := before - len(s.messages); lost > 0 {
		q.log.Warn("messages removed: their events were lost with the earlier journal", "messages", lost)
	}
	s.cursor.JournalID, s.cursor.Offset = j.Identity(), 0
	s.changes = append(s.changes, change{s.keys.cursor(), s.cursor})
	return nil
}

// CountUncopied returns how many messages a queue would lose with its journal. The queue need not be open.
func CountUncopied(ctx context.Context, store control.Store, name string) (n int, err error) {
	err = eachStored(ctx, store, name, func(m *message) {
		if m.Pieces == 0 && !m.Dead {
			n++
		}
	})
	return n, err
}
