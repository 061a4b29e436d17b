package relay

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/delivery/stream"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/sink"
)

// messagePool has empty messages with room for their headers.
var messagePool = sync.Pool{New: func() any { return &Message{Headers: make([]Header, 0, 16)} }}

// messageRef identifies a message across calls of Handle. The id is not enough, because a producer can repeat it.
type messageRef struct {
	offset event.Offset
	id     string
}

// queued is a message of a batch.
type queued struct {
	message *Message // nil once the target has stored it
	id      string
	order   Order
}

// markStored returns the message to the pool.
func (q *queued) markStored() {
	*q.message = Message{Headers: q.message.Headers[:0]}
	messagePool.Put(q.message)
	q.message = nil
}

// entry is an event of a batch. Its messages are sent one after the other.
type entry struct {
	index          int // among the events of the call
	offset         event.Offset
	first, at, end int   // its messages in batch.messages; those before at are stored
	err            error // why it cannot be encoded
	waits          int   // number of links to it from unfinished entries
	followers      int   // number of the first link from it; 0 if there is none
}

func (e *entry) finished() bool { return e.at == e.end && e.err == nil }

// link makes an entry wait for an earlier one.
type link struct {
	follower int
	next     int // number of the next link from the same entry, or 0
}

// batch has the messages of the events of one call of Handle. An event is ready when all earlier ones that it stays in
// order with are stored. So the events behind a refused one are never sent.
type batch struct {
	limits   Capabilities
	entries  []entry
	messages []queued
	links    []link         // link number n is at n-1
	last     map[string]int // the last entry with each key
	whole    map[scope]int  // the last entry that concerns the whole of each scope
	ready    []int          // entries; no two have a key in common
	refused  map[int]error  // by entry
	round    []Message      // what next has returned: the messages of the first entries of ready
	stored   int            // how many messages the target has stored during this call

	documents []consumers.FeedResult // by index of event; nil if the relay has no view
}

func newBatch(limits Capabilities) *batch {
	return &batch{limits: limits, last: map[string]int{}, whole: map[scope]int{}, refused: map[int]error{}}
}

// reset empties the batch and keeps its memory.
func (b *batch) reset() {
	b.documents = nil
	clear(b.entries)
	clear(b.messages)
	clear(b.last)
	clear(b.whole)
	clear(b.refused)
	clear(b.round[:cap(b.round)])
	b.entries, b.messages, b.links, b.ready, b.stored = b.entries[:0], b.messages[:0], b.links[:0], b.ready[:0], 0
}

// newMessage appends an empty message, which belongs to the event that is added next.
func (b *batch) newMessage(id string, order *Order) *Message {
	m := messagePool.Get().(*Message)
	m.ID, m.Key = id, order.Key
	b.messages = append(b.messages, queued{message: m, id: id, order: *order})
	return m
}

// add adds an event, whose messages begin at first. err is why it cannot be encoded. confirmed has the messages that the
// target has stored during earlier calls.
func (b *batch) add(index int, offset event.Offset, first int, err error, confirmed map[messageRef]bool) {
	if first == len(b.messages) && err == nil {
		return
	}
	n := len(b.entries)
	b.entries = append(b.entries, entry{index: index, offset: offset, first: first, at: first, end: len(b.messages), err: err})
	for i := first; i < len(b.messages); i++ {
		b.linkKeys(n, &b.messages[i].order)
		b.linkScopes(n, &b.messages[i].order)
	}
	e := &b.entries[n]
	if e.waits > 0 {
		return // if an earlier event is sent again, so is this one
	}
	for ; len(confirmed) > 0 && e.at < e.end && confirmed[b.ref(n)]; e.at++ {
		b.messages[e.at].markStored()
	}
	b.release(n)
}

// linkKeys makes an entry wait for the previous one with each of its keys.
func (b *batch) linkKeys(n int, o *Order) {
	for key := range o.keys() {
		if previous, known := b.last[key]; known {
			b.link(previous, n)
		}
		b.last[key] = n
	}
}

// linkScopes makes an entry wait for those that concern the whole of its scopes. If it concerns a whole scope itself, it
// waits for all entries in that scope.
func (b *batch) linkScopes(n int, o *Order) {
	for kind := subjectScope; kind <= changesScope && (len(b.whole) > 0 || o.whole != noScope); kind++ {
		s, has := o.scope(kind)
		if !has {
			continue
		}
		previous, known := b.whole[s]
		if known {
			b.link(previous, n)
		}
		if kind != o.whole {
			continue
		}
		for other := previous; other < n; other++ {
			if b.within(other, s) {
				b.link(other, n)
			}
		}
		b.whole[s] = n
	}
}

