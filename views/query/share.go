package query

import (
	"cmp"
	"context"
	"sync"

	"golang.org/x/sync/semaphore"
)

// Caller identifies who searches. Contexts without one count as the zero value.
type Caller struct {
	Issuer, Name string
	Searches     int // how many of its searches a sink runs at once; 0 leaves that to the sink
}

type callerKey struct{}

// WithCaller returns the context of a caller's search.
func WithCaller(ctx context.Context, c Caller) context.Context {
	return context.WithValue(ctx, callerKey{}, c)
}

// Share bounds the searches that a sink runs at once. One caller never gets all of them, unless the bound is 1. It is
// safe for concurrent use.
type Share struct {
	size int
	all  *semaphore.Weighted

	mu    sync.Mutex
	parts map[Caller]*sharePart
}

// sharePart bounds the searches of one caller.
type sharePart struct {
	*semaphore.Weighted
	searches int // that run or wait
}

// NewShare returns a share of size searches.
func NewShare(size int) *Share {
	return &Share{size: size, all: semaphore.NewWeighted(int64(size)), parts: map[Caller]*sharePart{}}
}

// Run calls search when the caller of ctx has its turn. It returns the context's error if that ends the wait.
func (s *Share) Run(ctx context.Context, search func() error) error {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	defer s.count(caller, -1)
	// The caller's part comes first, so that its other searches do not stand in the line of all callers.
	for _, line := range []*semaphore.Weighted{s.count(caller, 1), s.all} {
		if !line.TryAcquire(1) {
			if err := line.Acquire(ctx, 1); err != nil {
				return err
			}
		}
		defer line.Release(1)
	}
	return search()
}

// count adds to the searches of a caller, and returns its part.
func (s *Share) count(c Caller, more int) *semaphore.Weighted {
	s.mu.Lock()
	defer s.mu.Unlock()
	part := s.parts[c]
	if part == nil {
		part = &sharePart{Weighted: semaphore.NewWeighted(int64(max(1, min(s.size-1, cmp.Or(c.Searches, s.size)))))}
		s.parts[c] = part
	}
	if part.searches += more; part.searches == 0 {
		delete(s.parts, c)
	}
	return part.Weighted
}
