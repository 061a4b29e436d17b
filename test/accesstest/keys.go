// Package accesstest has callers of the API for tests, and reads the matrix of the routes that each may use.
package accesstest

import (
	"context"
	"errors"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/httpapi/access"
)

// Secret begins every credential, so that a test can search logs for all of them.
const Secret = "s3cret-"

// Callers that are not named after their scopes.
const (
	None    = "none"    // sends no credential
	Wrong   = "wrong"   // is refused
	Unknown = "unknown" // cannot be checked
	Claims  = "claims"  // is restricted
	Token   = "token"   // sends Secret + Token, which the test sets as http.token
)

// Authorization returns the header of a caller. A key is named after its scopes, as in "operate+read:orders".
func Authorization(caller string) string {
	if caller == None {
		return ""
	}
	return "Bearer " + Secret + caller
}

// Keys is an access.Authenticator and an access.Changing that knows every caller. The zero value is ready to use.
type Keys struct {
	mu      sync.Mutex
	edit    func(*access.Principal) error
	changed chan struct{}
}

// Edit makes every later principal pass a function, which may change or refuse it.
func (k *Keys) Edit(edit func(*access.Principal) error) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.changed != nil {
		close(k.changed)
	}
	k.edit, k.changed = edit, nil
}

// Changed implements access.Changing.
func (k *Keys) Changed() <-chan struct{} {
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.changed == nil {
		k.changed = make(chan struct{})
	}
	return k.changed
}

// Authenticate implements access.Authenticator.
func (k *Keys) Authenticate(_ context.Context, credential string) (*access.Principal, error) {
	name, ok := strings.CutPrefix(credential, Secret)
	p := &access.Principal{Name: name}
	switch {
	case !ok, name == Wrong, name == Token:
		return nil, &access.Refusal{Reason: "the key is not known", Detail: "for the operator"}
	case name == Unknown:
		return nil, errors.New("issuer.internal does not answer")
	case name == Claims:
		p.Issuer, p.Claims = "shop", map[string]any{"tenant": "acme"}
	default:
		for scope := range strings.SplitSeq(name, "+") {
			p.Scopes = append(p.Scopes, access.Scope(scope))
		}
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.edit != nil {
		if err := k.edit(p); err != nil {
			return nil, err
		}
	}
	return p, nil
}
