package daemon

import (
	"slices"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
)

// tenantCheck is the result of runner.Tenants for one state and one generation.
type tenantCheck struct {
	state      *state
	generation projectors.Reachable
	tenancy    views.Tenancy
	gone       []string
}

// Reachable is projectors.Runner.Reachable. What the runner knew before another node ran the view does not count.
func (p *runner) Reachable() ([]projectors.Reachable, bool) {
	if p.duty != nil && !p.opened.Load() && !p.ReachableIsCurrent() {
		return nil, false
	}
	return p.Runner.Reachable()
}

// Tenants returns the tenancy of the live generation, and the schemas that no longer have the root table from which it
// was built. It reports false if these are not known.
func (p *runner) Tenants() (_ views.Tenancy, gone []string, known bool) {
	all, known := p.Reachable()
	if len(all) == 0 || all[0].Declared == nil {
		_, hasTenants := p.view().Declared().Tenancy()
		return views.Tenancy{}, nil, known || !hasTenants
	}
	tenancy, ok := all[0].Declared.Tenancy()
	if !ok {
		return tenancy, nil, true
	}
	c := p.tenants.Load()
	if now := p.state.get(); c == nil || c.state != now || c.generation != all[0] {
		c = &tenantCheck{state: now, generation: all[0], tenancy: tenancy}
		if v := all[0].View; v != nil {
			c.tenancy.Schemas, c.gone = v.Branches(), now.tables.leftSchemas(v.Roots())
		} else {
			c.gone = now.tables.leftSchemas(possibleRoots(p.registry, tenancy))
		}
		p.tenants.Store(c)
	}
	return c.tenancy, append(slices.Clip(c.gone), p.Stale().Foreign...), true
}

// possibleRoots returns each table that has ever been the root of one of the schemas. A generation stores only names.
func possibleRoots(registry *schemas.Registry, t views.Tenancy) (roots []*row.Schema) {
	for _, table := range registry.Tables() {
		for _, s := range registry.Versions(table.OID) {
			if s.Name == t.Table && slices.Contains(t.Schemas, s.Namespace) {
				roots = append(roots, s)
			}
		}
	}
	return roots
}

// leftSchemas returns the former schemas of the tables that were dropped, or are in another schema now.
func (t tableSet) leftSchemas(tables []*row.Schema) (left []string) {
	for _, was := range tables {
		if now := t.latest[was.OID]; now == nil || now.Namespace != was.Namespace {
			left = append(left, was.Namespace)
		}
	}
	return left
}
