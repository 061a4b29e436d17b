package live

import (
	"container/heap"
	"container/list"
	"context"
	"math"
	"slices"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// hub has the subscriptions of one projector. It exists from the first subscription to the end of the last. Except
// for run, its methods need Hubs.mu.
type hub struct {
	hubs        *Hubs
	source      Source
	observation projectors.Observation
	index       index
	queue       queue
	selection   selection

	subscriptions map[uint64]*Subscription // by number
	readers       list.List                // the subscriptions whose first read has not ended, oldest first
	recent        recent
	due           []*Subscription // those with unreleased changes, or that wait for their first result

	position mirror.Progress  // of the last release
	previous mirror.Progress  // of the release before it
	moved    broadcast.Signal // at each release
	highest  event.Offset     // the highest version of a write; above the position if it is unreleased
}

func newHub(hs *Hubs, source Source) *hub {
	h := &hub{hubs: hs, source: source, subscriptions: map[uint64]*Subscription{}}
	h.index = index{byValue: map[string]groups{}, byID: groups{}, broad: groups{}, holders: newHolders()}
	h.queue = queue{index: &h.index, budget: &hs.queues, wake: make(chan struct{}, 1), ids: map[string]int{}}
	return h
}

// add registers a new subscription.
func (h *hub) add(s *Subscription, q Query) error {
	s.place = h.index.choose(q)
	if s.place.kind == placeBroad && h.index.broad[""].size() >= MaxBroad {
		return ErrTooBroad
	}
	s.ctx, s.cancel = context.WithCancelCause(context.Background())
	h.index.add(s, q.CommonID)
	h.beginRead(s)
	s.number = s.serial
	h.subscriptions[s.number] = s
	h.hubs.starting++
	// Until the first result, the fixed size counts as backlog. So a new subscription ends no smaller one.
	s.fixed = fixedSize(q, s.place)
	s.backlog = s.fixed
	h.hubs.budget.used += s.fixed
	heap.Push(&h.hubs.budget.backlogs, s)
	return nil
}

// remove undoes add for a subscription that has no documents. After the last one, the hub stops.
func (h *hub) remove(s *Subscription) {
	h.endRead(s)
	h.index.remove(s)
	delete(h.subscriptions, s.number)
	h.unmarkDue(s)
	if !s.begun {
		h.hubs.starting--
	}
	h.hubs.budget.used -= s.fixed
	heap.Remove(&h.hubs.budget.backlogs, s.rank)
	if len(h.subscriptions) == 0 {
		h.observation.Stop()
		h.queue.fail(ErrClosed)
		delete(h.hubs.hubs, h.source)
	}
}

// beginRead records that a subscription needs the recent writes. It must have its serial number, so that the horizon
// covers every write that it does not get.
func (h *hub) beginRead(s *Subscription) {
	s.horizon, s.reader = h.observation.Horizon(), h.readers.PushBack(s)
}

// endRead records that a subscription no longer needs the recent writes.
func (h *hub) endRead(s *Subscription) {
	if s.reader == nil {
		return
	}
	h.readers.Remove(s.reader)
	s.reader = nil
	h.index.endRead()
	needed := uint64(math.MaxUint64)
	if oldest := h.oldestReader(); oldest != nil {
		needed = oldest.serial
	}
	h.hubs.budget.used -= h.recent.trim(needed)
}

func (h *hub) oldestReader() *Subscription {
	if e := h.readers.Front(); e != nil {
		return e.Value.(*Subscription)
	}
	return nil
}

// remember records a write for the first reads that are running. If too many are recorded, the oldest reads end.
func (h *hub) remember(w *write) {
	if oldest := h.oldestReader(); oldest != nil && oldest.serial <= w.serial {
		h.hubs.budget.used += h.recent.add(w)
	}
	for h.recent.bytes > h.hubs.cfg.Memory/recentShare {
		h.oldestReader().end(ErrOverrun)
	}
}

func (h *hub) markDue(s *Subscription) {
	if s.dueAt == 0 {
		h.due = append(h.due, s)
		s.dueAt = len(h.due)
	}
}

// unmarkDue undoes markDue. The last subscription takes the free place.
func (h *hub) unmarkDue(s *Subscription) {
	if s.dueAt == 0 {
		return
	}
	last := len(h.due) - 1
	moved := h.due[last]
	h.due[s.dueAt-1], moved.dueAt = moved, s.dueAt
	h.due[last], h.due, s.dueAt = nil, h.due[:last], 0
}

// release passes the collected changes to their subscriptions, unless some are newer than the watermark.
func (h *hub) release(watermark mirror.Progress) {
	if watermark.Offset < h.highest {
		return
	}
	h.previous, h.position = h.position, later(h.position, watermark)
	for _, s := range slices.Backward(h.due) { // release may append to h.due, behind the unvisited entries
		h.unmarkDue(s)
		s.release()
	}
	h.hubs.budget.enforce()
	h.moved.Notify()
}

func (h *hub) endAll(reason error) {
	for _, s := range h.subscriptions {
		s.end(reason)
	}
}

// endIfFailed ends all subscriptions if the queue has failed, and reports whether it has.
func (h *hub) endIfFailed() bool {
	reason := h.queue.failed()
	if reason != nil {
		h.endAll(reason)
	}
	return reason != nil
}

// run applies the items of the queue until it fails.
func (h *hub) run() {
	mu := &h.hubs.mu
	for failed := false; !failed; {
		<-h.queue.wake
		items := h.queue.drain()
		for i, it := range items {
			items[i] = item{} // frees the body
			if it.write != nil {
				h.apply(it.write)
				h.queue.done(it.write, len(items))
				continue
			}
			mu.Lock()
			h.release(it.watermark)
			mu.Unlock()
		}
		mu.Lock()
		failed = h.endIfFailed()
		mu.Unlock()
	}
}
