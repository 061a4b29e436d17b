package callers

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access"
	"github.com/lanternist/lanternist/httpapi/access/issuer"
	accessrules "github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// Control has the keys, issuers and rules in force. It lasts as long as the process, so that a deployment that is
// opened again neither restores a revoked key nor opens the API. It is safe for concurrent use.
type Control struct {
	Ages reads.Ages // for access.max_staleness

	log         *slog.Logger
	authority   *access.Authority // nil if the process has started without an access section
	rules       atomic.Pointer[ruleSets]
	definitions atomic.Pointer[map[string]*views.Definition] // of all views, by name
	standIns    atomic.Pointer[StandIns]
	claimed     atomic.Pointer[map[string][]string] // the result of ClaimedFields
	reduced     sync.Map                            // *reduction by the name of its view
	staleness   atomic.Int64                        // access.max_staleness
	origins     atomic.Pointer[[]string]
	tunings     atomic.Pointer[tunings]

	mu      sync.Mutex
	section *config.Access // nil if it was removed
	issuers *issuer.Set    // has the public keys that were fetched
}

// ruleSets has the rules of the views that have some, by view. It is immutable.
type ruleSets map[string]*accessrules.Policy

func ruleSetsOf(defs []*views.Definition) ruleSets { return ruleSets{}.followedBy(defs, nil) }

// followedBy returns the rules of some definitions, with those of s as the earlier ones.
func (s ruleSets) followedBy(defs []*views.Definition, standIns StandIns) ruleSets {
	sets := ruleSets{}
	for _, def := range defs {
		if len(def.Rules()) > 0 {
			sets[def.Name] = accessrules.NewPolicy(def, s[def.Name].Versions()).WithStandIn(standIns[def.Name])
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

// NewControl returns the keys and issuers of a configuration, without rules.
func NewControl(cfg *config.Config, log *slog.Logger) (*Control, error) {
	a := &Control{log: log}
	a.rules.Store(&ruleSets{})
	a.standIns.Store(&StandIns{})
	a.claimed.Store(&map[string][]string{})
	a.tunings.Store(&tunings{})
	a.definitions.Store(&map[string]*views.Definition{})
	if cfg.Access != nil {
		a.authority = access.NewAuthority()
	}
	return a, a.Use(cfg)
}

// Use puts the origins, keys and issuers of a configuration in force.
func (a *Control) Use(cfg *config.Config) error {
	a.SetOrigins(cfg.HTTP.CORS)
	return a.SetCallers(cfg.Access)
}

// Authority returns nil if the process has started without an access section.
func (a *Control) Authority() *access.Authority { return a.authority }

// Authenticator returns nil if the process has started without an access section.
func (a *Control) Authenticator() access.Authenticator {
	if a.authority == nil {
		return nil
	}
	return a.authority
}

// CheckAdded refuses a configuration that adds the access section. The API would not enforce it.
func (a *Control) CheckAdded(cfg *config.Config) error {
	if a.authority != nil || cfg.Access == nil {
		return nil
	}
	return cfg.Problem("access", "the daemon was started without this section, and does not enforce it yet; restart the daemon")
}

// SetCallers replaces keys and issuers by those of a section, which may be nil. After an error, none is valid.
func (a *Control) SetCallers(section *config.Access) error {
	if a.authority == nil {
		return nil
	}
	a.mu.Lock()
	defer a.mu.Unlock()
	a.staleness.Store(int64(section.Staleness()))
	keys, settings, limits := section.Resolve()
	if len(settings) == 0 {
		a.section, a.issuers = section, nil
		a.claimed.Store(new(claimedFields(section)))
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
	a.claimed.Store(new(claimedFields(section)))
	a.authority.Replace(keys, issuers)
	return nil
}

// SetRules replaces the rules and tunings by those of some views.
func (a *Control) SetRules(defs []*views.Definition, standIns StandIns) {
	named := map[string]*views.Definition{}
	for _, def := range defs {
		named[def.Name] = def
	}
	a.standIns.Store(&standIns)
	a.definitions.Store(&named) // first, so that no new rule gets the old meaning of a claim
	a.tunings.Store(new(tuningsOf(defs)))
	a.mu.Lock()
	next := a.rules.Load().followedBy(defs, standIns)
	a.rules.Store(&next)
	a.mu.Unlock()
}

// Together calls change, and makes its calls of SetRules and SetCallers one change for end users.
func (a *Control) Together(change func()) {
	if a.authority == nil {
		change()
		return
	}
	a.authority.Together(change)
}

// Set is SetRules and SetCallers together.
func (a *Control) Set(section *config.Access, defs []*views.Definition, standIns StandIns) (err error) {
	a.Together(func() {
		a.SetRules(defs, standIns)
		err = a.SetCallers(section)
	})
	return err
}

// BeginSwitch makes the reads of end users wait until promoted is closed. Those that then fail wait until end is called.
func (a *Control) BeginSwitch(promoted <-chan struct{}) (end func()) {
	if a.authority == nil {
		return func() {}
	}
	return a.authority.BeginSwitch(promoted)
}

// RulesOf returns the rules of a view, or nil.
func (a *Control) RulesOf(view string) *accessrules.Set { return a.PolicyOf(view).Set() }

// PolicyOf returns the policy of a view, or nil.
func (a *Control) PolicyOf(view string) *accessrules.Policy { return (*a.rules.Load())[view] }

// MaxStaleness returns access.max_staleness.
func (a *Control) MaxStaleness() time.Duration { return time.Duration(a.staleness.Load()) }

// Describe returns the current origins, keys, issuers, limits and rules as the objects of a plan.
func (a *Control) Describe() []plan.Object {
	a.mu.Lock()
	defer a.mu.Unlock()
	return append(describeOrigins(a.Origins()), describeAccess(a.section, *a.rules.Load())...)
}

// AuditHangUp returns apply with an audit record before and after it. Without an access section, it returns apply.
func (a *Control) AuditHangUp(apply func(context.Context) error) func(context.Context) error {
	if a.authority == nil {
		return apply
	}
	return func(ctx context.Context) error {
		operation := slog.String("operation", "SIGHUP")
		access.Audit(ctx, a.log, slog.String("phase", "begin"), operation)
		err := apply(ctx)
		access.Audit(ctx, a.log, slog.String("phase", "end"), operation, slog.Bool("accepted", err == nil))
		return err
	}
}
