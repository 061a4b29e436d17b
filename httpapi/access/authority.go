package access

import (
	"context"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

// Changing is an Authenticator whose answers can change. A request that stays open must be authenticated again after
// each change.
type Changing interface {
	Authenticator
	// Changed returns a channel that is closed at the next change.
	Changed() <-chan struct{}
}

// Authority authenticates keys by their hashes, and passes other credentials to a verifier of JWTs. Its content is
// replaced in one step. It implements Changing.
type Authority struct {
	now      atomic.Pointer[credentials]
	together sync.RWMutex // held for writing during Together
	switches atomic.Int32 // that have begun and not ended
	promoted atomic.Value // the channel of Promoted
}

// credentials is the content of an Authority. It is immutable.
type credentials struct {
	keys      map[Hash]*Principal
	tokens    Authenticator // nil without issuers
	suspended error
	replaced  chan struct{}
}

// NewAuthority returns an Authority that refuses every credential.
func NewAuthority() *Authority {
	a := &Authority{}
	a.now.Store(&credentials{replaced: make(chan struct{})})
	return a
}

// Replace makes these the only valid credentials, and ends a suspension. tokens verifies JWTs, and may be nil.
func (a *Authority) Replace(keys []Key, tokens Authenticator) {
	next := &credentials{keys: map[Hash]*Principal{}, tokens: tokens}
	for _, key := range keys {
		for _, hash := range key.Hashes {
			next.keys[hash] = key.Principal
		}
	}
	a.publish(next)
}

// Suspend makes Authenticate return an error until the next Replace.
func (a *Authority) Suspend(why error) { a.publish(&credentials{suspended: why}) }

func (a *Authority) publish(next *credentials) {
	next.replaced = make(chan struct{})
	close(a.now.Swap(next).replaced)
}

// Notify closes the channel of Changed and keeps the credentials. Open requests are then checked against new rules.
func (a *Authority) Notify() {
	now := a.now.Load()
	next := *now
	next.replaced = make(chan struct{})
	if a.now.CompareAndSwap(now, &next) { // otherwise another change closes the channel
		close(now.replaced)
	}
}

// Changed implements Changing.
func (a *Authority) Changed() <-chan struct{} {
	a.together.RLock()
	defer a.together.RUnlock()
	return a.now.Load().replaced
}

// Together makes one change of several, such as those of keys and of rules. A request that has seen only some of them
// finds the channel of Changed closed. change must not block.
func (a *Authority) Together(change func()) {
	a.together.Lock()
	defer a.together.Unlock()
	a.Notify()
	change()
}

// BeginSwitch marks the time in which views are promoted one after another, and then resume. The caller closes promoted
// between the two. end closes the channel of Changed.
func (a *Authority) BeginSwitch(promoted <-chan struct{}) (end func()) {
	a.promoted.Store(promoted)
	a.switches.Add(1)
	return func() {
		a.Notify() // for the requests that have failed, and no longer find the switch
		a.switches.Add(-1)
		a.Notify() // for those that wait
	}
}

// Promoted returns the channel of the last BeginSwitch. There must have been one.
func (a *Authority) Promoted() <-chan struct{} { return a.promoted.Load().(<-chan struct{}) }

// IsSwitching reports whether a switch has begun and not ended.
func (a *Authority) IsSwitching() bool { return a.switches.Load() > 0 }

// Authenticate implements Authenticator. The time of the lookup depends only on the credential's hash, which reveals
// nothing of a key.
func (a *Authority) Authenticate(ctx context.Context, credential string) (*Principal, error) {
	now := a.now.Load()
	p := now.keys[HashOf(credential)]
	switch {
	case now.suspended != nil:
		return nil, now.suspended
	case credential == "", p == nil && (now.tokens == nil || strings.HasPrefix(credential, KeyPrefix)):
		return nil, &Refusal{Reason: "the key is not known"}
	case p == nil:
		return now.tokens.Authenticate(ctx, credential)
	case !p.Expires.IsZero() && !time.Now().Before(p.Expires):
		return nil, &Refusal{Reason: "the key has expired", Detail: "key " + p.Name + ", at " + p.Expires.UTC().Format(time.RFC3339)}
	}
	return p, nil
}
