package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/views"
)

var errNotDeployed = errors.New("it is not deployed")

// declaredClaims returns a finder that adds the definitions of the files to the results of another one, and leaves out
// the fields that are no claims.
func declaredClaims(access *callers.Control, find rules.ClaimsFinder) rules.ClaimsFinder {
	return func(view string) (rules.ClaimsSource, error) {
		declared := access.DefinitionOf(view)
		if declared == nil {
			return rules.ClaimsSource{}, errNotDeployed
		}
		source, err := find(view)
		if err != nil {
			return source, err
		}
		if source.Declared = declared; access.StandsIn(source.View.Declared()) {
			source.Declared = source.View.Declared()
		}
		source.View = access.OnlyClaims(source.View)
		return source, nil
	}
}

// claimsSource is the rules.ClaimsFinder of a single daemon or a leader. It uses the first sink that has documents,
// whichever node runs the view.
func (s *stateStore) claimsSource(view string) (rules.ClaimsSource, error) {
	why := errNotDeployed
	for _, p := range s.get().view(view).projectors {
		if why = checkBuilt(p); why == nil {
			return claimsOf(p, p.Paused())
		}
	}
	return rules.ClaimsSource{}, why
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

// claimsOf returns the claims of a projector that is paused for some reasons, or for none.
func claimsOf(p *runner, reasons []string) (rules.ClaimsSource, error) {
	now := p.state.get()
	source := rules.ClaimsSource{View: p.view(), Projector: p.Name(), Withheld: withheldTenants(p)}
	rewritten := p.access != nil && mayBeRewritten(p.owner.stores.Mirror, now, p.access.OnlyClaims(source.View))
	switch {
	case rewritten && len(reasons) == 0: // it is about to pause
		return rules.ClaimsSource{}, rules.ErrClaimsPending
	case !rewritten && (len(reasons) == 0 || isPausedForOtherFields(p) || hasLastRows(p, now)):
		if claimsAreAhead(p, now) {
			return rules.ClaimsSource{}, errClaimsAhead
		}
	case now.preparation != nil && wasIntactRecently(p): // the files for the migration are known
		source.Stored = func(ctx context.Context, id string) ([]byte, error) { return readLast(ctx, p, id) }
	default:
		return rules.ClaimsSource{}, fmt.Errorf("it is paused: %s", strings.Join(reasons, "; "))
	}
	return source, nil
}

// isPausedForOtherFields reports whether a view does not fit its tables, and its claims do.
func isPausedForOtherFields(p *runner) bool {
	misfits := func(v *views.View) bool {
		reasons, _ := p.owner.pauses.conflicts(v)
		return len(reasons) > 0
	}
	return p.access != nil && misfits(p.view()) && !misfits(p.access.OnlyClaims(p.view()))
}

// wasIntactRecently reports whether a projector's pause began within access.max_staleness. No removal reaches the claims
// of a paused view, so they always have a bound.
func wasIntactRecently(p *runner) bool {
	intact := p.intact.Load()
	return intact != nil && p.access != nil && time.Since(*intact) < claimsBound(p)
}

func claimsBound(p *runner) time.Duration {
	return cmp.Or(p.access.MaxStaleness(), config.DefaultMaxStaleness)
}

// readLast is rules.ClaimsSource.Stored.
func readLast(ctx context.Context, p *runner, id string) ([]byte, error) {
	_, parked, err := p.owner.stores.Letters.Parked(ctx, p.Name(), id)
	if err != nil {
		return nil, err
	}
	held, err := documentsOf(&p.owner.stores.Sinks, p).Get(ctx, id)
	if err == nil && (parked || held.Expired || p.Status().LagSeconds > claimsBound(p).Seconds()) {
		err = errors.New("the view is paused, and its sink lacks a recent version")
	}
	return held.Body, err
}

// hasLastRows reports whether tables of a projector were dropped within access.max_staleness, and the mirror can still
// compose its documents from their last rows.
func hasLastRows(p *runner, now *state) bool {
	return config.HealingOf(p.owner.cfg).Follows && wasIntactRecently(p) && now.tables.catalog(true).OnlyDropped(p.view(), p.registry)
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
	return rules.ErrClaimsPending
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
