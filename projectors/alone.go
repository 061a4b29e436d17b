package projectors

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/lanternist/lanternist/journal"
)

// aloneShare is how many times within Store.Remembers the journal is asked whether this process is still its
// writer. A shard of Elasticsearch can forget at any time, so its share must be shorter than the start of a successor.
const aloneShare = 100

// writerCheck keeps a process that was paused, and replaced meanwhile, from writing. After the time for which the sink
// remembers deletions, it could not tell such a write from a newer one. A process may write if it was the journal's
// only writer within the last share of that time; otherwise the journal is asked. It is safe for concurrent use.
type writerCheck struct {
	mu sync.Mutex
	at time.Time // when the journal last confirmed that this process is its only writer
}

// confirm returns an error if writing to a store is not allowed, or not known to be safe.
func (a *writerCheck) confirm(ctx context.Context, j *journal.Journal, store Store) error {
	if store.Remembers() <= 0 {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	now := time.Now()
	if !a.at.IsZero() && elapsed(a.at, now) < store.Remembers()/aloneShare {
		return nil
	}
	err := j.Alone(ctx)
	if err == nil {
		a.at = now
	}
	return replaced(err)
}

// replaced makes the error of a replaced process fatal. Such a process neither begins, promotes nor removes a
// generation.
func replaced(err error) error {
	if errors.Is(err, journal.ErrFenced) {
		return Fatalf("another process has taken this one's place: stop this one", "write: %w", err)
	}
	return err
}

// elapsed returns the longer time of the two clocks. The monotonic clock stands still while a machine is suspended, and
// the other one can be set back.
func elapsed(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from.Round(0)))
}
