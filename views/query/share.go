package query

import (
	"cmp"
	"context"
	"errors"
	"sync"
	"time"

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

// A Share keeps shortPlaces for the searches that end within shortMax, but at most a third of its size.
const (
	shortPlaces = 2
	shortMax    = 250 * time.Millisecond
)

// errLong ends a search that is not short while the places of long searches are taken.
var errLong = errors.New("the search must wait for a place of long searches")

// Share bounds the searches that a sink runs at once. One caller never gets all of them, unless the bound is 1, and long
// searches leave places to short ones. It is safe for concurrent use.
type Share struct {
	size      int
	all, long *semaphore.Weighted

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
	long := semaphore.NewWeighted(int64(size - min(shortPlaces, size/3)))
	return &Share{size: size, all: semaphore.NewWeighted(int64(size)), long: long, parts: map[Caller]*sharePart{}}
}

// Run calls search when the caller of ctx has its turn. It returns the context's error if that ends the wait. If a long
// search finds no place, Run cancels it, and calls it again when there is one.
func (s *Share) Run(ctx context.Context, search func(context.Context) error) error {
	caller, _ := ctx.Value(callerKey{}).(Caller)
	defer s.count(caller, -1)
	// The caller's part comes first, so that its other searches do not stand in the line of all callers.
	return holding(ctx, s.count(caller, 1), func() error {
		if err := holding(ctx, s.all, func() error { return s.try(ctx, search) }); !errors.Is(err, errLong) {
			return err
		}
		return holding(ctx, s.long, func() error { return holding(ctx, s.all, func() error { return search(ctx) }) })
	})
}

// try calls search. After shortMax, it takes a place of long searches, or ends the search with errLong.
func (s *Share) try(ctx context.Context, search func(context.Context) error) error {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	defer time.AfterFunc(shortMax, func() {
		if s.long.TryAcquire(1) {
			context.AfterFunc(ctx, func() { s.long.Release(1) })
		} else {
			cancel(errLong)
		}
	}).Stop()
	err := search(ctx)
	if err != nil && errors.Is(context.Cause(ctx), errLong) {
		return errLong
	}
	return err
}

// holding calls work while it has a place in a line.
func holding(ctx context.Context, line *semaphore.Weighted, work func() error) error {
	if !line.TryAcquire(1) {
		if err := line.Acquire(ctx, 1); err != nil {
			return err
		}
	}
	defer line.Release(1)
	return work()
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
