package route

import (
	"context"
	"crypto/sha256"
	"crypto/subtle"
	"errors"
	"net/http"
	"strings"
	"time"

	"github.com/lanternist/lanternist/httpapi/access"
)

// tokenPrincipal is the caller with Config.Token, and every caller if no credential is needed.
var tokenPrincipal = &access.Principal{Name: "token", Scopes: []access.Scope{access.Admin}}

var (
	errNoCredential = errors.New("no credential")
	errNoPrincipal  = errors.New("the authenticator has returned no principal")
)

// CredentialOf returns the bearer token of a request, or "".
func CredentialOf(r *http.Request) string {
	scheme, credential, _ := strings.Cut(r.Header.Get("Authorization"), " ")
	if !strings.EqualFold(scheme, "bearer") {
		return ""
	}
	return strings.TrimSpace(credential)
}

// isToken reports whether a credential is Config.Token, or no credential is needed. It compares digests in constant
// time, so that neither the token nor its length can be guessed from how long it takes.
func (c *Config) isToken(credential string) bool {
	if c.Token == "" {
		return c.Access == nil
	}
	got, want := sha256.Sum256([]byte(credential)), sha256.Sum256([]byte(c.Token))
	return subtle.ConstantTimeCompare(got[:], want[:]) == 1
}

// Authenticate returns the principal of a credential, or nil and an error.
func (c *Config) Authenticate(ctx context.Context, credential string) (*access.Principal, error) {
	if c.isToken(credential) {
		return tokenPrincipal, nil
	}
	if credential == "" || c.Access == nil {
		return nil, errNoCredential
	}
	p, err := c.Access.Authenticate(ctx, credential)
	switch {
	case err != nil:
		return nil, err
	case p == nil:
		return nil, errNoPrincipal
	}
	return p, nil
}

// AccessChanged returns a channel that is closed when keys, issuers or rules change. It is nil if they cannot.
func (c *Config) AccessChanged() <-chan struct{} {
	if changing, ok := c.Access.(access.Changing); ok {
		return changing.Changed()
	}
	return nil
}

// Unauthenticated returns the problem for an error of authenticate. Only the log gets the details, which may name
// issuers and hosts.
func (c *Config) Unauthenticated(err error) *Problem {
	challenge := `Bearer realm="lanternist"`
	var p *Problem
	switch refusal, refused := errors.AsType[*access.Refusal](err); {
	case refused:
		p, challenge = NewProblem(codeUnauthenticated, "%s", refusal.Reason), challenge+`, error="invalid_token"`
	case !errors.Is(err, errNoCredential):
		return NewProblem(codeCredentialUnchecked, "the credential cannot be checked now").RetryAfter(time.Second).NotRun(NotAdmitted)
	case c.Access == nil:
		p = NewProblem(codeUnauthenticated, `send "Authorization: Bearer" and the token of the configuration`)
	default:
		p = NewProblem(codeUnauthenticated, `send "Authorization: Bearer" and a key or a JWT`)
	}
	p.headers.Set("WWW-Authenticate", challenge)
	p.headers.Set("Connection", "close")
	return p
}

// whilePermitted returns a context that ends when the credential of a request expires, or no longer satisfies n.
func (g *Gate) whilePermitted(r *http.Request, n need) (_ context.Context, stop func()) {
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
func (g *Gate) awaitChange(ctx context.Context, r *http.Request, n need) bool {
	changed := g.cfg.AccessChanged()
	p, err := g.cfg.Authenticate(ctx, CredentialOf(r))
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

// Admission records how a restricted caller was authenticated.
type Admission struct {
	Credential string
	Changed    <-chan struct{} // from Config.AccessChanged, before the authentication
}

// AdmissionKey is the context key of an Admission.
type AdmissionKey struct{}

// HasExpired reports whether t has passed. The zero time never expires.
func HasExpired(t time.Time) bool { return !t.IsZero() && !time.Now().Before(t) }

// ErrExpired refuses a live query whose credential has expired.
var ErrExpired = &access.Refusal{Reason: "the credential has expired"}
