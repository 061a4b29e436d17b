package vectors

import (
	"context"
	"errors"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/internal/backoff"
)

// queriesMax is how many requests for queries are open at once.
const queriesMax = 64

// limits bounds the requests to one embedder. Queries come first: they wait in line for the rate, while documents use
// only what is left of it. It is safe for concurrent use.
type limits struct {
	queries, documents chan struct{} // each has a value for every open request
	rate               *rate.Limiter // nil if there is no limit

	mu     sync.Mutex
	paused time.Time // until then no document is sent
}

func newLimits(cfg Config) *limits {
	l := &limits{queries: make(chan struct{}, queriesMax), documents: make(chan struct{}, cfg.Concurrency)}
	if n := cfg.RequestsPerMinute; n > 0 {
		l.rate = rate.NewLimiter(rate.Limit(n)/60, 2*max(1, n/60))
	}
	return l
}

// enter blocks until a request may be sent. leave must follow.
func (l *limits) enter(ctx context.Context, query bool) (leave func(), err error) {
	open, wait := l.documents, l.awaitSpare
	if query {
		open, wait = l.queries, l.awaitTurn
	}
	select {
	case open <- struct{}{}:
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
	if err := wait(ctx); err != nil {
		<-open
		return nil, err
	}
	return func() { <-open }, nil
}

func (l *limits) awaitTurn(ctx context.Context) error {
	if l.rate != nil && l.rate.Wait(ctx) != nil {
		return errors.New("requests_per_minute allows no request in time")
	}
	return nil
}

func (l *limits) awaitSpare(ctx context.Context) error {
	for wait := l.takeSpare(); wait > 0; wait = l.takeSpare() {
		if err := backoff.Sleep(ctx, wait); err != nil {
			return err
		}
	}
	return nil
}

// takeSpare counts a request if half of the burst is then left for queries. Otherwise it returns how long to wait.
func (l *limits) takeSpare() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if wait := time.Until(l.paused); wait > 0 || l.rate == nil {
		return wait
	}
	missing := float64(l.rate.Burst()/2+1) - l.rate.Tokens()
	if missing <= 0 && l.rate.Allow() {
		return 0
	}
	return max(time.Millisecond, time.Duration(missing/float64(l.rate.Limit())*float64(time.Second)))
}

// pause holds back documents for a time.
func (l *limits) pause(d time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if until := time.Now().Add(d); until.After(l.paused) {
		l.paused = until
	}
}
