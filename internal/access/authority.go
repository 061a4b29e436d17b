package access

import (
	"context"
	"strings"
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
	now atomic.Pointer[credentials]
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
func (a *Authority) Changed() <-chan struct{} { return a.now.Load().replaced }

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
