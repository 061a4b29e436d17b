package engine

import (
	"context"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/callers"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/healing"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/internal/engine/sinks"
	"github.com/lanternist/lanternist/views"
)

// replacement is a file that replaces a definition which readers see.
type replacement struct {
	file     *views.Definition
	compiled *views.View // nil while the file waits
	served   *views.View
	migrates bool // a migration is the reason, so end users may read served until the switch
}

// chooseStandIns returns the definitions that end users read while some replacements are not complete, and the views
// that switch together. conflicts has why a definition cannot stand in, by view.
func chooseStandIns(grants callers.Grants, section *config.Access, files []*views.Definition, all []replacement) (_ callers.StandIns, together []string, conflicts map[string][]string) {
	var served []*views.Definition
	var changes []callers.Change
	all = slices.DeleteFunc(slices.Clone(all), func(r replacement) bool {
		if r.compiled != nil && callers.OnlyRespells(section, r.compiled, r.served) {
			served = append(served, r.served.Declared())
			return true
		}
		changes = append(changes, callers.Change{File: r.file, Served: r.served.Declared()})
		return false
	})
	together = callers.Group(section, changes)
	if !slices.ContainsFunc(all, func(r replacement) bool { return r.migrates && slices.Contains(together, r.file.Name) }) {
		together = nil
	}
	for _, r := range all {
		if r.migrates || slices.Contains(together, r.file.Name) {
			served = append(served, r.served.Declared())
		}
	}
	standIns, conflicts := grants.StandIns(section, files, served)
	if !slices.ContainsFunc(together, func(view string) bool { return standIns[view] != "" }) {
		together = nil // rules refuse each view until it has switched
	}
	return standIns, together, conflicts
}

// compiledOf returns the view with a name, or nil.
func compiledOf(list []*views.View, name string) *views.View {
	if i := slices.IndexFunc(list, func(v *views.View) bool { return v.Name() == name }); i >= 0 {
		return list[i]
	}
	return nil
}

// setStandIns sets the stand-ins and the group of a target. It returns why end users would be refused for as long as a
// file waits.
func (t *target) setStandIns(now *state, access *callers.Control, compiled []*views.View) (problems []string) {
	// The last rows have old claims, which must not meet the documents of a replaced column.
	replaces := slices.ContainsFunc(now.projectors(), func(p *runner) bool {
		served := p.view()
		next := compiledOf(compiled, served.Name())
		return len(p.Paused()) > 0 && next != nil && next.Source() == served.Source() &&
			isReplaced(served, next, callers.ComparedFields(served.Declared()), now.tables)
	})
	var all []replacement
	for _, def := range t.defs {
		v, source := now.view(def.Name), def.Source()
		for _, p := range v.projectors {
			if earlier := p.view(); earlier.Source() != source {
				continues := access.StandsIn(earlier.Declared()) && (v.awaited == source || now.group[def.Name] == source)
				all = append(all, replacement{def, compiledOf(compiled, def.Name), earlier, t.waiting[def.Name] != nil || continues || !replaces && hasLastRows(p, now)})
			}
		}
	}
	standIns, together, conflicts := chooseStandIns(access.Grants(), t.sinks.Access, t.defs, all)
	t.standIns, t.group = standIns, groupOf(together, t.defs)
	for _, view := range slices.Sorted(maps.Keys(t.waiting)) {
		problems = append(problems, conflicts[view]...)
	}
	return problems
}

// restoreStandIns is target.setStandIns for a start. The files of a group wait if one of them does.
func (d *Deployment) restoreStandIns(ctx context.Context, defs []*views.Definition) error {
	now, c := d.state.get(), d.reconciler.compiler
	var all []replacement
	for _, def := range defs {
		if v := now.view(def.Name); v.atStart != nil && v.atStart.Source() != def.Source() && v.rejected.Source == "" {
			r := replacement{def, v.wanted, v.atStart, v.ahead != nil && healing.Of(d.cfg).Follows}
			if v.ahead != nil {
				r.compiled = nil
			}
			all = append(all, r)
		}
	}
	grants, err := callers.ReadGrants(ctx, d.Control)
	if err != nil {
		return err
	}
	standIns, together, conflicts := chooseStandIns(grants, d.cfg.Access, defs, all)
	for _, why := range slices.Concat(slices.Collect(maps.Values(conflicts))...) {
		d.log.Warn("end users may get 503 until the migration", "why", why)
	}
	if slices.ContainsFunc(all, func(r replacement) bool {
		return slices.Contains(together, r.file.Name) && c.checkStandIn(r.served, r.file) != nil
	}) {
		standIns, together = standIns.Without(together), nil
	}
	d.state.update(func(next *state) {
		next.group = groupOf(together, defs)
		for _, r := range all {
			if r.compiled != nil && next.group.holds(r.compiled) {
				r.holdBack(next, sinks.Configured(d.cfg).Of(r.served))
			}
		}
		next.keepTables()
	})
	if d.options.leader == nil {
		d.options.access.SetRules(defs, standIns)
		return nil
	}
	return d.endStoredStandIns(ctx, standIns)
}

// holdBack makes a file that fits wait for its group. It may only be called within stateStore.update.
func (r replacement) holdBack(s *state, sinks []string) {
	s.changeView(r.file.Name, func(v *deployedView) {
		v.wanted, v.sinks, v.unfit, v.ahead = r.served, sinks, nil, follow.Together(r.file, s.group.names())
	})
	for _, oid := range r.served.Tables() {
		if _, known := s.tables.latest[oid]; !known {
			s.tables = s.tables.withGone(oid)
		}
	}
}

// endStoredStandIns ends the stand-ins of a cluster that a start has not found. One of them may belong to a group whose
// other views are no longer known.
func (d *Deployment) endStoredStandIns(ctx context.Context, found callers.StandIns) (err error) {
	stored := slices.Collect(maps.Keys(d.shared.Target.StandIns))
	ended := slices.DeleteFunc(stored, func(view string) bool { return found[view] != "" })
	if len(ended) > 0 && callers.UsesClaimViews(d.cfg.Access) {
		d.shared, err = shared.EndStandIns(ctx, d.Control, ended)
	}
	return err
}
