package journal

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/event"
)

// Read returns the batch of a sequence: from memory when it is recent, else from the engine or the archive. The error
// is a TrimmedError if the batch has been trimmed, and ErrNotFound if it does not exist yet. If the batch cannot be
// read, it is a CorruptError that names it and the unreadable ones after it.
func (j *Journal) Read(ctx context.Context, sequence uint64) (*Batch, error) {
	j.mu.RLock()
	b, ok := j.recent.batch(sequence)
	first, last, closed := j.first.sequence, j.head.sequence, j.closed
	j.mu.RUnlock()
	switch {
	case closed:
		return nil, fmt.Errorf("read batch %d: %w", sequence, ErrClosed)
	case ok:
		return b, nil
	case sequence < first && !j.isArchived(sequence):
		return nil, fmt.Errorf("read batch %d: %w", sequence, &TrimmedError{First: first})
	case sequence > last:
		return nil, fmt.Errorf("read batch %d: %w: the journal ends with batch %d", sequence, ErrNotFound, last)
	}
	h, entry, err := j.readAhead(ctx, sequence)
	if err == nil {
		b, err = decodeParts(h, entry, j.schemas)
	}
	if err == nil {
		return b, nil
	}
	return nil, fmt.Errorf("read batch %d: %w", sequence, j.explain(ctx, sequence, err))
}

