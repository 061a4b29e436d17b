package queue

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/journal"
)

// Handle implements stream.Handler. It adds the messages of events, and blocks while the queue is full.
func (q *Queue) Handle(ctx context.Context, events []event.Event) error {
	// The gap for expired events is not in the journal either.
	if len(events) > 0 && (events[0].Op == event.Existing || events[0].Op == event.Gap && errors.Is(q.parts.Journal.Retains(events[0].Offset), journal.ErrTrimmed)) {
		return q.handleExisting(ctx, events)
	}
	messages, err := q.messagesOf(ctx, events)
	for err == nil && len(messages) > 0 {
		if err := q.await(ctx, func(s *snapshot) bool { return !s.stats.Full }); err != nil {
			return err
		}
		err = q.update(ctx, func(context.Context) error {
			messages = q.add(messages, stream.Replaying(ctx))
			return nil
		})
	}
	return err
}

// messagesOf returns a message for each envelope that the queue selects, or for which an expression fails.
func (q *Queue) messagesOf(ctx context.Context, events []event.Event) (messages []*message, err error) {
	var envelopes []event.Envelope
	for i := range events {
		if envelopes, err = q.events.translator.AppendWithRecovered(ctx, envelopes[:0], &events[i]); err != nil {
			return nil, fmt.Errorf("event %s: %w", events[i].Offset, err)
		}
		change := relay.ChangeOf(&events[i], envelopes)
		for _, e := range envelopes {
			if !q.cfg.Consumer.Wants(q.cfg.Route.Rename(&change, &e).Type) {
				continue
			}
			if order, failure := q.route(&change, e); order.Key != "" {
				m := &message{Offset: events[i].Offset, EventID: e.ID, Key: digest(order.Key), Unrouted: failure != nil}
				m.setOrder(&order)
				messages = append(messages, m)
			}
		}
	}
	return messages, nil
}

// route returns the order of an event, or none if it does not meet the condition. After an error it has an order.
// It does not ask for the type, because a message stays in the queue when the consumer's types change.
func (q *Queue) route(change *relay.Change, e event.Envelope) (relay.Order, error) {
	e = q.cfg.Consumer.Cast(*q.cfg.Route.Rename(change, &e))
	return q.cfg.Route.Order(change, &e)
}

// add adds messages until the queue is full, and returns the rest. Messages of one offset are added together.
func (q *Queue) add(messages []*message, replayed bool) (rest []*message) {
	s, now := q.state, q.parts.Now().UTC()
	known := s.cursor.Offset
	for i, m := range messages {
		if !replayed && m.Offset <= known {
			continue
		}
		if len(s.messages) >= q.cfg.MaxMessages && (i == 0 || messages[i-1].Offset != m.Offset) {
			rest = messages[i:]
			break
		}
		m.Number, m.Added = s.cursor.Next, now
		s.cursor.Next++
		if !replayed {
			s.cursor.Offset = m.Offset
		}
		s.insert(m)
		s.save(m)
		q.events.claim(min(q.events.claimed, m.Offset))
	}
	s.changes = append(s.changes, change{s.keys.cursor(), s.cursor})
	return rest
}
