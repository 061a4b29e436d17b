package queue

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/deadletter"
)

// documentID names a message in its dead letter. The event's id alone is not unique after a replay.
func (m *message) documentID() string { return m.EventID + "#" + strconv.FormatUint(m.Number, 10) }

// deadMessage returns the dead message of a letter, or nil.
func (s *state) deadMessage(l *deadletter.Letter) *message {
	number, err := strconv.ParseUint(l.DocumentID[strings.LastIndexByte(l.DocumentID, '#')+1:], 10, 64)
	if m := s.dead[number]; err == nil && m != nil && m.documentID() == l.DocumentID {
		return m
	}
	return nil
}

// park creates the dead letter of a message. The message stays in the queue and blocks its key.
func (q *Queue) park(ctx context.Context, m *message, reason string) error {
	l := deadletter.Letter{
		Projector: q.projector, DocumentID: m.documentID(), Offset: m.Offset,
		Reason: reason, Class: sink.Permanent.String(), Attempts: m.Failures,
	}
	var ev event.Event
	if e, _, err := q.events.envelopeAnd(ctx, m, &ev); err == nil {
		if l.Payload = e.AppendJSON(nil); q.cfg.Documents != nil {
			l.Sent, _ = q.cfg.Documents.Document(&ev)
		}
	} else if !isUnreadable(err) {
		return err
	}
	if err := q.parts.Letters.Park(ctx, l); err != nil {
		return err
	}
	m.Dead, m.Until = true, time.Time{}
	q.state.save(m)
	q.log.Error("event parked", "event", m.EventID, "offset", m.Offset, "attempts", m.Failures)
	return nil
}

// Redrive removes dead letters and offers their messages again, before the later messages of their keys. Each has all of
// its attempts again.
func (q *Queue) Redrive(ctx context.Context, letters []deadletter.Letter) error {
	for i := range letters {
		if l := &letters[i]; l.Projector != q.projector {
			return fmt.Errorf("redrive dead letter %s: it is of %s, not of %s", l.ID, l.Projector, q.projector)
		}
	}
	return q.update(ctx, func(ctx context.Context) error {
		var revived []*message
		for i := range letters {
			if m := q.state.deadMessage(&letters[i]); m != nil {
				m.Dead, m.Failures = false, 0
				q.state.save(m)
				revived = append(revived, m)
			}
		}
		return q.resolve(ctx, revived)
	})
}

// resolve stores the changes, and then removes the letters of messages that are no longer dead.
func (q *Queue) resolve(ctx context.Context, messages []*message) error {
	if err := q.flush(ctx); err != nil {
		return err
	}
	for _, m := range messages {
		if err := q.parts.Letters.Resolve(ctx, q.projector, m.documentID(), m.Offset); err != nil {
			return err
		}
	}
	return nil
}

// reconcile removes the messages whose dead letters were discarded.
func (q *Queue) reconcile(ctx context.Context) error {
	if q.parts.Letters.Count(q.projector) == len(q.state.dead) {
		return nil
	}
	for _, m := range q.state.dead {
		_, parked, err := q.parts.Letters.Parked(ctx, q.projector, m.documentID())
		if err != nil {
			return err
		}
		if !parked {
			q.state.remove(m)
		}
	}
	return nil
}

// removeStaleLetters removes the letters that have no dead message. A crash during park or resolve leaves them.
func (q *Queue) removeStaleLetters(ctx context.Context) error {
	return q.parts.Letters.List(ctx, deadletter.Filter{Projector: q.projector}, func(l deadletter.Letter) error {
		if l.Class == deadletter.Damaged || q.state.deadMessage(&l) != nil {
			return nil
		}
		return q.parts.Letters.Resolve(ctx, q.projector, l.DocumentID, l.Offset)
	})
}
