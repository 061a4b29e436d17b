package live

import (
	"bytes"
)

// match is a document as one query selects it.
type match struct {
	body    *body  // nil if the query does not select the document
	sortKey string // set for a window
}

// candidate is a subscription whose result a write may belong to.
type candidate struct {
	*Subscription
	match match
}

// selection evaluates the queries of subscriptions on one write at a time. Equal results share a body. It belongs to
// the hub's goroutine, which uses its memory for every write.
type selection struct {
	write      uint64 // counts the writes
	candidates []candidate
	byKey      map[string]match
	byHash     map[uint64]*body
}

// apply collects a write for each subscription that it concerns. It takes Hubs.mu, but not during Query.Select.
func (h *hub) apply(w *write) {
	sel := &h.selection
	defer sel.reset()
	h.findCandidates(w)
	for i, c := range sel.candidates {
		sel.candidates[i].match = sel.of(c.Subscription, w)
	}
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	h.highest = max(h.highest, w.version)
	for _, c := range sel.candidates {
		if c.match.body == nil {
			c.selected = 0
		} else {
			c.receive(w, c.match)
		}
	}
	h.index.holders.each(keyOf(w.id), func(number uint64) {
		if s := h.subscriptions[number]; s.selected != sel.write {
			s.receive(w, match{})
		}
	})
	h.remember(w)
	h.hubs.budget.enforce()
}

// receive passes a write to the subscription, unless its read covers that write. It needs Hubs.mu.
func (s *Subscription) receive(w *write, m match) {
	switch {
	case s.serial > w.serial:
	case s.window != nil:
		s.offer(entry{w.id, m.sortKey, change{w.version, m.body}}, w.replaces)
	default:
		s.collect(w.id, change{w.version, m.body}, w.replaces)
	}
}

// findCandidates lists each candidate of a write once. It ends them instead if the queue had no room for the body.
func (h *hub) findCandidates(w *write) {
	sel := &h.selection
	if sel.write++; len(w.candidates) == 0 {
		return
	}
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	for _, g := range w.candidates {
		for s := range g.all {
			switch {
			case s.serial > w.serial, s.selected == sel.write:
			case w.body == nil:
				s.end(ErrOverrun)
			default:
				s.selected = sel.write
				sel.candidates = append(sel.candidates, candidate{Subscription: s})
			}
		}
	}
}

// of evaluates the query of a subscription.
func (c *selection) of(s *Subscription, w *write) match {
	m, known := c.byKey[s.key]
	if known {
		return m
	}
	if data := s.selects(w.body); data != nil {
		if m.body = c.share(data); s.window != nil {
			m.sortKey = s.window.SortKey(w.id, data)
		}
	}
	if s.key != "" {
		if c.byKey == nil {
			c.byKey = map[string]match{}
		}
		c.byKey[s.key] = m
	}
	return m
}

func (c *selection) share(data []byte) *body {
	hash := hashOf(data)
	if other := c.byHash[hash]; other != nil && bytes.Equal(other.data, data) {
		return other
	}
	if c.byHash == nil {
		c.byHash = map[uint64]*body{}
	}
	b := &body{data: data, hash: hash}
	c.byHash[hash] = b
	return b
}

// reset drops all references to the write and its subscriptions.
func (c *selection) reset() {
	clear(c.candidates)
	c.candidates, c.byKey, c.byHash = c.candidates[:0], emptied(c.byKey), emptied(c.byHash)
}

// smallMap is the size up to which a map is used again. A larger one would keep its memory, and be slow to clear.
const smallMap = 8

// emptied returns a small map without its entries, and nil for a large one.
func emptied[M ~map[K]V, K comparable, V any](m M) M {
	if len(m) > smallMap {
		return nil
	}
	clear(m)
	return m
}
