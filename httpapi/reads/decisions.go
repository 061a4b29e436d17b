package reads

import (
	"context"
	"sync"

	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/lru"
	"github.com/lanternist/lanternist/views"
)

// decision is what the rules of one view grant to one restricted principal. It is immutable.
type decision struct {
	rules      *rules.Set
	definition *views.View
	claims     map[string]any
	basis      claimsBasis
	grant      *rules.Grant // nil if no rule applies
	hash       string       // the grant's Hash
}

// decide returns what the current rules grant to a restricted principal, and the policy of these rules. v may be nil; the
// claims are then still read, so that an error does not show which views exist. A view as of a moment has no rules, so
// decide uses those of its original view. Its error is a Problem.
func (s *Views) decide(ctx context.Context, p *access.Principal, v *View) (_ *decision, policy *rules.Policy, err error) {
	key := decisionKey{principal: p}
	var definition *views.View
	if v != nil {
		key.view, definition = v.Name(), v.Definition
		original := key.view
		if f := v.Frozen(); f != nil {
			original = f.view.View
		}
		policy = s.cfg.PolicyOf(original)
	}
	if d := s.decisions.get(key); d != nil && d.rules == policy.Set() && d.definition == definition && !d.basis.outdated(ctx) {
		return d, policy, nil
	}
	d := &decision{rules: policy.Set(), definition: definition}
	if d.claims, d.basis, err = s.claimsOf(ctx, p); err != nil {
		return nil, nil, err
	}
	if grant, ok := d.rules.Grant(definition, d.claims); ok {
		d.grant, d.hash = grant, grant.Hash()
		if excess := grant.Excess(); excess != nil {
			s.warn("a caller's list is too long and matches no documents; grant by larger groups", key.view, "rule "+grant.Rule()+": "+excess.Error())
		}
	}
	s.decisions.put(key, d, s.cfg.AccessChanged())
	return d, policy, nil
}

const (
	// decisionsBytes bounds the remembered decisions.
	decisionsBytes = 64 << 20
	// decisionBytes is about the size of a decision without claims.
	decisionBytes = 1536
)

// decisionKey can compare pointers: authenticators return the same principal for a credential while it is in use.
type decisionKey struct {
	principal *access.Principal
	view      string
}

// decisions caches the most recently used decisions. The zero value is ready, and safe for concurrent use.
type decisions struct {
	mu       sync.Mutex
	recent   lru.Cache[decisionKey, *decision]
	obsolete <-chan struct{} // closed when the principals or the rules in recent are replaced
}

func (c *decisions) get(key decisionKey) (d *decision) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent != nil {
		d, _ = c.recent.Get(key)
	}
	return d
}

func (c *decisions) put(key decisionKey, d *decision, accessChanged <-chan struct{}) {
	size := decisionBytes + 2*sizeOfClaim(d.claims) // the grant repeats their values
	if d.basis.document != nil {
		size += len(d.basis.document.Body())
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.recent == nil || isClosed(c.obsolete) {
		c.recent, c.obsolete = lru.New[decisionKey, *decision](decisionsBytes), accessChanged
	}
	c.recent.Put(key, d, int64(size))
}

// sizeOfClaim returns about how many bytes a value takes in memory.
func sizeOfClaim(value any) int {
	const valueBytes, mapBytes = 32, 256
	size := valueBytes
	switch v := value.(type) {
	case string:
		size += len(v)
	case []any:
		for _, element := range v {
			size += sizeOfClaim(element)
		}
	case map[string]any:
		size += mapBytes
		for name, member := range v {
			size += len(name) + sizeOfClaim(member)
		}
	}
	return size
}
