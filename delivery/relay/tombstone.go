package relay

import (
	"cmp"

	"github.com/lanternist/lanternist/event"
)

// tombstone is a key that has ended in a topic. The zero value is none.
type tombstone struct{ key, topic string }

// tombstoneOf returns the key that a change ends: that of a deleted row, or the old one of an update that gives the row
// another key or topic. v has the change's own envelope, whose message has the given key.
func (c *encoder) tombstoneOf(ev *event.Event, change *Change, v *variables, key string) tombstone {
	if change.op != event.Delete && change.op != event.Update || change.row == "" && c.route.key == nil {
		return tombstone{}
	}
	now := tombstone{key: key}
	if c.route.topic != nil {
		now.topic, _ = c.route.topic.string(v) // encode reports the error
	}
	if change.op == event.Delete {
		return now
	}
	old := tombstone{key: cmp.Or(change.oldRow, change.row)}
	if ev.Before != nil && (c.route.key != nil || c.route.topic != nil) {
		old = c.placeBefore(ev, *v.envelope)
	} else if c.route.key != nil || c.route.topic != nil {
		return tombstone{}
	}
	if old == now {
		return tombstone{}
	}
	return old
}

// placeBefore returns the key and topic that the row had before an update. It returns none if an expression fails for
// the old values, because these are incomplete, or no message could be sent with them.
func (c *encoder) placeBefore(ev *event.Event, e event.Envelope) (old tombstone) {
	unchanged := *ev
	unchanged.After = ev.Before
	unchanged.Schema, _ = c.route.tableOf(ev) // after an error, it is the event's own
	before := unchanged.Envelope(event.Source{})
	e.Subject, e.Key, e.Data = before.Subject, before.Key, before.Data
	v := &variables{envelope: &e}
	var keyErr, topicErr error
	if old.key = e.Subject; c.route.key != nil {
		old.key, keyErr = c.route.key.string(v)
	}
	if c.route.topic != nil {
		old.topic, topicErr = c.route.topic.string(v)
	}
	if keyErr != nil || topicErr != nil || old.key == "" {
		return tombstone{}
	}
	return old
}

// encodeTombstone completes a message that has only its id and key. v has the envelope of the change.
func (c *encoder) encodeTombstone(m *Message, t tombstone, v *variables) (err error) {
	m.Topic, m.Type, m.Subject, m.Time = t.topic, v.envelope.Type, v.envelope.Subject, v.envelope.Time
	m.Headers, err = c.route.appendHeaders(m.Headers, v, c.binding)
	return err
}
