package engine

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/engine/callers"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/healing"
	"github.com/lanternist/lanternist/internal/engine/schedule"
	"github.com/lanternist/lanternist/internal/engine/shared"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// waitingFiles has the files of an apply that do not fit the tables, by view. Their views stay as they are.
type waitingFiles map[string]*follow.Ahead

// fitting returns the definitions that do not wait.
func (w waitingFiles) fitting(defs []*views.Definition) []*views.Definition {
	return slices.DeleteFunc(slices.Clone(defs), func(d *views.Definition) bool { return w[d.Name] != nil })
}

// findWaiting returns the files that are ahead of a migration, and those that one has left behind. It also returns the
// views that are served in their place. Any other file that does not fit is left to be refused.
func (c *compiler) findWaiting(cfg *config.Config, defs []*views.Definition, tables []*row.Schema) (waiting waitingFiles, served []*views.View) {
	now, waiting := c.state.get(), waitingFiles{}
	for _, def := range defs {
		_, misfit := views.Compile(withPrecedents(now, c.stores.Registry, def), tables)
		v := now.view(def.Name)
		switch {
		case misfit == nil:
			continue
		case v.wanted != nil && v.wanted.Source() == def.Source():
			withRules := follow.Accepted(shared.Acceptance(v.accepted), def, c.stores.Registry)
			if withRules == nil || !v.isBehind(now.tables, tables) {
				continue
			}
			served = append(served, withRules)
		case !follow.LacksOnlyNames(misfit, cfg.Source.Tables), v.wanted != nil && c.checkStandIn(v.wanted, def) != nil:
			continue
		case v.wanted != nil:
			served = append(served, v.wanted)
		}
		waiting[def.Name] = &follow.Ahead{File: def, Problem: follow.Reason(misfit, cfg.Source.Tables)}
	}
	return waiting, served
}

// isBehind reports whether the view is paused, and a target keeps all of its tables that exist.
func (v deployedView) isBehind(tables tableSet, target []*row.Schema) bool {
	removed := func(oid uint32) bool {
		s := tables.latest[oid]
		return s != nil && !slices.ContainsFunc(target, func(kept *row.Schema) bool { return kept.QualifiedName() == s.QualifiedName() })
	}
	return slices.ContainsFunc(v.projectors, func(p *runner) bool { return len(p.Paused()) > 0 }) && !slices.ContainsFunc(v.wanted.Tables(), removed)
}

// waiting returns the files that are ahead of their migrations.
func (s *state) waiting() waitingFiles {
	all := waitingFiles{}
	for _, v := range s.filter(func(v deployedView) bool { return v.ahead != nil }) {
		all[v.name] = v.ahead
	}
	return all
}

// withoutSettings returns a configuration without the settings of the waiting views, whose sinks are not known yet.
func (w waitingFiles) withoutSettings(cfg *config.Config) *config.Config {
	rest := *cfg
	rest.Projectors.Overrides = maps.Clone(cfg.Projectors.Overrides)
	maps.DeleteFunc(rest.Projectors.Overrides, func(name string, _ config.Policy) bool { return w[strings.Split(name, ".")[0]] != nil })
	rest.Events.Consumers = maps.Clone(cfg.Events.Consumers)
	for name, c := range rest.Events.Consumers {
		if w[c.View] != nil {
			c.View = ""
			rest.Events.Consumers[name] = c
		}
	}
	if cfg.Cluster != nil {
		rest.Cluster = new(*cfg.Cluster)
		rest.Cluster.Views = maps.Clone(cfg.Cluster.Views)
		maps.DeleteFunc(rest.Cluster.Views, func(name, _ string) bool { return w[name] != nil })
	}
	return &rest
}

// chooseStandIns sets the definitions that end users read until the migrations of a target are built. It returns why
// they would be refused for as long as a file waits.
func (t *target) chooseStandIns(now *state, access *callers.Control) (problems []string) {
	var served []*views.Definition
	for _, def := range t.defs {
		for _, p := range now.view(def.Name).projectors {
			earlier := p.view().Declared()
			continues := access.StandsIn(earlier) && now.view(def.Name).awaited == def.Source()
			if earlier.Source() != def.Source() && (t.waiting[def.Name] != nil || continues || hasLastRows(p, now)) {
				served = append(served, earlier)
			}
		}
	}
	var conflicts map[string][]string
	t.standIns, conflicts = access.Grants().StandIns(t.sinks.Access, t.defs, served)
	for _, view := range slices.Sorted(maps.Keys(t.waiting)) {
		problems = append(problems, conflicts[view]...)
	}
	return problems
}

// restoreStandIns is chooseStandIns for the start of a single daemon. A cluster stores them with its target.
func (d *Deployment) restoreStandIns(ctx context.Context, defs []*views.Definition) error {
	var served []*views.Definition
	for _, v := range d.state.get().filter(deployedView.standsIn) {
		served = append(served, v.wanted.Declared())
	}
	if len(served) == 0 || d.options.leader != nil || !healing.Of(d.cfg).AwaitsMigrations {
		return nil
	}
	grants, err := callers.ReadGrants(ctx, d.Control)
	if err != nil {
		return err
	}
	standIns, conflicts := grants.StandIns(d.cfg.Access, defs, served)
	for _, why := range slices.Concat(slices.Collect(maps.Values(conflicts))...) {
		d.log.Warn("end users may get 503 until the migration", "why", why)
	}
	d.options.access.SetRules(defs, standIns)
	return nil
}

