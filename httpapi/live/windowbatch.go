package live

import (
	"crypto/sha256"
	"encoding/binary"
	"hash/maphash"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
)

// shownEntry is a document of a window's result.
type shownEntry struct {
	id, sortKey string
	hash        uint64 // of its visible body
}

// releaseWindow releases the difference between the last result and the first entries. It returns the size of the new
// result. The window must not be short. Like all functions in this file, it needs Hubs.mu.
func (s *Subscription) releaseWindow() int {
	w, budget := s.window, &s.hub.hubs.budget
	if s.phase == settling {
		s.endRefill()
	}
	first := w.entries[:min(len(w.entries), w.needed())]
	// A document with a new key is removed here, and put below. The put replaces the removal.
	for _, old := range w.shown {
		if _, stays := findEntry(first, old.sortKey); !stays {
			budget.hold(s, old.id, nil)
			s.setReleased(old.id, change{}, old.hash)
		}
	}
	for _, e := range first {
		if had := w.shownHash(e.sortKey); had != e.body.hash {
			budget.hold(s, e.id, e.body)
			s.setReleased(e.id, e.change, had)
		}
	}
	s.show(first)
	return len(first)
}

// shownHash returns the hash of the result's document with a key, or 0.
func (w *window) shownHash(sortKey string) uint64 {
	at, found := slices.BinarySearchFunc(w.shown, sortKey, func(e shownEntry, key string) int { return strings.Compare(e.sortKey, key) })
	if !found {
		return 0
	}
	return w.shown[at].hash
}

// show makes entries the window's result.
func (s *Subscription) show(entries []entry) {
	w, budget := s.window, &s.hub.hubs.budget
	for _, old := range w.shown {
		budget.used -= shownBytes + int64(len(old.sortKey))
	}
	clear(w.shown)
	w.shown = slices.Grow(w.shown[:0], len(entries))
	for _, e := range entries {
		w.shown = append(w.shown, shownEntry{e.id, e.sortKey, e.body.hash})
		budget.used += shownBytes + int64(len(e.sortKey))
	}
}

// completeBatch adds the order and the edge to a batch. In the first batch, it omits the puts that a client which
// resumes at since already has.
func (s *Subscription) completeBatch(b *Batch, first bool, since event.Offset) {
	w := s.window
	if s.phase != following {
		b.Position = w.position
	}
	if len(w.shown) > 0 {
		b.Edge = edgeOf(w.shown[len(w.shown)-1].sortKey)
	}
	switch order := w.orderHash(); {
	case first:
		had := w.withinResumed()
		b.Puts = slices.DeleteFunc(b.Puts, func(d Document) bool { return d.Version < since && had[d.ID] })
		b.IDs, w.sentOrder = w.ids(), order
	case order != w.sentOrder:
		b.Order, w.sentOrder = w.ids(), order
	}
}

func (w *window) ids() []string {
	ids := make([]string, len(w.shown))
	for i, e := range w.shown {
		ids[i] = e.id
	}
	return ids
}

func (w *window) orderHash() (hash uint64) {
	for _, e := range w.shown {
		hash = maphash.Comparable(hashSeed, [2]uint64{hash, maphash.String(hashSeed, e.id)})
	}
	return hash
}

// edgeOf returns Batch.Edge for the key of the last document. It is the same in every process.
func edgeOf(sortKey string) uint64 {
	sum := sha256.Sum256([]byte(sortKey))
	return max(1, binary.BigEndian.Uint64(sum[:]))
}

// withinResumed returns the ids of the result that do not come after the last document of the resumed result. The client
// has those of them that have not changed since. It returns none if no entry has that document's key any longer.
func (w *window) withinResumed() map[string]bool {
	if w.Resumed == 0 {
		return nil
	}
	at := slices.IndexFunc(w.entries, func(e entry) bool { return edgeOf(e.sortKey) == w.Resumed })
	within := map[string]bool{}
	for _, e := range w.shown {
		within[e.id] = at >= 0 && e.sortKey <= w.entries[at].sortKey
	}
	return within
}
