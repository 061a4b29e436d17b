package httpapi

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/access"
)

// tokenPrincipal is the caller with Config.Token, and every caller if no credential is needed.
var tokenPrincipal = &access.Principal{Name: "token", Scopes: []access.Scope{access.Admin}}

var (
	errNoCredential = errors.New("no credential")
	errNoPrincipal  = errors.New("the authenticator has returned no principal")
)

// credentialOf returns the bearer token of a request, or "".
func credentialOf(r *http.Request) string {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return ""
	}
	return strings.TrimSpace(credential)
}

// hasToken reports whether a request has Config.Token, or no credential is needed. It compares digests in constant
// time, so that neither the token nor its length can be guessed from how long it takes.
func (g *gate) hasToken(r *http.Request) bool {
	if g.cfg.Token == "" {
		return g.cfg.Access == nil
	}
	got, want := sha256.Sum256([]byte(credentialOf(r))), sha256.Sum256([]byte(g.cfg.Token))
	return subtle.ConstantTimeCompare(got[:], want[:]) == 1
}

// authenticate returns the principal of a request, or nil and an error.
func (g *gate) authenticate(ctx context.Context, r *http.Request) (*access.Principal, error) {
	if g.hasToken(r) {
		return tokenPrincipal, nil
	}
	credential := credentialOf(r)
	if credential == "" || g.cfg.Access == nil {
		return nil, errNoCredential
	}
	p, err := g.cfg.Access.Authenticate(ctx, credential)
	switch {
	case err != nil:
		return nil, err
	case p == nil:
		return nil, errNoPrincipal
	}
	return p, nil
}

// unauthenticated returns the problem for an error of authenticate. Only the log gets the details, which may name
// issuers and hosts.
func (g *gate) unauthenticated(err error) *Problem {
	challenge := `Bearer realm="lanternist"`
	var p *Problem
	switch refusal, refused := errors.AsType[*access.Refusal](err); {
	case refused:
		p, challenge = problem(http.StatusUnauthorized, "%s", refusal.Reason), challenge+`, error="invalid_token"`
	case !errors.Is(err, errNoCredential):
		return problem(http.StatusServiceUnavailable, "the credential cannot be checked now").retryAfter(time.Second)
	case g.cfg.Access == nil:
		p = problem(http.StatusUnauthorized, `send "Authorization: Bearer" and the token of the configuration`)
	default:
		p = problem(http.StatusUnauthorized, `send "Authorization: Bearer" and a key or a JWT`)
	}
	p.headers.Set("WWW-Authenticate", challenge)
	p.headers.Set("Connection", "close")
	return p
}

// whilePermitted returns a context that ends when the credential of a request expires, or no longer meets a need.
func (g *gate) whilePermitted(r *http.Request, n need) (_ context.Context, stop func()) {
	ctx, cancel := context.WithCancel(r.Context())
	checked, done := r.Clone(ctx), make(chan struct{}) // the handler changes the query of r
	go func() {
		defer close(done)
		defer cancel()
		for g.awaitChange(ctx, checked, n) {
		}
	}()
	return ctx, func() {
		cancel()
		<-done
	}
}

// awaitChange checks a request, and blocks until it must be checked again. It reports false if the request must end.
func (g *gate) awaitChange(ctx context.Context, r *http.Request, n need) bool {
	var changed <-chan struct{}
	if changing, ok := g.cfg.Access.(access.Changing); ok {
		changed = changing.Changed()
	}
	p, err := g.authenticate(ctx, r)
	if err != nil {
		return false
	}
	if _, refusal := n.check(p, r); refusal != nil {
		return false
	}
	var expired <-chan time.Time
	if !p.Expires.IsZero() {
		expired = time.After(time.Until(p.Expires))
	}
	select {
	case <-changed:
		return true
	case <-expired:
	case <-ctx.Done():
	}
	return false
}
