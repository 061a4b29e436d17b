package journal

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// Archive holds entries that the engine may no longer have. It returns them exactly as they were appended. It is safe
// for concurrent use.
type Archive interface {
	// Range returns the range of archived entries. It does no I/O, and returns an error if the range is not known yet.
	Range() (ArchiveRange, error)
	// Read returns the entry of a sequence, which must not be changed. Outside of the range it returns ErrNotFound. If
	// an entry of the range cannot be read, the error is a CorruptError that names the file.
	Read(ctx context.Context, sequence uint64) ([]byte, error)
	// Search returns the sequence of the first entry in the range for which holds is true, or the one after the last.
	// Once holds is true, it must be true for all later entries.
	Search(ctx context.Context, holds func(*Entry) bool) (uint64, error)
}

// ArchiveRange is the range of an archive. It has every entry from First to Last, although some may be unreadable.
type ArchiveRange struct {
	First, Last uint64 // sequences, inclusive; 0 when nothing is archived
	Beginning   bool   // First is the first entry that the journal ever had
}

// ErrArchiveAway means that a batch is no longer in the journal, and that the archive, which may have it, cannot be
// read now. A later attempt may succeed.
var ErrArchiveAway = errors.New("archive cannot be read")

// Attach makes the journal read trimmed batches from the archive. It must be called before the journal has readers.
func (j *Journal) Attach(archive Archive) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.archive = archive
}

// Retained returns the sequence of the first batch that is in the journal itself.
func (j *Journal) Retained() uint64 {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.first.sequence
}

// First returns the sequence of the first batch that can be read. If there is no gap between the archive and the
// journal, this is the first one in the archive, otherwise the first one in the journal. While the archive cannot be
// read, it is the first one in the journal, too; Retains and reads of earlier batches then return ErrArchiveAway.
func (j *Journal) First() uint64 {
	if past, ok, err := j.past(); err == nil && ok {
		return past.First
	}
	return j.Retained()
}

// past returns the range of the archive. It reports whether the archive has batches from before the journal, without a
// gap in between.
func (j *Journal) past() (ArchiveRange, bool, error) {
	j.mu.RLock()
	archive, retained := j.archive, j.first.sequence
	j.mu.RUnlock()
	if archive == nil {
		return ArchiveRange{}, false, nil
	}
	has, err := archive.Range()
	if err != nil {
		return ArchiveRange{}, false, fmt.Errorf("%w: %w", ErrArchiveAway, err)
	}
	return has, has.First != 0 && has.First < retained && has.Last+1 >= retained, nil
}

// trimmed returns the error for a batch that is older than those that can be read.
func (j *Journal) trimmed() error {
	past, reaches, err := j.past()
	retained := j.Retained()
	switch {
	case err != nil:
		return fmt.Errorf("%w; the first batch in the journal is %d", err, retained)
	case reaches:
		return &TrimmedError{First: past.First}
	case past.Last+1 < retained:
		return &TrimmedError{First: retained, ArchiveFirst: past.First, ArchiveLast: past.Last}
	}
	return &TrimmedError{First: retained}
}

// readArchived reads an entry that the journal itself no longer has.
func (j *Journal) readArchived(ctx context.Context, sequence uint64) (header, []byte, error) {
	has, err := j.archive.Range()
	if err != nil {
		return header{}, nil, fmt.Errorf("%w: %w", ErrArchiveAway, err)
	}
	if sequence < has.First || sequence > has.Last {
		return header{}, nil, j.trimmed()
	}
	entry, err := j.archive.Read(ctx, sequence)
	if err != nil {
		return header{}, nil, err
	}
	h, err := j.checkEntry(sequence, entry)
	if err != nil {
		return header{}, nil, &CorruptError{From: sequence, To: sequence, Cause: fmt.Errorf("archive: %w", err)}
	}
	j.mu.RLock()
	border := j.first
	j.mu.RUnlock()
	if sequence+1 == border.sequence && h.crc != border.previousCRC {
		return header{}, nil, &CorruptError{From: sequence, To: border.sequence, Cause: fmt.Errorf(
			"batch %d in the journal was appended after one with checksum %08x, the archive's batch %d has %08x",
			border.sequence, border.previousCRC, sequence, h.crc)}
	}
	return h, entry, nil
}

// isArchived reports whether an entry must be read from the archive.
func (j *Journal) isArchived(sequence uint64) bool {
	j.mu.RLock()
	defer j.mu.RUnlock()
	return j.archive != nil && sequence < j.first.sequence
}

// searchArchived is search for batches that are not in the journal any more.
func (j *Journal) searchArchived(ctx context.Context, from, to uint64, holds func(*header) bool) (uint64, error) {
	at, err := j.archive.Search(ctx, func(e *Entry) bool { return e.header.sequence >= from && holds(&e.header) })
	if err != nil {
		return 0, err
	}
	return min(max(at, from), to), nil
}

// Entry returns the bytes of a batch as they were appended. They must not be changed.
func (j *Journal) Entry(ctx context.Context, sequence uint64) ([]byte, error) {
	_, entry, err := j.readEntry(ctx, sequence)
	if err != nil {
		return nil, fmt.Errorf("read batch %d: %w", sequence, j.explain(ctx, sequence, err))
	}
	return entry, nil
}

// EntryHeader returns the header of a batch.
func (j *Journal) EntryHeader(ctx context.Context, sequence uint64) (Entry, error) {
	h, err := j.readHeader(ctx, sequence)
	return Entry{h}, err
}

// Reaching returns the sequence of the first batch in the journal itself that is not before from and ends at position
// or after it. If there is none, it returns the sequence after the last batch.
func (j *Journal) Reaching(ctx context.Context, from uint64, position uint64) (uint64, error) {
	j.mu.RLock()
	first, head := j.first.sequence, j.head.sequence
	j.mu.RUnlock()
	return j.search(ctx, max(from, first), head+1, func(h *header) bool { return h.end() >= position })
}

// Await returns a channel that is closed when Head.Position has reached position, or when the journal is closed. Call
// forget when the channel is no longer needed.
func (j *Journal) Await(position uint64) (reached <-chan struct{}, forget func()) {
	w := &awaited{position, make(chan struct{})}
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.closed || j.head.end() >= position {
		close(w.reached)
		return w.reached, func() {}
	}
	j.awaited = append(j.awaited, w)
	return w.reached, func() {
		j.mu.Lock()
		defer j.mu.Unlock()
		j.awaited = slices.DeleteFunc(j.awaited, func(other *awaited) bool { return other == w })
	}
}

// awaited is a position that a caller of Await waits for.
type awaited struct {
	position uint64
	reached  chan struct{} // closed when it is reached, or the journal is closed
}

// reached wakes the callers of Await whose position has been reached, or all of them. The caller holds mu.
func (j *Journal) reached(all bool) {
	j.awaited = slices.DeleteFunc(j.awaited, func(w *awaited) bool {
		if !all && j.head.end() < w.position {
			return false
		}
		close(w.reached)
		return true
	})
}
