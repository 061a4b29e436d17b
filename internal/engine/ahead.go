package engine

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/columnname"
	"github.com/lanternist/lanternist/internal/engine/callers"
	"github.com/lanternist/lanternist/internal/engine/follow"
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

// addPartners makes the files wait that fit, and whose group waits. It returns the views that are served in their place.
func (c *compiler) addPartners(t *target) (served []*views.View) {
	now, members := c.state.get(), t.group.names()
	if !slices.ContainsFunc(members, func(view string) bool { return t.waiting[view] != nil }) {
		return nil
	}
	for _, def := range t.waiting.fitting(t.defs) {
		if v := now.view(def.Name).wanted; slices.Contains(members, def.Name) && v != nil && !t.group.holds(v) && c.checkStandIn(v, def) == nil {
			t.waiting[def.Name], served = follow.Together(def, members), append(served, v)
		}
	}
	return served
}

// checkExclusions returns an error for each view that is served while its file waits, and that reads a column which the
// target excludes.
func (t *target) checkExclusions(inForce *config.Config, served []*views.View) error {
	var errs []error
	for _, entry := range t.sinks.Source.ExcludeColumns {
		if v := readerOf(entry, served); v != nil && !slices.Contains(inForce.Source.ExcludeColumns, entry) {
			errs = append(errs, fmt.Errorf("source.exclude_columns has %s, which view %s reads while its file waits for a migration; "+
				"run `lanternist apply --prepare` before the migration, and `lanternist apply` after it", entry, v.Name()))
		}
	}
	return errors.Join(errs...)
}

// readerOf returns one of some views that reads the column of an entry of source.exclude_columns, or nil.
func readerOf(entry string, list []*views.View) (reader *views.View) {
	name, err := columnname.Parse(entry)
	if err != nil {
		return nil // package config reports it
	}
	for _, v := range list {
		v.EachColumn(func(_ string, table *row.Schema, c *row.Column) {
			alias := v.Aliases()[table.QualifiedName()]
			schema, present, _ := strings.Cut(alias.Last, ".")
			if (name.MatchesTable(table.Namespace, table.Name) || name.MatchesTable(schema, present)) && (c.Name == name.Column || alias.Columns[c.Name].Last == name.Column) {
				reader = v
			}
		})
	}
	return reader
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

// compileAhead makes the files that were ahead of their migrations the wanted views as soon as they can be compiled, those
// of a group together. Without views.auto_rebuild, that needs an apply.
func compileAhead(r *reconciler, now *state) []schedule.Step {
	if !slices.ContainsFunc(now.views, func(v deployedView) bool { return v.isUntried(r.cfg, now.tables) }) {
		return nil
	}
	return []schedule.Step{{Name: "compile waiting files", Locks: []string{lockViews}, Run: func(context.Context) error {
		defer r.pauses.update()
		now := r.state.get()
		fit, still := map[string]*views.View{}, waitingFiles{}
		for name, ahead := range now.waiting() {
			var err error
			if fit[name], err = r.compileFile(now, ahead.File); err != nil {
				still[name] = &follow.Ahead{File: ahead.File, Problem: follow.Reason(err, now.tables.configured)}
				r.log.Warn("file of view waits until it fits the tables", "view", name, "error", still[name].Problem)
			}
		}
		groupWaits := slices.ContainsFunc(now.group.names(), func(name string) bool { return still[name] != nil })
		r.state.update(func(next *state) {
			for name, view := range fit {
				next.changeView(name, func(v *deployedView) {
					if view != nil && groupWaits && now.group.holds(view) {
						still[name] = follow.Together(v.ahead.File, now.group.names())
					}
					if still[name] != nil {
						v.ahead, still[name].Tried = still[name], now.tables.version()
						return
					}
					v.want(view)
					v.rejected, v.awaited = shared.Rejected{}, view.Source()
					v.ahead, v.unfit, v.sinks, v.switching = nil, view.Unfit(), r.stores.Sinks.Names().Of(view), new(now.tables)
				})
			}
		})
		return nil
	}}}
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

// accessWarnings returns a warning for each waiting file that changes what a rule or a claim reads.
func (t *target) accessWarnings(now *state) (warnings []string) {
	for _, name := range slices.Sorted(maps.Keys(t.waiting)) {
		if v := now.view(name).wanted; v != nil {
			if text := callers.WaitWarning(t.sinks.Access, callers.Change{File: t.waiting[name].File, Served: v.Declared()}); text != "" {
				warnings = append(warnings, text)
			}
		}
	}
	return warnings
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
