package journal

import (
	"context"
	"fmt"
	"log/slog"

	"github.com/lanternist/lanternist/event"
)

// OpenFollowing opens a journal that another process appends to and trims. Only Follow moves its head, and only Look
// moves its beginning. It changes nothing in the engine, and returns ErrNotFound if the engine is empty. The journal
// closes the engine.
func OpenFollowing(ctx context.Context, engine Log, schemas Schemas, log *slog.Logger) (*Journal, error) {
	return open(ctx, engine, schemas, Config{}, true, log)
}

// Follows reports whether the journal was opened by OpenFollowing.
func (j *Journal) Follows() bool { return j.follows }

// Follow returns the batch of a sequence that the other process has appended. If it is the one after the head, it
// becomes the head, and readers wake as after Append. One goroutine calls Follow.
//
// The errors are those of Read, and ErrReplaced. None changes the journal.
func (j *Journal) Follow(ctx context.Context, sequence uint64) (*Batch, error) {
	for {
		j.mu.RLock()
		head, forgets := j.head, j.forgets
		j.mu.RUnlock()
		if sequence != head.sequence+1 || !j.follows {
			return j.Read(ctx, sequence)
		}
		b, err := j.readNext(ctx, &head)
		if err != nil {
			return nil, fmt.Errorf("follow batch %d: %w", sequence, err)
		}
		if j.accept(b, forgets) {
			j.summarize(b, forgets)
			return b, nil
		}
	}
}

// readNext reads the batch after head from the engine.
func (j *Journal) readNext(ctx context.Context, head *header) (*Batch, error) {
	sequence := head.sequence + 1
	h, entry, err := j.readOwn(ctx, sequence)
	if err != nil {
		return nil, j.explain(ctx, sequence, err)
	}
	if h.previousCRC != head.crc {
		return nil, fmt.Errorf("%w: it was appended after another batch %d than this process has read", ErrBehind, head.sequence)
	}
	return decodeParts(h, entry, j.schemas)
}

// readOwn reads an entry from the engine. It returns ErrReplaced if the entry is of another journal.
func (j *Journal) readOwn(ctx context.Context, sequence uint64) (header, []byte, error) {
	entry, err := j.engine.Read(ctx, sequence)
	if err != nil {
		return header{}, nil, err
	}
	h, err := j.checkEntry(sequence, entry)
	if err == nil {
		return h, entry, nil
	}
	if other, unreadable := readHeader(entry); unreadable == nil && other.id != j.id {
		err = fmt.Errorf("%w: by journal %s", ErrReplaced, other.id)
	}
	return header{}, nil, err
}

// accept makes a batch the head. It refuses, and returns false, if Forget was called since forgets was read. The batch
// may then contain data that has been erased.
func (j *Journal) accept(b *Batch, forgets uint64) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.forgets != forgets {
		return false
	}
	j.head = b.header
	j.recent.push(b)
	j.grown.Notify()
	j.reached(false)
	return true
}

// Look returns the sequence of the last batch that the other process has appended, and moves the journal's beginning to
// where that process has trimmed it. A server that was cut off may answer with an old sequence; see End.
//
// It returns ErrReplaced, ErrBehind if the log ends before the head, and a TrimmedError if it begins after the head.
func (j *Journal) Look(ctx context.Context) (last uint64, err error) {
	j.trimming.Lock()
	defer j.trimming.Unlock()
	head := j.Head().Offset.Sequence()
	first, last, err := j.engine.Bounds(ctx)
	if err == nil && last < head {
		last, err = j.last(ctx)
	}
	switch {
	case err != nil:
	case last == 0:
		err = fmt.Errorf("%w: the log is empty", ErrReplaced)
	case last < head:
		err = fmt.Errorf("%w: it ends with batch %d, but had batch %d before", ErrBehind, last, head)
	case first > head+1:
		err = &TrimmedError{First: first}
	case first <= head && first > j.Retained():
		err = j.beginAt(ctx, first)
	}
	if err != nil {
		return 0, fmt.Errorf("look at the journal: %w", err)
	}
	return last, nil
}

// beginAt makes a batch the first one.
func (j *Journal) beginAt(ctx context.Context, first uint64) error {
	h, _, err := j.readOwn(ctx, first)
	if err != nil {
		return err
	}
	j.mu.Lock()
	defer j.mu.Unlock()
	j.first, j.lastTrimmed = h, event.NewOffset(first, 0)-1
	return nil
}

// End returns the sequence of the last batch that any process had appended before the call.
func (j *Journal) End(ctx context.Context) (uint64, error) {
	last, err := j.last(ctx)
	if err != nil {
		return 0, fmt.Errorf("read the journal's end: %w", err)
	}
	return last, nil
}