// standsIn reports whether an earlier definition is served while the view's file waits.
func (v deployedView) standsIn() bool { return v.ahead != nil && v.wanted != nil }

// leaves reports whether a served definition is being replaced by a file that has waited.
func (v deployedView) leaves(served *views.View) bool {
	return v.switching != nil && v.wanted != nil && v.awaited == v.wanted.Source() && v.awaited != served.Source()
}

// keepTables keeps the tables of earlier definitions captured while their files wait. It may only be called within
// stateStore.update.
func (s *state) keepTables() {
	s.tables.kept = s.waiting().tablesBeside(s.tables.configured, s)
	s.tables.names = follow.Union(s.tables.names, s.tables.kept)
}

// tablesBeside returns the names of the tables that the waiting views use now, and that source.tables lacks.
func (w waitingFiles) tablesBeside(configured []string, now *state) []string {
	users := now.filter(func(v deployedView) bool { return w[v.name] != nil && v.wanted != nil })
	return follow.Uncovered(configured, slices.DeleteFunc(now.tables.captured(), func(s *row.Schema) bool {
		return !slices.ContainsFunc(users, func(v deployedView) bool { return slices.Contains(v.wanted.Tables(), s.OID) })
	}))
}

// releaseKept leaves the tables of keepTables to releaseTables when all views have switched.
func releaseKept(r *reconciler, now *state) []schedule.Step {
	due := func(s *state) bool {
		return len(s.tables.kept) > 0 && s.tables.current != nil &&
			!slices.ContainsFunc(s.views, func(v deployedView) bool { return v.standsIn() || v.switching != nil })
	}
	if !due(now) {
		return nil
	}
	return []schedule.Step{{Name: "release kept tables", Locks: []string{lockViews}, Run: func(context.Context) error {
		r.state.update(func(next *state) {
			if due(next) {
				next.tables.names, next.tables.kept = next.tables.current, nil
			}
		})
		return nil
	}}}
}

// compileAhead makes the files that were ahead of their migrations the wanted views as soon as they can be compiled.
// Without views.auto_rebuild, that needs an apply.
func compileAhead(r *reconciler, now *state) (due []schedule.Step) {
	for _, v := range now.filter(func(v deployedView) bool { return v.isUntried(r.cfg, now.tables) }) {
		ahead := v.ahead
		due = append(due, schedule.Step{Name: "compile file of " + v.name, Locks: []string{lockViews}, Run: func(context.Context) error {
			defer r.pauses.update()
			list, err := r.compiler.compileViews(withPrecedents(now, r.stores.Registry, ahead.File), now.tables.of(now.tables.names))
			err = cmp.Or(err, checkEmbeddings(cmp.Or(now.config, r.cfg), r.stores.Registry, list))
			r.state.update(func(next *state) {
				next.changeView(v.name, func(v *deployedView) {
					switch {
					case v.ahead != ahead: // an apply has replaced it
					case err != nil:
						v.ahead = &follow.Ahead{File: ahead.File, Problem: follow.Reason(err, now.tables.configured), Tried: now.tables.version()}
						r.log.Warn("file of view waits until it fits the tables", "view", v.name, "error", v.ahead.Problem)
					default:
						v.want(list[0])
						v.rejected, v.awaited = shared.Rejected{}, ahead.File.Source()
						v.ahead, v.unfit, v.sinks, v.switching = nil, list[0].Unfit(), r.stores.Sinks.Names().Of(list[0]), new(now.tables)
					}
				})
			})
			return nil
		}})
	}
	return due
}

// isUntried reports whether compileAhead is due for the view.
func (v deployedView) isUntried(cfg *config.Config, tables tableSet) bool {
	return v.ahead != nil && *cfg.Views.AutoRebuild && v.ahead.Tried != tables.version()
}

// describeWaiting returns the tables and views of a target that wait, for its plan.
func (t *target) describeWaiting(now *state, ps *pauser) (list []plan.Awaited) {
	for _, name := range t.awaited {
		list = append(list, plan.Awaited{Name: name, Summary: "captured as soon as it exists"})
	}
	for _, name := range slices.Sorted(maps.Keys(t.waiting)) {
		summary := "keeps its definition, and switches as soon as its file fits"
		if v := now.view(name).wanted; v == nil {
			summary = "built as soon as its file fits"
		} else if v.Source() == t.waiting[name].File.Source() {
			summary = "stays paused"
		}
		list = append(list, plan.Awaited{Name: name, Summary: summary, Problems: strings.Split(ps.shorten(t.waiting[name].Problem), "\n")})
	}
	return list
}

// waitWarnings returns what waits for a migration, and has no projector that could show it.
func waitWarnings(now *state, ps *pauser) (warnings []string) {
	for _, name := range now.tables.awaited {
		warnings = append(warnings, fmt.Sprintf("%s of source.tables does not exist; %s", name, follow.AheadFix))
	}
	for _, s := range now.tables.uncaptured {
		if why := now.tables.refused[s.OID]; why != "" && (slices.Contains(now.tables.configured, s.QualifiedName()) || len(now.waiting()) > 0) {
			warnings = append(warnings, fmt.Sprintf("table %s cannot be captured: %s", s.QualifiedName(), why))
		}
	}
	for _, v := range now.filter(func(v deployedView) bool { return v.ahead != nil && v.wanted == nil }) {
		warnings = append(warnings, fmt.Sprintf("view %s is not built %s", v.name, ps.shorten(v.ahead.Until())))
	}
	return warnings
}
