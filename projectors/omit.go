package projectors

import (
	"maps"
	"slices"

	"github.com/lanternist/lanternist/views"
)

// omittable returns the paused tenants that a build leaves out, so that they do not stop the others. It returns none if
// readers would lose documents, or if no tenant would be left.
func (gs *generationSet) omittable(v *views.View) (tenants []string) {
	if !gs.cfg.InPlace || gs.status.live.Load() != 0 || gs.cfg.Replaces != nil && len(gs.cfg.Replaces()) > 0 {
		return nil
	}
	for name := range gs.pauses.ofBranches() {
		if v.Tenant(name) != nil {
			tenants = append(tenants, name)
		}
	}
	if len(tenants) == len(v.Tenants()) {
		return nil
	}
	return tenants
}

// omit suspends tenants of a generation before it is filled. They are stale when it becomes live.
func (u *updater) omit(tenants []string) {
	for _, name := range tenants {
		u.stale.suspend(name)
	}
	if len(tenants) > 0 {
		u.publishStale()
	}
}

// neededTables returns the OIDs of the tables of all tenants that are not stale.
func (u *updater) neededTables() (oids []uint32) {
	if len(u.stale.tenants) == 0 {
		return u.def.View.Tables()
	}
	for _, branch := range branchesWithout(u.def.View, slices.Collect(maps.Keys(u.stale.tenants))) {
		oids = append(oids, branch.Tables()...)
	}
	return oids
}

// branchesWithout returns the branches of all tenants except the given ones.
func branchesWithout(v *views.View, omitted []string) (branches []*views.View) {
	for _, name := range v.Tenants() {
		if !slices.Contains(omitted, name) {
			branches = append(branches, v.Tenant(name))
		}
	}
	return branches
}
