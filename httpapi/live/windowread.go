package live

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/store/mirror"
)

const (
	// readGrowth multiplies the size of a read after changes have removed too many documents of the previous one.
	readGrowth = 4
	// readSizeMax is the size of a window's largest read.
	readSizeMax = 4 * MaxDocuments
	// readsMax is how often a window is read again without a result before it ends with ErrOverrun.
	readsMax = 10
)

// readWindow calls Window.Read, and offers the documents that no later write has replaced.
func (s *Subscription) readWindow(ctx context.Context, after mirror.Progress) error {
	w, h := s.window, s.hub
	documents, more, err := w.Read(ctx, after, w.readSize) // the size does not change during a read
	if err != nil {
		return err
	}
	entries, last := make([]entry, len(documents)), ""
	for i, d := range documents {
		entries[i] = entry{d.ID, w.SortKey(d.ID, d.Body), change{d.Version, newBody(d.Body)}}
		if entries[i].sortKey < last {
			return fmt.Errorf("%w: %q comes after %q", ErrOrder, d.ID, documents[i-1].ID)
		}
		last = entries[i].sortKey
	}
	h.hubs.mu.Lock()
	defer h.hubs.mu.Unlock()
	if more {
		s.lowerBound(last)
	}
	for _, e := range entries {
		if !h.recent.replaced(e.id, e.version, s.serial) {
			s.offer(e, e.version)
		}
	}
	h.hubs.budget.enforce()
	return context.Cause(s.ctx)
}

// isShort reports whether an unknown match may belong to the result.
func (w *window) isShort() bool { return w.bounded && len(w.entries) < w.needed() }

// refill reads a short window again, in the same steps as a first result. The client keeps the result of the previous
// release until then. refill needs Hubs.mu.
func (s *Subscription) refill() {
	w, h := s.window, s.hub
	if w.reads++; w.reads > readsMax {
		s.end(ErrOverrun)
		return
	}
	if s.phase == following {
		w.position = h.previous
	} else {
		w.readSize = min(w.readSize*readGrowth, readSizeMax)
	}
	s.dropEntries()
	s.phase = reading
	h.index.beginRead(s)
	h.beginRead(s)
	h.hubs.running.Go(func() {
		if err := s.load(s.ctx, 0, nil); err != nil {
			s.End(fmt.Errorf("%w: read the window again: %w", ErrInterrupted, err))
		}
	})
}

// endRefill returns the window to its capacity after a read. The size of reads shrinks slowly, because the writes that
// have made it grow may continue. endRefill needs Hubs.mu.
func (s *Subscription) endRefill() {
	w := s.window
	s.keepFirst(w.capacity)
	w.entries, w.reads, w.readSize = slices.Clone(w.entries), 0, max(w.capacity, w.readSize/2)
}

// beginRead gives a subscription a new serial number, so that it gets all earlier writes by its read.
func (x *index) beginRead(s *Subscription) {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.serial++
	x.reading++
	s.serial = x.serial
}
