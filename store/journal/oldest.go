package journal

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
)

// Oldest describes the first event retained, and its transaction. The event may be in the middle of a long one.
type Oldest struct {
	Offset     event.Offset
	CommitLSN  pglogrepl.LSN
	CommitTime time.Time // by the source's clock
}

// String returns the event's offset, position and commit time, by each of which a reader can request it.
func (o Oldest) String() string {
	return fmt.Sprintf("offset %d, position %s, committed at %s", uint64(o.Offset), o.CommitLSN, o.CommitTime.UTC().Format(time.RFC3339Nano))
}

// Oldest finds the first event retained; false when the journal holds no event.
func (j *Journal) Oldest(ctx context.Context) (Oldest, bool, error) {
	for sequence := j.First(); sequence <= j.Head().Offset.Sequence(); sequence++ {
		batch, err := j.Read(ctx, sequence)
		if err != nil {
			return Oldest{}, false, fmt.Errorf("find the oldest event: %w", err)
		}
		for i := range batch.Parts {
			if part := &batch.Parts[i]; len(part.Events) > 0 {
				return Oldest{part.Events[0].Offset, part.CommitLSN, part.CommitTime}, true, nil
			}
		}
	}
	return Oldest{}, false, nil
}

// Retains returns nil if the journal, or its archive, still holds every event from an offset on. Otherwise it returns a
// TrimmedError with the first batch that can be read, or ErrArchiveAway.
func (j *Journal) Retains(from event.Offset) error {
	j.mu.RLock()
	first := j.first
	j.mu.RUnlock()
	// If the journal still has its very first batch, nothing was trimmed.
	if from.Sequence() >= first.sequence || first.previousSequence == 0 {
		return nil
	}
	past, reaches, err := j.past()
	switch {
	case err != nil:
		return err
	case reaches && (past.Beginning || from.Sequence() >= past.First):
		return nil
	}
	return j.trimmed()
}
