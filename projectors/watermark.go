package projectors

import (
	"context"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/store/mirror"
)

// Watermark is the position that readers of one projector can rely on. Every transaction that committed before LSN
// shows in the documents that readers see, or is parked. It moves back only if a sink has lost data. It is safe for
// concurrent use; its zero value promises nothing.
type Watermark struct {
	mu       sync.Mutex
	progress mirror.Progress
	changed  broadcast.Signal
	watched  bool  // Progress was called since the last change
	resting  *rest // of the live updater; nil if it does not rest, or if watched is set
}

// Progress returns the watermark and a channel that is closed when it moves. The offset is 0 if it is unknown, after a
// start in the middle of a round or on a restored journal.
func (w *Watermark) Progress() (mirror.Progress, <-chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for w.resting != nil {
		resting := w.resting
		w.mu.Unlock()
		resting.end()
		w.mu.Lock()
	}
	w.watched = true
	return w.progress, w.changed.Next()
}

// current is Progress for a caller that does not wait. A resting updater continues to rest.
func (w *Watermark) current() mirror.Progress {
	w.mu.Lock()
	resting := w.resting
	w.mu.Unlock()
	resting.update(false)
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.progress
}

// isWatched reports whether a caller of Progress may wait for the next move.
func (w *Watermark) isWatched() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.watched
}

// beginRest records that the live updater rests. It reports false if the watermark is watched.
func (w *Watermark) beginRest(r *rest) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.watched {
		w.resting = r
	}
	return !w.watched
}

func (w *Watermark) endRest() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.resting = nil
}

// Wait waits until the watermark has reached lsn and returns it. If the context is done first, Wait returns the
// watermark at that time, and the context's cause.
func (w *Watermark) Wait(ctx context.Context, lsn pglogrepl.LSN) (mirror.Progress, error) {
	at, err := broadcast.Await(ctx, w.Progress, func(at mirror.Progress) bool { return at.LSN >= lsn })
	if err != nil {
		at = w.current()
	}
	return at, err
}

// advance moves the watermark forward. Neither its offset nor its LSN decreases.
func (w *Watermark) advance(to mirror.Progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	to.LSN = max(to.LSN, w.progress.LSN)
	to.Offset = max(to.Offset, w.progress.Offset)
	w.set(to)
}

// reset sets the watermark to the checkpoint of a generation that was just opened.
func (w *Watermark) reset(to mirror.Progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.set(to)
}

func (w *Watermark) set(to mirror.Progress) {
	if to == w.progress {
		return
	}
	w.progress = to
	w.notify()
}

// wake wakes the waiting callers, although the watermark has not moved.
func (w *Watermark) wake() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.notify()
}

func (w *Watermark) notify() {
	w.watched = false
	w.changed.Notify()
}
