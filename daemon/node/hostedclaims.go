package node

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views"
)

// claimsAssignment is a view that claims_from names, as the leader sees it. A follower composes claims by it.
type claimsAssignment struct {
	Name    string `json:"name"`
	Refusal string `json:"refusal,omitempty"` // why the view gives no claims; the rest is then empty

	Version   string            `json:"version,omitempty"` // see rules.ClaimsVersionOf
	Key       string            `json:"key,omitempty"`     // changes when the follower must compile the view again
	Source    string            `json:"source,omitempty"`
	Tables    map[uint32]uint32 `json:"tables,omitempty"` // as in viewVersion
	Projector string            `json:"projector,omitempty"`
	Withheld  []string          `json:"withheld,omitempty"`
	// Rewrites is the end of the last rewrite of these tables that the leader has considered.
	Rewrites pglogrepl.LSN `json:"rewrites,omitempty"`
}

// claimsAssignments returns the views that claims_from names, without those whose state is pending.
func (p *placer) claimsAssignments(now daemon.Snapshot) (all []claimsAssignment) {
	for _, name := range p.settings.access.ClaimViews() {
		var rewrites pglogrepl.LSN // read first, so that the claims reflect it
		if v := now.View(name).Wanted; v != nil {
			rewrites = lastRewrite(p.views.Stores.Mirror, daemon.DefinitionIDs(v))
		}
		source, err := now.Claims(name)
		switch v := source.View; {
		case errors.Is(err, rules.ErrClaimsPending):
		case err != nil:
			all = append(all, claimsAssignment{Name: name, Refusal: err.Error()})
		default:
			a := claimsAssignment{
				Name: name, Version: rules.ClaimsVersionOf(v), Source: v.Stored(), Tables: daemon.DefinitionIDs(v),
				Projector: source.Projector, Withheld: source.Withheld, Rewrites: rewrites,
			}
			a.Key = fmt.Sprintf("%x", sha256.Sum256(fmt.Append(nil, a.Version, a.Source, a.Tables)))
			all = append(all, a)
		}
	}
	return all
}

// lastRewrite returns where the last comparison has ended that found rewritten values in one of some tables, or 0.
func lastRewrite(m *mirror.Mirror, tables map[uint32]uint32) (end pglogrepl.LSN) {
	for oid := range tables {
		for d := range m.Doubt(oid).Rewrites {
			if !d.Open {
				end = max(end, d.Ended.LSN)
			}
		}
	}
	return end
}

// hostedClaims has the views from which a follower composes claims. It is safe for concurrent use.
type hostedClaims struct {
	host     *viewHost
	prepared sync.Map // *preparedClaims by the name of the view
}

// preparedClaims is the result of compiling a claimsAssignment, and of building its indexes.
type preparedClaims struct {
	key  string
	view *views.View
	err  error
}

// run prepares the assigned views until ctx ends.
func (c *hostedClaims) run(ctx context.Context) error {
	for {
		for _, a := range c.host.assigned.Load().Claims {
			if _, err := c.viewOf(&a); err == nil || a.Refusal != "" {
				continue
			}
			view, err := c.host.compileStored(a.Source, a.Tables)
			if err == nil {
				err = c.host.standby.local.Index(ctx, view)
			}
			if err != nil {
				err = fmt.Errorf("%w: %w", rules.ErrClaimsPending, err)
			}
			c.prepared.Store(a.Name, &preparedClaims{a.Key, view, err})
		}
		if backoff.Sleep(ctx, watchEvery) != nil {
			return context.Cause(ctx)
		}
	}
}

func (c *hostedClaims) viewOf(a *claimsAssignment) (*views.View, error) {
	known, _ := c.prepared.Load(a.Name)
	if p, ok := known.(*preparedClaims); ok && p.key == a.Key {
		return p.view, p.err
	}
	return nil, rules.ErrClaimsPending
}

// source is the rules.ClaimsFinder of a follower.
func (c *hostedClaims) source(view string) (rules.ClaimsSource, error) {
	h := c.host
	all := h.assigned.Load()
	i := slices.IndexFunc(all.Claims, func(a claimsAssignment) bool { return a.Name == view })
	if i < 0 || all.Epoch != h.standby.local.Epoch() {
		return rules.ClaimsSource{}, rules.ErrClaimsPending
	}
	a := &all.Claims[i]
	if a.Refusal != "" {
		return rules.ClaimsSource{}, errors.New(a.Refusal)
	}
	h.mu.Lock()
	unchecked := h.hasUnchecked(a.Tables, all)
	h.mu.Unlock()
	if unchecked || lastRewrite(h.standby.Mirror, a.Tables) > a.Rewrites {
		return rules.ClaimsSource{}, fmt.Errorf("%w: %w", rules.ErrClaimsPending, errTableChanged)
	}
	compiled, err := c.viewOf(a)
	return rules.ClaimsSource{View: compiled, Withheld: a.Withheld, Projector: a.Projector, Version: a.Version}, err
}
