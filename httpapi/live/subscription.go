package live

import (
	"container/list"
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// Document is a document of a result.
type Document struct {
	ID      string
	Version event.Offset
	Body    []byte // the visible part; it is shared, and must not be changed
}

// Batch changes a client's result to that at a position. Its lists are sorted by id, except that IDs and Order
// have the order of a window.
type Batch struct {
	// IDs has all ids of the result in the batch of Begin, and is nil in later ones. The client drops other documents.
	IDs      []string
	Puts     []Document
	Removes  []string
	Position mirror.Progress
	// Order has all ids of a window in a later batch that changes them or their order. It is nil otherwise.
	Order []string
	// Edge identifies the place at which a window ends; see Window.Resumed. It is 0 without a window, and for an empty one.
	Edge uint64
}

// Empty reports whether the batch has only a position.
func (b Batch) Empty() bool { return b.IDs == nil && len(b.Puts) == 0 && len(b.Removes) == 0 }

// phase is the state of a subscription.
type phase int

const (
	reading   phase = iota // its first read, or another read of its window, has not ended
	settling               // it waits until the watermark covers what was read
	following              // it has a result
	ended
)

// Subscription is the query of one client. One goroutine calls Begin, and then Take and Sent. The other methods may be
// called at any time, from any goroutine.
type Subscription struct {
	hub     *hub
	selects func(document []byte) []byte
	key     string
	place   place
	fixed   int64   // see fixedSize
	number  uint64  // identifies the subscription in its hub; never 0
	window  *window // nil unless the query has one
	ready   chan struct{}
	ctx     context.Context
	cancel  context.CancelCauseFunc

	// Hubs.mu guards the rest.
	result
	phase    phase
	begun    bool            // the hub has released the first result
	serial   uint64          // rises with each read of the hub's subscriptions
	selected uint64          // the last selection.write that it is a candidate for, unless its query has rejected it
	dueAt    int             // its index in hub.due plus 1, or 0
	horizon  mirror.Progress // at the registration, and then at the end of the first read
	reader   *list.Element   // in hub.readers; nil after the first read
	backlog  int64           // the bytes of its collected, released and taken changes, and of its window
	rank     int             // its index in budget.backlogs
}

// Generation identifies the documents that the subscription follows: their journal, projector, definition and
// generation. A position can be passed to Begin only if it is from a subscription with the same Generation and query.
func (s *Subscription) Generation() string { return s.hub.observation.Generation }

// Ready returns a channel that has a value when Take has changes or an error. Take may also find nothing after a value.
// The caller must then send nothing, or the time of the message would reveal a hidden change.
func (s *Subscription) Ready() <-chan struct{} { return s.ready }

// Take returns the changes since the last batch, or the reason why the subscription has ended. It does not block. An
// empty batch has a position up to which the result has not changed.
func (s *Subscription) Take() (Batch, error) { return s.batch(false, 0) }

// batch takes the released changes, without puts below a version. The first batch also gets all ids.
func (s *Subscription) batch(first bool, since event.Offset) (Batch, error) {
	mu := &s.hub.hubs.mu
	mu.Lock()
	if s.phase == ended {
		mu.Unlock()
		return Batch{}, context.Cause(s.ctx)
	}
	taken, b := s.take(), Batch{Position: s.hub.position}
	select {
	case <-s.ready:
	default:
	}
	if first {
		b.IDs = make([]string, 0, len(taken))
	}
	for id, u := range taken {
		if u.body == nil {
			b.Removes = append(b.Removes, id)
			continue
		}
		if first {
			b.IDs = append(b.IDs, id)
		}
		if u.version >= since || s.window != nil {
			b.Puts = append(b.Puts, Document{ID: id, Version: u.version, Body: u.body.data})
		}
	}
	if s.window != nil {
		s.completeBatch(&b, first, since)
	}
	mu.Unlock()
	if s.window == nil {
		slices.Sort(b.IDs)
	}
	slices.Sort(b.Removes)
	slices.SortFunc(b.Puts, func(x, y Document) int { return strings.Compare(x.ID, y.ID) })
	return b, nil
}

// Sent records that the caller no longer uses the last batch. Until then, or until the next Take, the batch counts
// against Config.Memory.
func (s *Subscription) Sent() {
	s.hub.hubs.mu.Lock()
	defer s.hub.hubs.mu.Unlock()
	s.freeTaken()
}

// Context returns a context that is cancelled when the subscription ends, with the reason as its cause. The last batch
// then no longer counts against Config.Memory, so the caller should give up a write that blocks.
func (s *Subscription) Context() context.Context { return s.ctx }

// End ends the subscription and discards the changes that were not taken. It does nothing if it has ended before.
func (s *Subscription) End(reason error) {
	s.hub.hubs.mu.Lock()
	defer s.hub.hubs.mu.Unlock()
	s.end(reason)
}

// Close ends the subscription with ErrClosed.
func (s *Subscription) Close() { s.End(ErrClosed) }

// end is End for a caller that holds Hubs.mu.
func (s *Subscription) end(reason error) {
	if s.phase == ended {
		return
	}
	s.discard()
	s.hub.remove(s)
	s.phase = ended
	s.cancel(reason)
	signal(s.ready)
}

// fixedSize returns the memory of a subscription without documents. Query.Select holds the values of all equalities.
func fixedSize(q Query, p place) int64 {
	size := int64(subscriptionBytes + len(q.Key))
	for _, value := range p.entries {
		size += entrySize(value)
	}
	for _, e := range slices.Concat(q.Equalities, slices.Concat(q.Alternatives...)) {
		for _, value := range e.Values {
			size += int64(valueBytes + len(value))
		}
	}
	return size
}
