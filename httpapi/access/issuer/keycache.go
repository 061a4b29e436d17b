package issuer

import (
	"context"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"sync"
	"time"

	"github.com/lanternist/lanternist/internal/lru"
)

const (
	// refreshAfter is the age at which keys are fetched again.
	refreshAfter = 10 * time.Minute
	// refreshGrace is how much longer keys are used without waiting for that fetch. After an idle time requests do
	// wait, so that a removed key is not accepted once more.
	refreshGrace = time.Minute
	// keepFor is the age up to which keys are used while fetches fail.
	keepFor = 24 * time.Hour
	// retryAfter is the pause after a failed fetch.
	retryAfter = 5 * time.Second
	// missInterval is the least time between fetches for tokens that no key verifies.
	missInterval = 30 * time.Second
	// knownIDBytes bounds the kids that a keyCache remembers. Each counts with its length and entryBytes.
	knownIDBytes = 1 << 20
)

// keyCache has the key set of one issuer. It runs at most one fetch at a time, and is safe for concurrent use.
type keyCache struct {
	source source
	client *http.Client
	log    *slog.Logger
	now    func() time.Time

	mu      sync.Mutex
	set     *keySet   // nil before the first success
	fetched time.Time // of set
	fetches uint64    // that succeeded
	failure error     // of the last fetch
	failed  time.Time
	missed  time.Time     // when a token that no key verifies last caused a fetch
	pending chan struct{} // closed when the running fetch ends; nil without one
	// knownIDs has the number of the set that was in force when each kid was first seen, in that set or in a token.
	knownIDs lru.Cache[string, uint64]
}

func newKeyCache(from source, log *slog.Logger) *keyCache {
	return &keyCache{source: from, client: newClient(from.caFile), log: log, now: time.Now, knownIDs: lru.New[string, uint64](knownIDBytes)}
}

// verify checks the signature of a token, and returns the number of the set that has its key.
func (c *keyCache) verify(ctx context.Context, t *token) (uint64, error) {
	set, waited, err := c.current(ctx)
	if err != nil {
		return 0, err
	}
	refusal := set.verify(t)
	if refusal == nil {
		return set.number, nil
	}
	isNew := c.mayBeNew(t.keyID, set, waited)
	// The issuer may have a new key, also under an old kid or without one.
	if err := await(ctx, c.fetchForMiss(waited)); err != nil {
		return 0, err
	}
	c.mu.Lock()
	newer, failure := c.set, c.failure
	c.mu.Unlock()
	switch {
	case newer != set:
		return newer.number, newer.verify(t)
	case failure != nil && len(set.candidates(t)) == 0:
		return 0, c.unavailable(failure) // a refusal would log out the users of a new key
	case isNew:
		return 0, fmt.Errorf("%s had no key %s at the last fetch, and is asked again within %v", c.source.issuer, quote(t.keyID), missInterval)
	}
	return 0, refusal
}

// mayBeNew reports whether the issuer may have published a kid after a set was fetched. That is not so if the kid was
// seen before that fetch. justFetched means that the request has waited for the set.
func (c *keyCache) mayBeNew(id string, set *keySet, justFetched bool) bool {
	if id == "" || set.has(id) {
		return false
	}
	inForce := set.number
	if justFetched {
		inForce--
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.firstSeen(id, inForce) >= set.number
}

// firstSeen returns the entry of knownIDs, and adds it if it is missing. c.mu is held.
func (c *keyCache) firstSeen(id string, inForce uint64) uint64 {
	if number, ok := c.knownIDs.Get(id); ok {
		return number
	}
	c.knownIDs.Put(id, inForce, int64(len(id))+entryBytes)
	return inForce
}

// current returns the keys in force, and starts a fetch if one is due. It reports whether it waited for a fetch.
func (c *keyCache) current(ctx context.Context) (set *keySet, waited bool, err error) {
	pending := c.fetchIfDue()
	if err := await(ctx, pending); err != nil {
		return nil, false, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.failure != nil && c.now().Sub(c.fetched) >= keepFor {
		return nil, false, c.unavailable(c.failure)
	}
	return c.set, pending != nil, nil
}

// fetchIfDue returns the fetch that a request must wait for, or nil. Without a set, the age is as large as possible.
func (c *keyCache) fetchIfDue() <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.now()
	age, sinceFailure := now.Sub(c.fetched), now.Sub(c.failed)
	if age >= refreshAfter && sinceFailure >= retryAfter {
		c.start()
	}
	if age >= keepFor || age >= refreshAfter+refreshGrace && sinceFailure >= refreshGrace {
		return c.pending
	}
	return nil
}

// fetchForMiss returns the fetch that may bring a missing key, or nil. justFetched means that the request has already
// waited for one.
func (c *keyCache) fetchForMiss(justFetched bool) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	if now := c.now(); now.Sub(c.missed) >= missInterval {
		c.missed = now
		if !justFetched {
			c.start()
		}
	}
	return c.pending
}

// start begins a fetch unless one is running. No request can cancel it, because others may wait for it. c.mu is held.
func (c *keyCache) start() {
	if c.pending != nil {
		return
	}
	done := make(chan struct{})
	c.pending = done
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(context.Background(), fetchTimeout)
		defer cancel()
		c.finish(c.source.fetch(ctx, c.client))
	}()
}

// finish stores the result of a fetch, and logs it if it differs from the one before.
func (c *keyCache) finish(set *keySet, err error) {
	c.mu.Lock()
	previous, failedBefore := c.set, c.failure != nil
	c.pending, c.failure = nil, err
	if err != nil {
		c.failed = c.now()
	} else {
		if previous != nil { // so that the tokens of a removed key are refused at once
			for _, k := range previous.keys {
				c.firstSeen(k.id, previous.number)
			}
		}
		c.fetches++
		set.number = c.fetches
		c.set, c.fetched, c.failed = set, c.now(), time.Time{}
	}
	c.mu.Unlock()

	switch {
	case err != nil && !failedBefore:
		c.log.Warn("fetching an issuer's keys failed", "issuer", c.source.issuer, "error", err)
	case err == nil && (failedBefore || previous == nil || !slices.Equal(previous.usableIDs(), set.usableIDs())):
		c.log.Info("issuer's keys fetched", "issuer", c.source.issuer, "keys", len(set.usableIDs()))
	}
}

func (c *keyCache) unavailable(failure error) error {
	return fmt.Errorf("fetching the keys of %s: %w", c.source.issuer, failure)
}

// await blocks until a fetch or ctx ends. pending may be nil.
func await(ctx context.Context, pending <-chan struct{}) error {
	if pending == nil {
		return nil
	}
	select {
	case <-pending:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("waiting for the issuer's keys: %w", ctx.Err())
	}
}
