package journal

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lanternist/lanternist/event"
)

// Retain keeps every event after an offset for the active reader called name. It replaces the offset that the reader
// had before. The batches are not trimmed until the reader moves on or is released.
func (j *Journal) Retain(name string, from event.Offset) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.readers[name] = from
	j.freed.Notify()
}

// Release removes a reader, so that nothing is kept for it any more.
func (j *Journal) Release(name string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.readers, name)
	j.freed.Notify()
}

// Needed returns the lowest offset that an active reader has passed to Retain. It reports false without readers.
func (j *Journal) Needed() (after event.Offset, ok bool) {
	j.mu.RLock()
	defer j.mu.RUnlock()
	for _, from := range j.readers {
		if !ok || from < after {
			after, ok = from, true
		}
	}
	return after, ok
}

// Pressed returns a channel that is closed when Append waits for a reader, which may be the case already. Append waits
// when the journal is full and the reader still needs its oldest batches.
func (j *Journal) Pressed(name string) <-chan struct{} {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.blocked == name && name != "" {
		now := make(chan struct{})
		close(now)
		return now
	}
	if j.pressed == nil {
		j.pressed = map[string]chan struct{}{}
	}
	if j.pressed[name] == nil {
		j.pressed[name] = make(chan struct{})
	}
	return j.pressed[name]
}

// NearlyFull reports whether Append waits for a reader, or the journal has three quarters of its size bound. A journal
// that follows another process knows neither, and reports true.
func (j *Journal) NearlyFull() bool {
	j.mu.RLock()
	defer j.mu.RUnlock()
	size := uint64(j.cfg.Retention.Size)
	return j.follows || j.blocked != "" || size > 0 && j.head.end()-j.first.position >= size-size/4
}

// Retention returns the bounds of the journal.
func (j *Journal) Retention() Retention { return j.cfg.Retention }

// slowest returns the sequence of the first batch that any reader needs, and the name of that reader. Without readers
// it returns the sequence of the last batch. The caller holds mu.
func (j *Journal) slowest() (sequence uint64, name string) {
	sequence = j.head.sequence
	for reader, from := range j.readers {
		if at := from.Sequence(); at < sequence || at == sequence && (name == "" || reader < name) {
			sequence, name = at, reader
		}
	}
	return sequence, name
}

// Trim removes the batches that are over the bounds and that no active reader needs. Append does it every trimStep
// bytes. Call Trim, too, when nothing has been appended for long, so that the age bound also applies to a quiet source.
// If the journal cannot be reached, Trim logs a warning and leaves the batches to the next call.
func (j *Journal) Trim(ctx context.Context) error {
	err := j.trim(ctx, 0)
	if errors.Is(err, ErrUnreachable) {
		j.log.Warn("journal not trimmed", "error", err)
		return nil
	}
	if err != nil {
		return fmt.Errorf("trim journal: %w", err)
	}
	return nil
}

// trimSometimes trims when enough has been appended since the last time. The caller holds appending.
func (j *Journal) trimSometimes(ctx context.Context) error {
	j.mu.RLock()
	end := j.head.end()
	j.mu.RUnlock()
	if end < j.trimAt {
		return nil
	}
	j.trimAt = end + j.cfg.trimStep()
	return j.Trim(ctx)
}

