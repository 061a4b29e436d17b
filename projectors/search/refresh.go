package search

import (
	"context"
	"fmt"
	"sync"

	"github.com/elastic/go-elasticsearch/v8/esapi"

	"github.com/lanternist/lanternist/event"
)

// Refresh blocks until Search shows every document that was written with a version up to after. The caller must know
// that the live generation's runner has applied after (its watermark has reached it). Then the writes are in the index,
// and Refresh only makes them visible. It sends nothing if an earlier refresh has shown them. Callers that wait at the
// same time share a refresh, which begins after the last of them has called.
//
// After a promotion between Refresh and a search, the writes may not be visible; Search with Query.After repeats both.
// Both require that promotions go through this Store. A process that notices the promotion of another process creates a
// new Store.
func (s *Store) Refresh(ctx context.Context, after event.Offset) error {
	if err := s.visible.reach(ctx, after); err != nil {
		return fmt.Errorf("refresh %s: %w", s.names.alias, readError(err))
	}
	return nil
}

// visibility records up to which offset an alias shows every write.
type visibility struct {
	client *Client
	alias  string

	mu       sync.Mutex
	shown    event.Offset
	target   string        // what to refresh: the alias, and during a move also the index that it moves to
	settled  chan struct{} // closed when the move of the alias has ended; nil while there is none
	term     int           // counts the beginnings and ends of promotions
	rounds   int           // counts the refreshes that have ended
	running  *refreshRound
	upcoming *refreshRound // for calls that came after running began
}

// refreshRound is one refresh, for which several calls can wait.
type refreshRound struct {
	upTo event.Offset
	done chan struct{}
	err  error // set before done is closed
}

func newVisibility(c *Client, alias string) *visibility {
	return &visibility{client: c, alias: alias, target: alias}
}

// move records that the alias is being moved to index, or, with "", that the move has ended. It resets what is known to
// be visible.
func (v *visibility) move(index string) {
	v.mu.Lock()
	defer v.mu.Unlock()
	v.shown = 0
	v.term++
	v.target = v.alias
	if index != "" {
		v.target += "," + index
		v.settled = make(chan struct{})
	} else if v.settled != nil {
		close(v.settled)
		v.settled = nil
	}
}

// wrote records that a write with a version has ended. A repair has a version that an earlier refresh has already
// shown, so that version needs another refresh.
func (v *visibility) wrote(version event.Offset) {
	before := max(version, 1) - 1
	v.mu.Lock()
	defer v.mu.Unlock()
	v.shown = min(v.shown, before)
	if v.running != nil {
		v.running.upTo = min(v.running.upTo, before)
	}
}

// moves returns a number that changes when a move of the alias begins or ends.
func (v *visibility) moves() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.term
}

// changes returns a number that grows with each move and each refresh.
func (v *visibility) changes() int {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.term + v.rounds
}

// state returns moves and, while the alias is being moved, a channel that is closed at the end.
func (v *visibility) state() (int, <-chan struct{}) {
	v.mu.Lock()
	defer v.mu.Unlock()
	return v.term, v.settled
}

// reach waits for a round that covers after.
func (v *visibility) reach(ctx context.Context, after event.Offset) error {
	round := v.join(ctx, after)
	if round == nil {
		return nil
	}
	select {
	case <-round.done:
		return round.err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// join returns the round to wait for, or nil when nothing needs to be refreshed.
func (v *visibility) join(ctx context.Context, after event.Offset) *refreshRound {
	v.mu.Lock()
	defer v.mu.Unlock()
	if after <= v.shown {
		return nil
	}
	if v.upcoming == nil {
		v.upcoming = &refreshRound{done: make(chan struct{})}
	}
	round := v.upcoming
	round.upTo = max(round.upTo, after)
	if v.running == nil {
		v.begin()
		// Several callers share the round, so it continues after this one has returned, for Config.Timeout at most.
		v.client.shared.Go(func() { v.run(v.client.life) })
	}
	return round
}

// begin makes the upcoming round the running one. The caller holds the lock.
func (v *visibility) begin() { v.running, v.upcoming = v.upcoming, nil }

// run refreshes until no call waits.
func (v *visibility) run(ctx context.Context) {
	for {
		v.mu.Lock()
		round, term, target := v.running, v.term, v.target
		v.mu.Unlock()

		round.err = v.client.refresh(ctx, target)

		v.mu.Lock()
		if round.err == nil && term == v.term && target == v.alias {
			v.shown = max(v.shown, round.upTo)
		}
		v.running, v.rounds = nil, v.rounds+1
		if v.upcoming != nil {
			v.begin()
		}
		more := v.running != nil
		v.mu.Unlock()
		close(round.done)
		if !more {
			return
		}
	}
}

// refresh makes everything written to an index or alias visible.
func (c *Client) refresh(ctx context.Context, name string) error {
	var answer struct {
		Shards shards `json:"_shards"`
	}
	if err := c.do(ctx, esapi.IndicesRefreshRequest{Index: []string{name}}, &answer); err != nil {
		return err
	}
	return answer.Shards.complete(false)
}
