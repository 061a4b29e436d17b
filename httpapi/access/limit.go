package access

import (
	"math"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"github.com/lanternist/lanternist/internal/lru"
)

// A Limiter bounds the rate and the concurrency of each principal's requests.
//
// The counts are in memory, so each process has its own.

const (
	// maxBuckets bounds the memory of a Limiter. A principal whose bucket was evicted gets a full one.
	maxBuckets = 100_000
	// busyWait is the wait that is suggested to a principal with too many requests in flight.
	busyWait = time.Second
	// maxWait bounds the wait that is suggested for an empty bucket.
	maxWait = 24 * time.Hour
)

// Limiter admits requests. It reads the limits from the principal of each request, so changed limits apply at once and
// keep what the principal has spent. It is safe for concurrent use.
type Limiter struct {
	now func() time.Time

	mu       sync.Mutex
	buckets  lru.Cache[caller, *rate.Limiter]
	inFlight map[caller]int // apart from the buckets, so that an eviction loses no count
}

// caller identifies a principal across its tokens.
type caller struct{ issuer, name string }

// NewLimiter returns a Limiter in which all buckets are full.
func NewLimiter() *Limiter {
	return &Limiter{now: time.Now, buckets: lru.New[caller, *rate.Limiter](maxBuckets), inFlight: map[caller]int{}}
}

// Admit reports whether a request of the given cost may begin. If so, the caller must call release when the request has
// ended. Otherwise nothing is spent, release does nothing, and retryAfter is positive.
//
// A rate without a burst allows the cost of one second at once. A cost above the burst takes the whole burst.
func (l *Limiter) Admit(p *Principal, cost int) (release func(), retryAfter time.Duration, ok bool) {
	limits := p.Limits
	if limits.Rate <= 0 && limits.Concurrent <= 0 {
		return func() {}, 0, true
	}
	c := caller{p.Issuer, p.Name}
	l.mu.Lock()
	defer l.mu.Unlock()
	if limits.Concurrent > 0 && l.inFlight[c] >= limits.Concurrent {
		return func() {}, busyWait, false
	}
	if limits.Rate > 0 {
		if wait := l.spend(c, limits, cost); wait > 0 {
			return func() {}, wait, false
		}
	}
	l.inFlight[c]++
	var once sync.Once // sync.OnceFunc allocates more
	return func() { once.Do(func() { l.release(c) }) }, 0, true
}

// Spend is like Admit for a request that does not count as in flight. It returns 0 if the request may begin, and
// otherwise the time after which it may.
func (l *Limiter) Spend(p *Principal, cost int) (retryAfter time.Duration) {
	if p.Limits.Rate <= 0 {
		return 0
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.spend(caller{p.Issuer, p.Name}, p.Limits, cost)
}

// spend takes cost from the caller's bucket and returns 0, or returns the time until the bucket holds enough.
func (l *Limiter) spend(c caller, limits Limits, cost int) time.Duration {
	now, perSecond, burst := l.now(), rate.Limit(limits.Rate), limits.Burst
	if burst <= 0 {
		burst = int(min(math.Ceil(limits.Rate), math.MaxInt32))
	}
	bucket, ok := l.buckets.Get(c)
	switch {
	case !ok:
		bucket = rate.NewLimiter(perSecond, burst)
		l.buckets.Put(c, bucket, 1)
	case bucket.Limit() != perSecond || bucket.Burst() != burst:
		bucket.SetLimitAt(now, perSecond)
		bucket.SetBurstAt(now, burst)
	}
	cost = min(max(cost, 0), burst)
	if bucket.AllowN(now, cost) {
		return 0
	}
	seconds := (float64(cost) - bucket.TokensAt(now)) / limits.Rate
	return max(time.Duration(math.Ceil(min(seconds, maxWait.Seconds())*float64(time.Second))), 1)
}

func (l *Limiter) release(c caller) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.inFlight[c]--; l.inFlight[c] == 0 {
		delete(l.inFlight, c)
	}
}