// trim removes what is over the bounds, and makes room for that many bytes.
func (j *Journal) trim(ctx context.Context, room uint64) error {
	j.trimming.Lock()
	defer j.trimming.Unlock()
	j.mu.RLock()
	first, head := j.first, j.head
	limit, _ := j.slowest()
	closed := j.closed
	j.mu.RUnlock()
	if closed {
		return ErrClosed
	}
	before, err := j.bound(ctx, first, head, room)
	if err != nil {
		return err
	}
	before = min(before, limit)
	if before <= first.sequence {
		return nil
	}
	kept, err := j.readHeader(ctx, before)
	if err != nil {
		return err
	}
	gone := event.NewOffset(before, 0) - 1
	switch last, err := j.readHeader(ctx, before-1); {
	case err == nil:
		gone = last.last()
	case !errors.Is(err, ErrCorrupt): // damaged batches are trimmed too
		return err
	}
	// Publish the new bound first, so that a late reader gets a TrimmedError instead of a missing batch.
	j.mu.Lock()
	j.first, j.lastTrimmed = kept, gone
	j.mu.Unlock()
	if err := j.engine.Trim(ctx, before); err != nil {
		return fmt.Errorf("before batch %d: %w", before, err)
	}
	j.log.Debug("journal trimmed", "from", first.sequence, "before", before, "bytes", kept.position-first.position)
	return nil
}

// bound returns the sequence of the first batch to keep by age and size.
func (j *Journal) bound(ctx context.Context, first, head header, room uint64) (uint64, error) {
	before := first.sequence
	if age := j.cfg.Retention.Age; age > 0 {
		oldest := time.Now().Add(-age).UnixMicro()
		if first.appended < oldest {
			at, err := j.search(ctx, before, head.sequence, func(h *header) bool { return h.appended >= oldest })
			if err != nil {
				return 0, err
			}
			before = max(before, at)
		}
	}
	size, step := uint64(j.cfg.Retention.Size), j.cfg.trimStep()
	if size > 0 && head.end()+room-first.position > size {
		keep := size - min(step+room, size)
		at, err := j.search(ctx, before, head.sequence, func(h *header) bool { return head.end()-h.position <= keep })
		if err != nil {
			return 0, err
		}
		before = max(before, at)
	}
	return before, nil
}

// makeRoom trims the journal until that many bytes fit under the size bound. If patience is true, it waits while an
// active reader still needs the oldest batches. The caller holds appending.
func (j *Journal) makeRoom(ctx context.Context, bytes uint64, patience bool) error {
	size := uint64(j.cfg.Retention.Size)
	if size == 0 {
		return nil
	}
	var waitsFor, reported string // readers
	var due <-chan time.Time
	defer func() {
		j.mu.Lock()
		j.blocked = ""
		j.mu.Unlock()
	}()
	for !j.fits(bytes) {
		if err := j.whenReachable(ctx, func() error { return j.trim(ctx, bytes) }); err != nil {
			return err
		}
		if !patience || j.fits(bytes) {
			break
		}
		j.mu.Lock()
		sequence, name := j.slowest()
		if j.closed {
			j.mu.Unlock()
			return ErrClosed
		}
		if j.first.sequence < sequence { // a reader moved on since the trim
			j.mu.Unlock()
			continue
		}
		j.blocked = name
		if pressed, ok := j.pressed[name]; ok {
			close(pressed)
			delete(j.pressed, name)
		}
		freed := j.freed.Next()
		retained := j.head.end() - j.first.position
		j.mu.Unlock()
		if name != waitsFor {
			waitsFor, due = name, time.After(reportAfter)
		}
		select {
		case <-due:
			reported = name
			j.log.Error("journal is full: appends wait for a reader", "reader", name, "needs", sequence,
				"bytes", retained, "bound", size,
				"hint", "restore the reader's target, raise journal.retention.size, or remove the reader")
		case <-freed:
		case <-ctx.Done():
			return fmt.Errorf("%w: %s still needs batch %d: %w", ErrFull, name, sequence, ctx.Err())
		}
	}
	if reported != "" {
		j.log.Info("journal has room again")
	}
	return nil
}

// reportAfter is how long Append waits for a reader before it logs that. One that is only about to move is not named.
const reportAfter = time.Second

// fits reports whether that many more bytes are within the size bound. A journal of one batch has room for any number.
func (j *Journal) fits(bytes uint64) bool {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.first.sequence == j.head.sequence || j.head.end()+bytes-j.first.position <= uint64(j.cfg.Retention.Size)
}
