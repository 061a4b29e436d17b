package issuer

import (
	"context"
	"crypto/sha256"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/golang-jwt/jwt/v5"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/internal/lru"
)

const (
	// rememberedBytes bounds the accepted tokens that a Set remembers. A token counts with its length, which stands for
	// its claims, and entryBytes.
	rememberedBytes = 16 << 20
	entryBytes      = 512
)

// Set verifies the tokens of all configured issuers. It implements access.Authenticator.
type Set struct {
	issuers map[string]*issuer // by iss
	limits  access.Limits
	now     func() time.Time

	mu         sync.Mutex
	remembered lru.Cache[[sha256.Size]byte, *accepted] // by the hash of the token
}

// accepted is the result of verifying a token. It holds while the token is valid and the issuer's keys are the same.
type accepted struct {
	principal *access.Principal
	validity  validity
	issuer    *issuer
	keySet    uint64 // the number of the set that verified it; 0 with a secret
}

// NewSet returns a Set whose principals have the given limits. It uses no network. If previous is not nil, issuers with
// unchanged Issuer, JWKS and CAFile share its keys, but all tokens are verified again. The error joins the problems
// of Check.
func NewSet(settings []Settings, limits access.Limits, previous *Set, log *slog.Logger) (*Set, error) {
	issuers, problems := compile(settings)
	var err error
	for _, p := range problems {
		err = errors.Join(err, p)
	}
	if err != nil {
		return nil, err
	}
	for iss, i := range issuers {
		if i.Secret != "" {
			continue
		}
		from := source{iss, i.JWKS, i.CAFile}
		if i.keys = previous.keysFrom(from); i.keys == nil {
			i.keys = newKeyCache(from, log)
		}
	}
	remembered := lru.New[[sha256.Size]byte, *accepted](rememberedBytes)
	return &Set{issuers: issuers, limits: limits, now: time.Now, remembered: remembered}, nil
}

// keysFrom returns the cache of a source, or nil. s may be nil.
func (s *Set) keysFrom(from source) *keyCache {
	if s == nil {
		return nil
	}
	if i := s.issuers[from.issuer]; i != nil && i.keys != nil && i.keys.source == from {
		return i.keys
	}
	return nil
}

// Authenticate implements access.Authenticator. It may block for a fetch of keys. The principal's Expires is the token's
// exp, without the tolerance.
func (s *Set) Authenticate(ctx context.Context, credential string) (*access.Principal, error) {
	hash := sha256.Sum256([]byte(credential))
	s.mu.Lock()
	a, ok := s.remembered.Get(hash)
	s.mu.Unlock()
	if ok {
		if same, err := a.keysUnchanged(ctx); err != nil {
			return nil, err
		} else if same && a.validity.check(s.now()) == nil {
			return a.principal, nil
		}
	}
	a, _, err := s.verify(ctx, credential)
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	s.remembered.Put(hash, a, int64(len(credential))+entryBytes)
	s.mu.Unlock()
	return a.principal, nil
}

// Explain is Authenticate, but also returns the error of each claim whose expression failed.
func (s *Set) Explain(ctx context.Context, credential string) (p *access.Principal, absent map[string]error, err error) {
	a, absent, err := s.verify(ctx, credential)
	if err != nil {
		return nil, nil, err
	}
	return a.principal, absent, nil
}

func (a *accepted) keysUnchanged(ctx context.Context) (bool, error) {
	if a.issuer.keys == nil {
		return true, nil
	}
	current, _, err := a.issuer.keys.current(ctx)
	return err == nil && current.number == a.keySet, err
}

func (s *Set) verify(ctx context.Context, credential string) (a *accepted, absent map[string]error, err error) {
	t, err := parseToken(credential)
	if err != nil {
		return nil, nil, err
	}
	a = &accepted{}
	if a.issuer, err = s.issuerOf(t); err != nil {
		return nil, nil, err
	}
	if a.keySet, err = a.issuer.checkSignature(ctx, t); err != nil {
		return nil, nil, err
	}
	p := &access.Principal{Issuer: a.issuer.Name, ClaimsFrom: a.issuer.ClaimsFrom, Limits: s.limits}
	if p.Name, err = t.subject(); err != nil {
		return nil, nil, err
	}
	if a.issuer.Audience != "" {
		if err := t.checkAudience(a.issuer.Audience); err != nil {
			return nil, nil, err
		}
	}
	if a.validity, err = t.validity(); err != nil {
		return nil, nil, err
	}
	if err := a.validity.check(s.now()); err != nil {
		return nil, nil, err
	}
	if p.Claims, absent, err = a.issuer.evaluate(t); err != nil {
		return nil, nil, err
	}
	p.Expires, a.principal = a.validity.expires, p
	return a, absent, nil
}

func (s *Set) issuerOf(t *token) (*issuer, error) {
	iss, err := t.text("iss")
	if err != nil {
		return nil, err
	}
	if i := s.issuers[iss]; i != nil {
		return i, nil
	}
	known := slices.Sorted(maps.Keys(s.issuers))
	for _, other := range known {
		if strings.TrimRight(other, "/") == strings.TrimRight(iss, "/") {
			return nil, invalid("its iss is %s, and the configured issuer is %s; the final slash must match", quote(iss), quote(other))
		}
	}
	return nil, invalid("its iss is %s, and the configured issuers are %s", quote(iss), quoteAll(known))
}

// checkSignature returns the number of the key set that has the token's key, or 0 if the issuer has a secret.
func (i *issuer) checkSignature(ctx context.Context, t *token) (uint64, error) {
	switch alg := t.method.Alg(); {
	case i.keys != nil && isPublicAlgorithm(alg):
		return i.keys.verify(ctx, t)
	case i.keys != nil:
		return 0, invalid("its algorithm is %s, but the issuer %s has public keys, which allow only RSA, ECDSA and EdDSA", alg, i.Name)
	case t.method != jwt.SigningMethodHS256:
		return 0, invalid("its algorithm is %s, but the issuer %s has a secret, which allows only HS256", alg, i.Name)
	case !t.signedBy([]byte(i.Secret)):
		return 0, invalid("its signature does not match the secret of the issuer %s", i.Name)
	}
	return 0, nil
}
