package engine

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/access/viewclaims"
	"github.com/lanternist/lanternist/internal/engine/callers"
	"github.com/lanternist/lanternist/internal/engine/healing"
)

var errNotDeployed = errors.New("it is not deployed")

// declaredClaims returns a finder that adds the definitions of the files to the results of another one.
func declaredClaims(access *callers.Control, find viewclaims.Finder) viewclaims.Finder {
	return func(view string) (viewclaims.Source, error) {
		declared := access.DefinitionOf(view)
		if declared == nil {
			return viewclaims.Source{}, errNotDeployed
		}
		source, err := find(view)
		if source.Declared = declared; err == nil && access.StandsIn(source.View.Declared()) {
			source.Declared = source.View.Declared()
		}
		return source, err
	}
}

// claimsSource is the viewclaims.Finder of a single daemon or a leader. It uses the first sink that has documents,
// whichever node runs the view.
func (s *stateStore) claimsSource(view string) (viewclaims.Source, error) {
	why := errNotDeployed
	for _, p := range s.get().view(view).projectors {
		if why = checkBuilt(p); why != nil {
			continue
		}
		if err := pausedClaims(p, p.Paused()); err != nil {
			return viewclaims.Source{}, err
		}
		return viewclaims.Source{View: p.view(), Projector: p.Name(), Withheld: withheldTenants(p)}, nil
	}
	return viewclaims.Source{}, why
}

// checkClaim returns an error if the files or the live generation keep a field from being a claim. It ignores pauses
// and first builds, which the status of the view's projectors shows.
func (n *Daemon) checkClaim(view, field string) error {
	source, err := declaredClaims(n.options.access, n.state.claimsSource)(view)
	if err == nil {
		return source.CheckField(field)
	}
	if errors.Is(err, errNotDeployed) {
		return err
	}
	return nil
}

// withheldClaims returns why callers have no claims until a person acts. It leaves out the views that are being changed.
func (n *Daemon) withheldClaims() (reasons []string) {
	for view, fields := range n.options.access.ClaimedFields() {
		now := n.state.get()
		if now.applying || now.view(view).switching != nil {
			continue
		}
		for _, field := range fields {
			if err := n.checkClaim(view, field); err != nil {
				reasons = append(reasons, fmt.Sprintf("callers with claims from view %s get 503: %v; "+
					"correct the view's file or claims_from, and run `lanternist apply`", view, err))
			}
		}
	}
	slices.Sort(reasons)
	return slices.Compact(reasons)
}

// pausedClaims returns why a projector gives no claims while it is paused for some reasons, or nil.
func pausedClaims(p *runner, reasons []string) error {
	now := p.state.get()
	if len(reasons) == 0 || hasLastRows(p, now) {
		return nil
	}
	err := fmt.Errorf("it is paused: %s", strings.Join(reasons, "; "))
	if v := now.view(p.view().Name()); p.access != nil && p.access.HasStandIn(v.name) && (v.ahead != nil || v.switching != nil) {
		return fmt.Errorf("%w: %w", viewclaims.ErrPending, err)
	}
	return err
}

// hasLastRows reports whether tables of a projector were dropped within access.max_staleness, and the mirror can still
// compose its documents from their last rows. No removal reaches such claims, so they always have a bound.
func hasLastRows(p *runner, now *state) bool {
	intact, v := p.intact.Load(), p.view()
	return intact != nil && p.access != nil && healing.Of(p.owner.cfg).KeepsClaims &&
		time.Since(*intact) < cmp.Or(p.access.MaxStaleness(), config.DefaultMaxStaleness) &&
		now.tables.catalog(true).OnlyDropped(v, p.registry, p.access.StandsIn(v.Declared()))
}

// checkBuilt returns an error unless the projector has a live generation. It costs less than hasDocuments.
func checkBuilt(p *runner) error {
	switch all, known := p.Reachable(); {
	case len(all) > 0:
		return nil
	case known:
		return errors.New("it has not been built yet")
	case p.duty != nil:
		if status, _ := p.duty.Reported(p.Name()); status.Generation != 0 {
			return nil
		}
	}
	return viewclaims.ErrPending
}

// withheldTenants returns the tenants that are paused, or whose schema is gone, in order.
func withheldTenants(p *runner) []string {
	_, gone, _ := p.Tenants()
	paused := p.Stale().Paused
	if len(gone)+len(paused) == 0 {
		return nil
	}
	all := slices.AppendSeq(slices.Clone(gone), maps.Keys(paused))
	slices.Sort(all)
	return all
}
