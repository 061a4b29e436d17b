package live

import (
	"bytes"

	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// apply collects a write for each subscription that it concerns. It takes Hubs.mu, but not during Query.Select.
func (h *hub) apply(w *write) {
	matches := h.candidates(w)
	selection := selection{document: w.body}
	for s := range matches {
		matches[s] = selection.of(s)
	}
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	h.highest = max(h.highest, w.version)
	for s, b := range matches {
		if b != nil {
			s.collect(w.id, change{w.version, b}, w.replaces)
		}
	}
	for s := range h.index.holders[w.id].all {
		if matches[s] == nil && s.serial <= w.serial && !sabotage.Off(sabotage.LiveMembers) {
			s.collect(w.id, change{version: w.version}, w.replaces)
		}
	}
	h.remember(w)
	h.hubs.budget.enforce()
}

// candidates returns the subscriptions whose results a write may belong to, as the keys of a map. It ends them instead
// if the queue had no room for the body.
func (h *hub) candidates(w *write) map[*Subscription]*body {
	if len(w.candidates) == 0 {
		return nil
	}
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	found := make(map[*Subscription]*body, w.candidates[0].size())
	for _, g := range w.candidates {
		for s := range g.all {
			switch {
			case s.serial > w.serial:
			case w.body == nil:
				s.end(ErrOverrun)
			default:
				found[s] = nil
			}
		}
	}
	return found
}

// selection evaluates the queries of subscriptions on one document. Equal results share a body.
type selection struct {
	document []byte
	byKey    map[string]*body
	byHash   map[uint64]*body
}

// of returns the visible body for a subscription, or nil if the document is not in its result.
func (c *selection) of(s *Subscription) *body {
	b, known := c.byKey[s.key]
	if known {
		return b
	}
	if data := s.selects(c.document); data != nil {
		b = c.share(newBody(data))
	}
	if s.key != "" {
		if c.byKey == nil {
			c.byKey = map[string]*body{}
		}
		c.byKey[s.key] = b
	}
	return b
}

func (c *selection) share(b *body) *body {
	if other := c.byHash[b.hash]; other != nil && bytes.Equal(other.data, b.data) {
		return other
	}
	if c.byHash == nil {
		c.byHash = map[uint64]*body{}
	}
	c.byHash[b.hash] = b
	return b
}
