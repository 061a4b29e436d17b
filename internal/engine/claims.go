package engine

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/access/viewclaims"
	"github.com/lanternist/lanternist/internal/engine/callers"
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
		source.Declared = declared
		return source, err
	}
}

// claimsSource is the viewclaims.Finder of a single daemon or a leader. It uses the first sink that has documents,
// whichever node runs the view.
func (s *stateStore) claimsSource(view string) (viewclaims.Source, error) {
	why := errNotDeployed
	for _, p := range s.get().view(view).projectors {
		if why = p.checkBuilt(); why != nil {
			continue
		}
		if reasons := p.Paused(); len(reasons) > 0 {
			return viewclaims.Source{}, pausedClaims(reasons)
		}
		return viewclaims.Source{View: p.view(), Projector: p.Name(), Withheld: p.withheldTenants()}, nil
	}
	return viewclaims.Source{}, why
}

func pausedClaims(reasons []string) error {
	return fmt.Errorf("it is paused: %s", strings.Join(reasons, "; "))
}

// checkBuilt returns an error unless the projector has a live generation. It costs less than hasDocuments.
func (p *runner) checkBuilt() error {
	switch all, known := p.Reachable(); {
	case len(all) > 0:
		return nil
	case known:
		return errors.New("it has not been built yet")
	case p.duty != nil:
		if status, _ := p.duty.reported(p.Name()); status.Generation != 0 {
			return nil
		}
	}
	return viewclaims.ErrPending
}

// withheldTenants returns the tenants that are paused, or whose schema is gone, in order.
func (p *runner) withheldTenants() []string {
	_, gone, _ := p.Tenants()
	paused := p.Stale().Paused
	if len(gone)+len(paused) == 0 {
		return nil
	}
	all := slices.AppendSeq(slices.Clone(gone), maps.Keys(paused))
	slices.Sort(all)
	return all
}