// Next returns the first batch that holds events after an offset, or that ends a transaction there without events of
// its own. It blocks until there is one, until ctx ends, or until the journal is closed (ErrClosed). The batch may
// begin with events up to after, which the reader skips. Next compares checksums to make sure that a batch follows the
// one that the reader read before. An offset beyond the journal's end is ErrBehind.
func (j *Journal) Next(ctx context.Context, after event.Offset) (*Batch, error) {
	for {
		j.mu.Lock()
		head, closed := j.head.last(), j.closed
		var grown <-chan struct{}
		if head <= after && !closed {
			grown = j.grown.Next()
		}
		j.mu.Unlock()
		switch {
		case closed:
			return nil, fmt.Errorf("next after %s: %w", after, ErrClosed)
		case head > after:
			return j.following(ctx, after)
		case after.Sequence() > head.Sequence():
			return nil, fmt.Errorf("next after %s: %w: it ends at %s", after, ErrBehind, head)
		}
		select {
		case <-grown:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}
}

// following returns the batch with the first event after an offset. Such a batch must exist.
func (j *Journal) following(ctx context.Context, after event.Offset) (*Batch, error) {
	sequence, crc, linked, err := j.locate(ctx, after)
	if err != nil {
		return nil, err
	}
	b, err := j.Read(ctx, sequence)
	if err != nil {
		return nil, err
	}
	if linked && b.header.previousCRC != crc {
		cause := fmt.Errorf("batch %d does not follow batch %d: it was appended after one with checksum %08x, not %08x",
			sequence, sequence-1, b.header.previousCRC, crc)
		return nil, &CorruptError{From: sequence - 1, To: sequence, Cause: cause}
	}
	j.mu.Lock()
	j.links.put(&b.header)
	j.mu.Unlock()
	return b, nil
}

// locate finds the batch with the first event after an offset. If the offset is known to end the previous batch, linked
// is true and crc is the checksum of that previous batch.
func (j *Journal) locate(ctx context.Context, after event.Offset) (sequence uint64, crc uint32, linked bool, err error) {
	at := after.Sequence()
	j.mu.RLock()
	first, gone := j.first, j.lastTrimmed
	crc, linked = j.links.get(after)
	b, recent := j.recent.batch(at)
	j.mu.RUnlock()
	switch {
	case linked:
		return at + 1, crc, true, nil
	case at < first.sequence && first.previousSequence == 0:
		return first.sequence, 0, false, nil // the journal still has its very first batch
	case at+1 == first.sequence && after >= gone:
		return first.sequence, 0, false, nil // the reader has read all trimmed events
	case at < first.sequence:
		if begin, err := j.beginning(after); err != nil || begin != 0 {
			return begin, 0, false, err
		}
	}
	if after.Index() == event.MaxBatchEvents-1 {
		return at + 1, 0, false, nil
	}
	var h header
	if recent {
		h = b.header
	} else if h, err = j.readHeader(ctx, at); err != nil {
		return 0, 0, false, err
	}
	if h.last() > after {
		return at, 0, false, nil
	}
	return at + 1, h.crc, true, nil
}

// readHeader reads the header of a batch from the engine.
func (j *Journal) readHeader(ctx context.Context, sequence uint64) (header, error) {
	h, _, err := j.readEntry(ctx, sequence)
	if err != nil {
		return header{}, fmt.Errorf("read batch %d: %w", sequence, j.explain(ctx, sequence, err))
	}
	return h, nil
}

// beginning handles an offset before the batches in the journal itself. It returns 0 if the batch of the offset can be
// read from the archive. If the offset is just before the archive, it returns the sequence of the first archived batch.
func (j *Journal) beginning(after event.Offset) (uint64, error) {
	past, reaches, err := j.past()
	at := after.Sequence()
	switch {
	case err != nil:
		return 0, fmt.Errorf("next after %s: %w", after, err)
	case reaches && at >= past.First:
		return 0, nil
	case reaches && (past.Beginning || at+1 == past.First):
		return past.First, nil
	}
	return 0, fmt.Errorf("next after %s: %w", after, j.trimmed())
}

// readEntry reads an entry from the engine or the archive, and checks it with checkEntry.
func (j *Journal) readEntry(ctx context.Context, sequence uint64) (header, []byte, error) {
	if j.isArchived(sequence) {
		return j.readArchived(ctx, sequence)
	}
	entry, err := j.engine.Read(ctx, sequence)
	if err == nil {
		var h header
		h, err = j.checkEntry(sequence, entry)
		if err == nil {
			return h, entry, nil
		}
	}
	if damage(err) && j.isArchived(sequence) { // it was trimmed meanwhile
		return j.readArchived(ctx, sequence)
	}
	return header{}, nil, err
}

// checkEntry checks that an entry is undamaged, has the given sequence and belongs to this journal.
func (j *Journal) checkEntry(sequence uint64, entry []byte) (header, error) {
	h, err := readHeader(entry)
	if err != nil {
		return header{}, err
	}
	if h.sequence != sequence {
		return header{}, fmt.Errorf("%w: its header has batch number %d", ErrMalformed, h.sequence)
	}
	if h.id != j.id && j.id != (ID{}) {
		return header{}, fmt.Errorf("%w: it belongs to journal %s, not %s", ErrMalformed, h.id, j.id)
	}
	return h, nil
}

// damage reports whether an error of readEntry or decodeParts means that the batch is damaged or missing.
func damage(err error) bool {
	return errors.Is(err, ErrCorrupt) || errors.Is(err, ErrMalformed) || errors.Is(err, ErrNotFound)
}

// explain returns the exact error for a batch that should exist but could not be read. It is a TrimmedError if the
// batch has been trimmed meanwhile. Otherwise it is a CorruptError that includes the unreadable batches after it.
func (j *Journal) explain(ctx context.Context, sequence uint64, cause error) error {
	if _, told := errors.AsType[*CorruptError](cause); told || !damage(cause) {
		return cause
	}
	if j.isArchived(sequence) {
		return &CorruptError{From: sequence, To: sequence, Cause: fmt.Errorf("archive: %w", cause)}
	}
	first, last, err := j.engine.Bounds(ctx)
	if err != nil {
		return errors.Join(cause, err)
	}
	if sequence < first {
		return &TrimmedError{First: first}
	}
	to := sequence
	for ; to < last; to++ {
		_, _, err := j.readEntry(ctx, to+1)
		if err == nil {
			break
		}
		if !damage(err) {
			return errors.Join(&CorruptError{From: sequence, To: to, Cause: cause}, err)
		}
	}
	return &CorruptError{From: sequence, To: to, Cause: cause}
}
