package engine

import (
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/access"
	"github.com/lanternist/lanternist/internal/access/issuer"
	accessrules "github.com/lanternist/lanternist/internal/access/rules"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/views"
)

// accessControl has the keys, issuers and rules in force. It lasts as long as the process, so that a deployment that is
// opened again neither restores a revoked key nor opens the API. It is safe for concurrent use.
type accessControl struct {
	log       *slog.Logger
	authority *access.Authority // nil if the process has started without an access section
	rules     atomic.Pointer[ruleSets]
	staleness atomic.Int64 // access.max_staleness
	tunings   atomic.Pointer[tunings]
	running   atomic.Pointer[stateStore] // has the projectors of the process; nil before the first are created

	mu      sync.Mutex
	section *config.Access // nil if it was removed
	issuers *issuer.Set    // has the public keys that were fetched
}

// ruleSets has the rules of the views that have some, by view. It is immutable.
type ruleSets map[string]*accessrules.Policy

func ruleSetsOf(defs []*views.Definition) ruleSets { return ruleSets{}.followedBy(defs) }

// followedBy returns the rules of some definitions, with those of s as the earlier ones.
func (s ruleSets) followedBy(defs []*views.Definition) ruleSets {
	sets := ruleSets{}
	for _, def := range defs {
		if len(def.Rules()) > 0 {
			sets[def.Name] = accessrules.NewPolicy(def, s[def.Name].Versions())
		}
	}
	return sets
}

// declaredRules returns the rules of the views that have some, by view. Unlike ruleSetsOf, it compiles no expression.
func declaredRules(defs []*views.Definition) map[string][]views.Rule {
	declared := map[string][]views.Rule{}
	for _, def := range defs {
		if list := def.Rules(); len(list) > 0 {
			declared[def.Name] = list
		}
	}
	return declared
}

// newAccessControl returns the keys and issuers of a configuration, without rules.
func newAccessControl(cfg *config.Config, log *slog.Logger) (*accessControl, error) {
	a := &accessControl{log: log}
	a.rules.Store(&ruleSets{})
	a.tunings.Store(&tunings{})
	if cfg.Access != nil {
		a.authority = access.NewAuthority()
	}
	return a, a.setCallers(cfg.Access)
}

// authenticator returns nil if the process has started without an access section.
func (a *accessControl) authenticator() access.Authenticator {
	if a.authority == nil {
		return nil
	}
	return a.authority
}

// checkAdded refuses a configuration that adds the access section. The API would not enforce it.
func (a *accessControl) checkAdded(cfg *config.Config) error {
	if a.authority != nil || cfg.Access == nil {
		return nil
	}
	return cfg.Problem("access", "the daemon was started without this section, and does not enforce it yet; restart the daemon")
}

// setCallers replaces keys and issuers by those of a section, which may be nil. After an error, none is valid.
func (a *accessControl) setCallers(section *config.Access) error {
	if a.authority == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.staleness.Store(int64(section.Staleness()))
	keys, settings, limits := section.Resolve()
	if len(settings) == 0 {
		a.section, a.issuers = section, nil
		a.authority.Replace(keys, nil)
		return nil
	}
	issuers, err := issuer.NewSet(settings, limits, a.issuers, a.log)
	if err != nil {
		err = fmt.Errorf("access.issuers: %w", err)
		a.authority.Suspend(err)
		return err
	}
	a.section, a.issuers = section, issuers
	a.authority.Replace(keys, issuers)
	return nil
}

// setRules replaces the rules and tunings by those of some views. It wakes the projectors of a view that gets its first
// rule, so that they withdraw the outdated documents of their dead letters.
func (a *accessControl) setRules(defs []*views.Definition) {
	a.tunings.Store(new(tuningsOf(defs)))
	a.mu.Lock()
	next := a.rules.Load().followedBy(defs)
	was, running := *a.rules.Swap(&next), a.running.Load()
	a.mu.Unlock()
	for view := range next {
		if was[view] == nil && running != nil {
			for _, p := range running.get().view(view).projectors {
				p.Recheck()
			}
		}
	}
}

// restrict makes the projectors that runners creates follow the rules.
func (a *accessControl) restrict(rs *runners) {
	rs.access = a
	a.running.Store(rs.state)
}

// rulesOf returns the rules of a view, or nil.
func (a *accessControl) rulesOf(view string) *accessrules.Set { return a.policyOf(view).Set() }

// policyOf returns the policy of a view, or nil.
func (a *accessControl) policyOf(view string) *accessrules.Policy { return (*a.rules.Load())[view] }

func (a *accessControl) maxStaleness() time.Duration { return time.Duration(a.staleness.Load()) }

// describe returns the current keys, issuers, limits and rules as the objects of a plan.
func (a *accessControl) describe() []plan.Object {
	a.mu.Lock()
	defer a.mu.Unlock()
	return describeAccess(a.section, *a.rules.Load())
}
