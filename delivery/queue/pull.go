package queue

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"strconv"
	"time"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/relay"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
)

const (
	// maxPullBytes is the size of events at which a pull is full. Its last event may exceed it.
	maxPullBytes = 4 << 20
	// lookahead is how far apart the numbers of a key's messages in one pull may be. It bounds the batches to decode.
	lookahead = 1000
)

// Delivery is a leased message.
type Delivery struct {
	LeaseID string          `json:"lease_id" doc:"Names the message in ack, nack and extend."`
	Expires time.Time       `json:"expires" doc:"When the lease ends."`
	Attempt int             `json:"attempt" doc:"1, plus the number of times that this message has failed."`
	Group   string          `json:"group" doc:"Digest of the key. Process and acknowledge the messages of a group in order."`
	Event   json.RawMessage `json:"event" doc:"The event, in the consumer's version and mode."`
}

// pull collects the messages of one call of Pull.
type pull struct {
	token      string
	until      time.Time
	room       int // for messages
	bytes      int
	deliveries []Delivery
	notices    notices
	unread     error // why documents could not be read; the queue itself is intact
}

func (p *pull) deliver(m *message, text []byte) {
	p.deliveries = append(p.deliveries, Delivery{
		LeaseID: strconv.FormatUint(m.Number, 10) + "-" + m.Lease, Expires: m.Until, Attempt: m.Failures + 1, Group: m.Key, Event: text,
	})
	p.room, p.bytes = p.room-1, p.bytes+len(text)
}

func (p *pull) full() bool { return p.room <= 0 || p.bytes >= maxPullBytes }

// Pull leases at most limit messages, beginning with the oldest key that is not blocked. It does not wait for messages.
// A lease of 0 means Config.Lease.
func (q *Queue) Pull(ctx context.Context, limit int, lease time.Duration) ([]Delivery, error) {
	p := pull{token: rand.Text(), room: limit, deliveries: []Delivery{}}
	err := q.update(ctx, func(ctx context.Context) error {
		p.until = q.parts.Now().UTC().Add(cmp.Or(lease, q.cfg.Lease))
		for replaced := 0; ; {
			if err := q.fill(ctx, &p); err != nil {
				return err
			}
			n, err := q.addDocuments(ctx, &p)
			if replaced += n; err != nil || n == 0 || replaced >= maxReplaced {
				q.totals.Delivered += uint64(len(p.deliveries))
				return err
			}
		}
	})
	unfit := errors.Is(p.unread, consumers.ErrUnfitView)        // the status reports it
	if q.unfit.Store(unfit); len(p.deliveries) == 0 && !unfit { // else the next pull reports it
		err = cmp.Or(err, p.unread)
	}
	if err != nil {
		return nil, err
	}
	return p.deliveries, nil
}

// fill leases ready messages until a pull is full.
func (q *Queue) fill(ctx context.Context, p *pull) error {
	for skipped := 0; len(q.state.ready) > 0 && !p.full() && skipped < maxChores; {
		room := p.room
		if err := q.leaseGroup(ctx, q.state.ready[0], p); err != nil {
			return err
		}
		if p.room == room {
			skipped++
		}
	}
	return nil
}

// Wait blocks until a message can be pulled, the queue is closed, or ctx ends. Another worker may pull that
// message first.
func (q *Queue) Wait(ctx context.Context) error {
	if q.unfit.Load() {
		return backoff.Sleep(ctx, unfitPause)
	}
	return q.await(ctx, func(s *snapshot) bool { return s.stats.ReadyKeys > 0 || errors.Is(s.err, ErrClosed) })
}

// leaseGroup leases the first messages of a key. A message that has failed is leased alone: if a later one crashes the
// worker, this one must not use up its attempts.
func (q *Queue) leaseGroup(ctx context.Context, g *group, p *pull) error {
	first := g.messages[0]
	for _, m := range g.messages {
		if m != first && (p.full() || first.Failures > 0 || m.Failures > 0 || m.Number-first.Number > lookahead) {
			break
		}
		if q.state.blocker(m) != nil {
			break
		}
		if leased, err := q.lease(ctx, m, p); err != nil || !leased {
			return err
		}
	}
	return nil
}

// lease adds a message to a pull. A message that cannot be delivered becomes a dead letter instead.
func (q *Queue) lease(ctx context.Context, m *message, p *pull) (leased bool, err error) {
	var ev event.Event
	e, change, err := q.events.envelopeAnd(ctx, m, &ev)
	selected := true
	switch {
	case err != nil && !isUnreadable(err):
		return false, err
	case err == nil && (m.Unrouted || e.Failure != nil):
		var order relay.Order
		order, err = q.route(&change, e)
		selected = order.Key != ""
	}
	if err != nil {
		m.Failures++
		return false, q.park(ctx, m, err.Error())
	}
	if !selected { // by the corrected expression
		q.state.remove(m)
		return false, nil
	}
	m.Lease, m.Until = p.token, p.until
	q.state.save(m)
	if feed := q.cfg.Documents; feed != nil {
		p.notices = notices{append(p.notices.messages, m), append(p.notices.events, ev)}
		p.room, p.bytes = p.room-1, p.bytes+feed.Size(&ev)
	} else {
		p.deliver(m, q.cfg.Consumer.Append(nil, e))
	}
	return true, nil
}
