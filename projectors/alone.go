package projectors

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/journal"
)

// aloneShare is how many times per Store.Remembers the runner checks that this process is still the journal's writer. A
// shard of Elasticsearch can forget a deletion at any time, so the interval must be shorter than a successor's start.
const aloneShare = 100

// writerCheck keeps a process from writing after it was paused and replaced. Once the sink has forgotten a deletion, it
// cannot distinguish such a write from a newer one. A process may write if it was the journal's only writer within the
// last Store.Remembers/aloneShare. Otherwise it checks the journal again. It is safe for concurrent use.
type writerCheck struct {
	mu sync.Mutex
	at time.Time // when the journal last confirmed that this process is its only writer
}

// confirm returns an error if writing to a store is not allowed, or not known to be safe.
func (a *writerCheck) confirm(ctx context.Context, j *journal.Journal, store sink.Store) error {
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

// replaced turns journal.ErrFenced into a fatal error, so that a replaced process neither creates, promotes nor removes
// a generation.
func replaced(err error) error {
	if errors.Is(err, journal.ErrFenced) {
		return sink.Fatalf("another process has taken this one's place: stop this one", "write: %w", err)
	}
	return err
}

// elapsed returns the time between from and to, by the clock that shows more. The monotonic clock stops while a machine
// is suspended, and the wall clock can be set back.
func elapsed(from, to time.Time) time.Duration {
	return max(to.Sub(from), to.Round(0).Sub(from.Round(0)))
}