// within reports whether a message of an entry is in a scope.
func (b *batch) within(n int, s scope) bool {
	for i := b.entries[n].first; i < b.entries[n].end; i++ {
		if own, has := b.messages[i].order.scope(s.kind); has && own == s {
			return true
		}
	}
	return false
}

func (b *batch) link(earlier, later int) {
	if e := &b.entries[earlier]; earlier != later && !e.finished() {
		b.links = append(b.links, link{follower: later, next: e.followers})
		e.followers = len(b.links)
		b.entries[later].waits++
	}
}

// message returns the next message of an unfinished entry.
func (b *batch) message(n int) *Message { return b.messages[b.entries[n].at].message }

// ref identifies the next message of an unfinished entry.
func (b *batch) ref(n int) messageRef {
	return messageRef{b.entries[n].offset, b.messages[b.entries[n].at].id}
}

// release makes an entry that waits for no other ready, unless it is finished or its next message cannot be sent.
func (b *batch) release(n int) {
	switch e, limit := &b.entries[n], b.limits.MaxBytes; {
	case e.finished():
	case e.err != nil:
		b.refused[n] = e.err
	case limit > 0 && b.message(n).Size() > limit:
		b.refused[n] = sink.Permanentf("the message has %d bytes, and the target takes at most %d", b.message(n).Size(), limit)
	default:
		b.ready = append(b.ready, n)
	}
}

// markStored records that the target has stored the next message of an entry, and releases what has waited for it.
func (b *batch) markStored(n int) {
	e := &b.entries[n]
	b.messages[e.at].markStored()
	b.stored++
	if e.at++; e.at < e.end {
		b.release(n)
		return
	}
	for number := e.followers; number > 0; number = b.links[number-1].next {
		follower := b.links[number-1].follower
		if b.entries[follower].waits--; b.entries[follower].waits == 0 {
			b.release(follower)
		}
	}
}

// next returns the messages of the next round: as many ready ones as one call of Send may have. add may be called
// while they are sent.
func (b *batch) next() []Message {
	b.round = slices.Grow(b.round[:0], len(b.ready))
	size := 0
	for i, n := range b.ready {
		m := b.message(n)
		size += m.Size()
		if i > 0 && (i == b.limits.MaxMessages || b.limits.MaxRequestBytes > 0 && size > b.limits.MaxRequestBytes) {
			break
		}
		b.round = append(b.round, *m)
	}
	return b.round
}

// answered records the target's answer to a round. It returns an error if some messages must be sent again, or if a
// person must act.
func (b *batch) answered(rejected []Rejected) (again error) {
	failed := map[int]error{}
	for _, one := range rejected {
		failed[one.Index] = one.Err
	}
	for i := range b.round {
		switch n, err := b.ready[i], failed[i]; {
		case err == nil:
			b.markStored(n)
		case sink.Class(err) == sink.Permanent:
			b.refused[n] = err
		case again == nil || sink.Class(err) == sink.Fatal:
			again = fmt.Errorf("message %s: %w", b.round[i].ID, err)
		}
	}
	b.ready = slices.Delete(b.ready, 0, len(b.round))
	return again
}

// confirm adds stored messages to confirmed: those of unfinished events, and those of finished ones if all is set.
func (b *batch) confirm(confirmed map[messageRef]bool, all bool) {
	for n := range b.entries {
		if e := &b.entries[n]; all || !e.finished() {
			for i := e.first; i < e.at; i++ {
				confirmed[messageRef{e.offset, b.messages[i].id}] = true
			}
		}
	}
}

// left returns the indexes of the events that are neither finished nor refused.
func (b *batch) left() (indexes []int) {
	for n := range b.entries {
		if e := &b.entries[n]; !e.finished() && b.refused[n] == nil {
			indexes = append(indexes, e.index)
		}
	}
	return indexes
}

// result returns nil if everything was sent, or which events were not.
func (b *batch) result() error {
	if len(b.refused) == 0 {
		return nil
	}
	e := &stream.PartialError{Left: b.left()}
	for _, n := range slices.Sorted(maps.Keys(b.refused)) {
		e.Refused = append(e.Refused, stream.RefusedEvent{Index: b.entries[n].index, Err: b.refused[n]})
	}
	return e
}
