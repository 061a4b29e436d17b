// Package access describes the callers of the API: how they prove their identity, and what they may do.
//
// A program has a key with scopes. An end user has claims, from a JWT or from a key, and reads only what the rules of a
// view grant.
//
// A Limiter bounds the requests of each caller. MatchesOrigin decides which web pages may call.
package access

import (
	"context"
	"time"
)

// Principal is an authenticated caller. It has either scopes or claims, and is not modified after it is created.
type Principal struct {
	// Issuer is the name of the issuer in the configuration. It is empty for a key.
	Issuer string
	// Name is the name of the key, or the subject of the JWT.
	Name   string
	Scopes []Scope
	// Claims is what rules see as user. It is not nil for a restricted principal, even without a claim. Values are nil,
	// bool, int64, uint64, float64, string, []any and map[string]any.
	Claims map[string]any
	// ClaimsFrom names further claims, which Claims lacks. It may be nil.
	ClaimsFrom *ClaimsFrom
	Expires    time.Time // zero: never
	Limits     Limits
}

// Restricted reports whether the principal only reads what rules grant.
func (p *Principal) Restricted() bool { return p.Claims != nil }

// Limits bounds the requests of one principal. A field that is zero sets no bound.
type Limits struct {
	Rate       float64 // cost per second
	Burst      int     // cost that can be spent at once
	Concurrent int     // requests in flight
	Live       int     // open live queries and tickets
}

// DefaultLive is Limits.Live of a restricted principal, unless the configuration sets another one.
const DefaultLive = 100

// Authenticator finds the principal of a credential. It is safe for concurrent use.
type Authenticator interface {
	// Authenticate returns a *Refusal if the credential is not valid. Any other error means that it cannot be checked
	// now.
	Authenticate(ctx context.Context, credential string) (*Principal, error)
}

// Refusal is the error for a credential that is not valid. Its texts never contain the credential.
type Refusal struct {
	Reason string // a fixed text for the caller, such as "the token has expired"
	Detail string // for the operator; may name issuers, audiences and key ids
}

// Error implements error.
func (r *Refusal) Error() string {
	if r.Detail == "" {
		return r.Reason
	}
	return r.Reason + ": " + r.Detail
}

type principalKey struct{}

// NewContext returns a context that carries a principal.
func NewContext(ctx context.Context, p *Principal) context.Context {
	return context.WithValue(ctx, principalKey{}, p)
}

// FromContext returns the principal of a context, or nil.
func FromContext(ctx context.Context) *Principal {
	p, _ := ctx.Value(principalKey{}).(*Principal)
	return p
}
