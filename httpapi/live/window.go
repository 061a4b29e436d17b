package live

import (
	"context"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/store/mirror"
)

// Window gives the result of a query an order, and may limit it to its first documents.
type Window struct {
	// Limit is the number of documents, at most MaxDocuments. With 0 the result has all matches, and more than
	// MaxDocuments end the subscription.
	Limit int
	// SortKey returns a text whose bytes have the order of the documents. It gets the visible body. Different ids must
	// have different keys, and no key may be empty.
	SortKey func(id string, body []byte) string
	// Read returns up to size of the first matches in their order, and reports whether more may follow. It must see
	// the same writes as the type Read, and must limit its own time. The subscription calls it whenever it knows too
	// few matches, also from other goroutines than that of Begin.
	Read func(ctx context.Context, after mirror.Progress, size int) (first []Document, more bool, err error)
	// Resumed is the Batch.Edge of the position that is passed to Begin, or 0.
	Resumed uint64
}

// spareLeast is the least number of documents that a window keeps beyond its limit.
const spareLeast = 16

// window has the first matches of a query. Its Window is immutable. Hubs.mu guards the rest, and the methods of
// Subscription in this file need that lock.
type window struct {
	Window
	// entries has, in order, every match whose key is at most bound. Unless bounded is set, it has all matches.
	entries []entry
	bound   string
	bounded bool

	shown     []shownEntry // the result at the last release
	sentOrder uint64       // the hash of the ids in the last batch, in their order

	capacity int             // how many matches it keeps between reads
	readSize int             // how many matches the next or the running read asks for
	reads    int             // since the last release
	position mirror.Progress // up to which shown is known to hold, while the window is read again
}

// entry is a state of a document with its place in the order.
type entry struct {
	id, sortKey string
	change
}

func newWindow(of *Window) *window {
	if of == nil {
		return nil
	}
	w := &window{Window: *of}
	w.capacity = w.needed() + max(spareLeast, w.Limit/2)
	w.readSize = w.capacity
	return w
}

// needed returns how many matches the window must know to have a result, unless it knows all.
func (w *window) needed() int {
	if w.Limit == 0 {
		return MaxDocuments + 1
	}
	return w.Limit
}

// findEntry returns the index of the first entry whose key is not less than a key, and whether they are equal.
func findEntry(entries []entry, sortKey string) (int, bool) {
	return slices.BinarySearchFunc(entries, sortKey, func(e entry, key string) int { return strings.Compare(e.sortKey, key) })
}

// offer records the state of a document in the window. Like the sink, it keeps a version above replaces.
func (s *Subscription) offer(e entry, replaces event.Offset) {
	if s.phase == ended {
		return
	}
	w, h, key := s.window, s.hub, keyOf(e.id)
	changedFrom := w.needed()
	held, fits := h.index.holders.has(key, s), e.body != nil && (!w.bounded || e.sortKey <= w.bound)
	if held {
		at := slices.IndexFunc(w.entries, func(other entry) bool { return other.id == e.id })
		old := w.entries[at]
		if replaces < old.version {
			return
		}
		e.version, changedFrom = max(e.version, old.version), at
		h.hubs.budget.free(s, old.sortKey, old.body)
		w.entries = slices.Delete(w.entries, at, at+1)
	}
	// A document that only moves keeps its holder, because a projector may look for it at any time.
	if fits && !held {
		h.index.addHolder(key, s)
	} else if held && !fits {
		h.index.removeHolder(key, s)
	}
	if fits {
		at, _ := findEntry(w.entries, e.sortKey)
		e.body, changedFrom = h.hubs.budget.intern(e.body), min(changedFrom, at)
		h.hubs.budget.hold(s, e.sortKey, e.body)
		w.entries = slices.Insert(w.entries, at, e)
	}
	if s.phase != following {
		s.keepFirst(w.readSize)
	} else if s.keepFirst(w.capacity); changedFrom < w.needed() {
		h.markDue(s)
	}
}

// keepFirst lowers the bound until the window has at most n entries.
func (s *Subscription) keepFirst(n int) {
	if entries := s.window.entries; len(entries) > n {
		s.lowerBound(entries[n-1].sortKey)
	}
}

// lowerBound records that the matches after a key are unknown, and drops their entries. The key "" drops all.
func (s *Subscription) lowerBound(sortKey string) {
	w := s.window
	if w.bounded && w.bound <= sortKey {
		return
	}
	w.bound, w.bounded = sortKey, true
	kept, found := findEntry(w.entries, sortKey)
	if found {
		kept++
	}
	for _, e := range w.entries[kept:] {
		s.hub.hubs.budget.free(s, e.sortKey, e.body)
		s.hub.index.removeHolder(keyOf(e.id), s)
	}
	w.entries = slices.Delete(w.entries, kept, len(w.entries))
}

// dropEntries frees all entries, and removes the bound.
func (s *Subscription) dropEntries() {
	s.lowerBound("")
	s.window.entries, s.window.bounded = nil, false
}
