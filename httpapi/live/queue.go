package live

import (
	"bytes"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// write is a document that the sink has accepted.
type write struct {
	id                string
	version, replaces event.Offset
	// candidates has the subscriptions whose results the document may belong to. It is in no other result.
	candidates []*group
	body       []byte // nil without candidates, or if the queue had no room for it
	// serial is that of the newest subscription at the time. Later ones get the write by their first read.
	serial uint64
}

func (w *write) size() int64 { return 2*entrySize(w.id) + int64(8*len(w.candidates)+len(w.body)) }

// item is a write, or a watermark if write is nil.
type item struct {
	write     *write
	watermark mirror.Progress
}

// queueBudget counts the memory of the queues of all hubs. It is safe for concurrent use.
type queueBudget struct {
	limit int64
	used  atomic.Int64
}

// take reserves bytes, unless more than limit would then be used.
func (b *queueBudget) take(bytes, limit int64) bool {
	for {
		used := b.used.Load()
		if used+bytes > limit {
			return false
		}
		if b.used.CompareAndSwap(used, used+bytes) {
			return true
		}
	}
}

// queue is the projectors.Observer of a hub. It drops the writes that concern no subscription, and keeps the others
// for the hub's goroutine. It is safe for concurrent use.
type queue struct {
	index  *index
	budget *queueBudget
	wake   chan struct{} // has a value if there are items, or a failure

	mu      sync.Mutex
	items   []item
	ids     map[string]int // the number of writes that the hub has not applied yet
	failure error          // why the queue takes no more items; nil before
}

// Wrote implements projectors.Observer.
func (q *queue) Wrote(id string, body []byte, version, replaces event.Offset) {
	// An earlier write may still bring the document into a result. The hub changes the index before it calls done, so the
	// queue must be asked first.
	queued := q.has(id)
	candidates, serial, watched := q.index.route(id, body)
	if !queued && !watched && len(candidates) == 0 {
		return
	}
	w := &write{id: strings.Clone(id), version: version, replaces: replaces, candidates: candidates, serial: serial}
	// Bodies leave a quarter of the budget to ids. An empty queue takes a body of any size.
	switch size := w.size(); {
	case len(candidates) > 0 && q.budget.take(size+int64(len(body)), q.budget.limit/4*3):
		w.body = bytes.Clone(body)
	case q.empty():
		if len(candidates) > 0 {
			w.body = bytes.Clone(body)
		}
		q.budget.used.Add(w.size())
	case !q.budget.take(size, q.budget.limit):
		q.fail(ErrOverrun)
		return
	}
	q.push(w)
}

func (q *queue) has(id string) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.ids[id] > 0
}

func (q *queue) empty() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.ids) == 0
}

func (q *queue) push(w *write) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.failure != nil {
		q.budget.used.Add(-w.size())
		return
	}
	q.items = append(q.items, item{write: w})
	q.ids[w.id]++
	signal(q.wake)
}

// Reached implements projectors.Observer. Consecutive watermarks are merged, so they need no budget of their own.
func (q *queue) Reached(watermark mirror.Progress) {
	q.mu.Lock()
	defer q.mu.Unlock()
	switch last := len(q.items) - 1; {
	case q.failure != nil:
	case last >= 0 && q.items[last].write == nil:
		q.items[last].watermark = later(q.items[last].watermark, watermark)
	default:
		q.items = append(q.items, item{watermark: watermark})
		signal(q.wake)
	}
}

// Ended implements projectors.Observer.
func (q *queue) Ended(reason error) { q.fail(fmt.Errorf("%w: %w", ErrInterrupted, reason)) }

// fail drops the items, and refuses later ones. The first reason stays.
func (q *queue) fail(reason error) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.failure != nil {
		return
	}
	for _, it := range q.items {
		if it.write != nil {
			q.budget.used.Add(-it.write.size())
		}
	}
	q.items, q.failure = nil, reason
	signal(q.wake)
}

func (q *queue) failed() error {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.failure
}

// drain returns the items in their order. done must be called for each write.
func (q *queue) drain() []item {
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	q.items = nil
	return items
}

// idsKept is the size up to which the map of an empty queue is used again. A map never shrinks.
const idsKept = 1024

// done records that the hub has applied a write. run is the number of items that drain returned with it.
func (q *queue) done(w *write, run int) {
	q.budget.used.Add(-w.size())
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.ids[w.id]--; q.ids[w.id] == 0 {
		delete(q.ids, w.id)
	}
	if len(q.ids) == 0 && run > idsKept {
		q.ids = map[string]int{}
	}
}

// signal puts a value into a channel with room for one, unless it has one.
func signal(c chan struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// later returns the first position that is not before a or b.
func later(a, b mirror.Progress) mirror.Progress {
	return mirror.Progress{Offset: max(a.Offset, b.Offset), LSN: max(a.LSN, b.LSN)}
}

// covers reports whether a position is not before another.
func covers(position, other mirror.Progress) bool { return later(position, other) == position }
