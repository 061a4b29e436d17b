package sink

import (
	"context"
	"runtime"
	"sync"
	"time"
)

// Concurrent reads can share one query. An id names what a read asks for, such as a document.
//
// A read only joins a query that has not begun, so it sees every write that was finished before the read was called.
// Only results are shared. If a shared query fails or is slow, each of its reads makes its own, and gets that error.

const (
	// idsMax is how many reads share one query.
	idsMax = 32
	// gatherMax is how long reads wait for the end of an earlier query.
	gatherMax = time.Millisecond
	// sharedMax is how long a shared query may take.
	sharedMax = time.Second
)

// SharedQuery returns one result for each id, in their order. An id can occur twice.
type SharedQuery[S, K, T any] func(ctx context.Context, source S, ids []K) ([]T, error)

// SharedReads combines reads of the same source. The zero value is ready, and safe for concurrent use.
type SharedReads[S comparable, K, T any] struct {
	mu   sync.Mutex
	last *batch[S, K, T] // the newest batch, until its query has ended
}

// batch is the reads of one query. The first of them runs it, so a SharedReads has no goroutine.
type batch[S, K, T any] struct {
	source  S
	ids     []K
	open    bool // further reads may join
	done    chan struct{}
	results []T // set before done is closed; nil if the query has failed
}

// Read returns the result for an id. It calls query at once unless another read is under way. All callers must pass
// the same query.
func (g *SharedReads[S, K, T]) Read(ctx context.Context, source S, id K, query SharedQuery[S, K, T]) (none T, _ error) {
	b, place, earlier := g.join(source, id)
	if place == 0 {
		if err := g.run(ctx, b, earlier, query); err != nil && len(b.ids) == 1 {
			return none, err
		}
	} else {
		select {
		case <-b.done:
		case <-ctx.Done():
			return none, ctx.Err()
		}
	}
	if b.results != nil {
		return b.results[place], nil
	}
	own, err := query(ctx, source, []K{id})
	if err != nil {
		return none, err
	}
	return own[0], nil
}

// join adds an id to the open batch, or begins a batch. earlier is the batch that a new one waits for, and may be nil.
func (g *SharedReads[S, K, T]) join(source S, id K) (b *batch[S, K, T], place int, earlier *batch[S, K, T]) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if b = g.last; b == nil || !b.open || b.source != source || len(b.ids) == idsMax {
		earlier, b = b, &batch[S, K, T]{source: source, open: b != nil, done: make(chan struct{})}
		g.last = b
	}
	b.ids = append(b.ids, id)
	return b, len(b.ids) - 1, earlier
}

// run gathers reads while an earlier batch is under way, and then runs their query.
func (g *SharedReads[S, K, T]) run(ctx context.Context, b, earlier *batch[S, K, T], query SharedQuery[S, K, T]) error {
	defer g.end(b) // also after a panic
	if earlier != nil {
		select {
		case <-earlier.done:
		case <-time.After(gatherMax):
		}
		runtime.Gosched() // lets requests join that only wait for a processor
		g.mu.Lock()
		b.open = false
		g.mu.Unlock()
	}
	if len(b.ids) > 1 {
		limit := sharedMax
		if deadline, ok := ctx.Deadline(); ok {
			limit = min(limit, time.Until(deadline)/2) // leaves time for the single queries
		}
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, limit)
		defer cancel()
	}
	results, err := query(ctx, b.source, b.ids)
	if err == nil {
		b.results = results
	}
	return err
}

func (g *SharedReads[S, K, T]) end(b *batch[S, K, T]) {
	g.mu.Lock()
	if g.last == b {
		g.last = nil
	}
	g.mu.Unlock()
	close(b.done)
}
