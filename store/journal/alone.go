package journal

import (
	"context"
	"fmt"
	"time"
)

// replicated is a Log that is stored on several servers. A server that is cut off from the others may still act as the
// leader. Its answer to Bounds then lacks the entries that were appended since.
type replicated interface {
	// Last returns the sequence of the last entry that was appended before the call; 0 when there is none.
	Last(ctx context.Context) (uint64, error)
}

// Alone returns nil if no other process has appended to the journal before the call, and ErrFenced if one has. Results
// computed from this journal are then outdated, and must not overwrite newer data. Alone waits for an append of this
// process that is in progress.
func (j *Journal) Alone(ctx context.Context) error {
	last, err := j.last(ctx)
	if err != nil {
		return fmt.Errorf("look for other writers: %w", err)
	}
	for limit := time.Now().Add(aloneWithin); ; {
		head := j.Head().Offset.Sequence()
		if last <= head {
			return nil
		}
		if time.Now().After(limit) {
			return fmt.Errorf("%w: the journal ends with batch %d, but this process appended up to %d", ErrFenced, last, head)
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-time.After(time.Millisecond):
		}
	}
}

// last returns the sequence of the last entry that any process has appended.
func (j *Journal) last(ctx context.Context) (uint64, error) {
	if r, ok := j.engine.(replicated); ok {
		return r.Last(ctx)
	}
	_, last, err := j.engine.Bounds(ctx)
	return last, err
}

// aloneWithin is how long our own entry may take to become the journal's head once it is in the engine.
const aloneWithin = 2 * time.Second
