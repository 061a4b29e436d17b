package live

import (
	"container/heap"
	"container/list"
	"context"
	"math"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/mirror"
	"github.com/lanternist/lanternist/projectors"
)

// hub has the subscriptions of one projector. It exists from the first subscription to the end of the last. Except
// for run, its methods need Hubs.mu.
type hub struct {
	hubs        *Hubs
	source      Source
	observation projectors.Observation
	index       index
	queue       queue

	subscriptions map[*Subscription]struct{}
	readers       list.List // the subscriptions whose first read has not ended, oldest first
	recent        recent
	due           map[*Subscription]struct{} // those with unreleased changes, or that wait for their first result

	position mirror.Progress // of the last release
	moved    chan struct{}   // closed at the next release; nil until someone waits
	highest  event.Offset    // the highest version of a write; above the position if it is unreleased
}

func newHub(hs *Hubs, source Source) *hub {
	h := &hub{hubs: hs, source: source, subscriptions: map[*Subscription]struct{}{}}
	h.index = index{byValue: map[string]groups{}, byID: groups{}, broad: groups{}, holders: groups{}}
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
	h.index.add(s)
	s.horizon = h.observation.Horizon() // after the registration, so that it covers every write that s does not get
	s.reader = h.readers.PushBack(s)
	h.subscriptions[s] = struct{}{}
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
	delete(h.subscriptions, s)
	delete(h.due, s)
	if s.phase < following {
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
	if h.due == nil {
		h.due = map[*Subscription]struct{}{}
	}
	h.due[s] = struct{}{}
}

// release passes the collected changes to their subscriptions, unless some are newer than the watermark.
func (h *hub) release(watermark mirror.Progress) {
	if watermark.Offset < h.highest {
		return
	}
	h.position = later(h.position, watermark)
	due := h.due
	h.due = nil
	for s := range due {
		s.release()
	}
	h.hubs.budget.enforce()
	if h.moved != nil {
		close(h.moved)
		h.moved = nil
	}
}

func (h *hub) endAll(reason error) {
	for s := range h.subscriptions {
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
