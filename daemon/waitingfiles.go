package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// prepareFirst is the advice for a file that a plain apply refuses, and that a migration may make fit.
const prepareFirst = "if a migration is still to run, use `lanternist apply --prepare` before it, and `lanternist apply` after it"

// waitingFiles has files that do not fit the tables, by view. Their views stay as they are.
type waitingFiles map[string]*preparedView

// files returns the definitions in the order of their names.
func (w waitingFiles) files() (list []*views.Definition) {
	for _, name := range slices.Sorted(maps.Keys(w)) {
		list = append(list, w[name].file)
	}
	return list
}

// fitting returns the definitions that do not wait.
func (w waitingFiles) fitting(defs []*views.Definition) []*views.Definition {
	return slices.DeleteFunc(slices.Clone(defs), func(d *views.Definition) bool { return w[d.Name] != nil })
}

// describe returns the waiting files for a plan.
func (w waitingFiles) describe(summary string, ps *pauser) (list []plan.Awaited) {
	for _, def := range w.files() {
		list = append(list, plan.Awaited{Name: def.Name, Summary: summary, Problems: strings.Split(ps.shorten(w[def.Name].problem), "\n")})
	}
	return list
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

// compileFiles compiles the views of a plain apply. Only the unchanged file of a paused view need not fit, so that it
// blocks no other change. paused has those views with the rules of their files.
func (n *Daemon) compileFiles(ctx context.Context, t *target, tables []*row.Schema) (compiled, paused []*views.View, err error) {
	compile := func(defs ...*views.Definition) ([]*views.View, error) {
		return CompileViews(t.sinks, withPrecedents(n.state.get(), n.stores.Registry, defs...), tables)
	}
	if compiled, err = compile(t.defs...); err == nil || !n.awaits(t) || views.CheckNames(t.defs) != nil {
		return compiled, nil, err
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	if err := n.capture.Tables.CheckNow(ctx); err != nil { // it pauses the views of a recent migration
		n.log.Warn("tables not checked before an apply", "error", err)
	}
	now, mayFitLater := n.state.get(), false
	t.waiting = waitingFiles{}
	for _, def := range t.defs {
		_, misfit := views.Compile(withPrecedents(now, n.stores.Registry, def), tables)
		if v := now.view(def.Name); misfit != nil && v.isBehind(def, now.tables, tables) {
			if withRules := follow.Accepted(shared.Acceptance(v.accepted), def, n.stores.Registry); withRules != nil {
				t.waiting[def.Name], paused = &preparedView{file: def, problem: follow.Explain(misfit, t.sinks.Source.Tables).Error()}, append(paused, withRules)
			}
		} else if follow.LacksOnlyNames(misfit, t.sinks.Source.Tables) || misfit != nil && v.prepared != nil {
			mayFitLater = true
		}
	}
	compiled, err = compile(t.waiting.fitting(t.defs)...)
	errs := kind.Flatten(err)
	if last := len(errs) - 1; mayFitLater && last >= 0 {
		errs[last] = errors.New(errs[last].Error() + "; " + prepareFirst)
	}
	for _, entry := range t.sinks.Source.ExcludeColumns {
		if v := readerOf(entry, paused); v != nil && !slices.Contains(n.cfg.Source.ExcludeColumns, entry) {
			errs = append(errs, fmt.Errorf("source.exclude_columns has %s, which the paused view %s reads; correct that view, too", entry, v.Name()))
		}
	}
	return compiled, paused, errors.Join(errs...)
}

// isBehind reports whether the view is paused, a file has its definition, and a target keeps all of its tables that exist.
func (v deployedView) isBehind(file *views.Definition, tables tableSet, target []*row.Schema) bool {
	removed := func(oid uint32) bool {
		s := tables.latest[oid]
		return s != nil && !slices.ContainsFunc(target, func(kept *row.Schema) bool { return kept.QualifiedName() == s.QualifiedName() })
	}
	return v.wanted != nil && v.wanted.Source() == file.Source() && !slices.ContainsFunc(v.wanted.Tables(), removed) &&
		slices.ContainsFunc(v.projectors, func(p *runner) bool { return len(p.Paused()) > 0 })
}

// waiting returns the files that are prepared, or wait for a migration.
func (s *state) waiting() waitingFiles {
	all := waitingFiles{}
	for _, v := range s.filter(func(v deployedView) bool { return v.prepared != nil }) {
		all[v.name] = v.prepared
	}
	return all
}

// waitWarnings returns where the deployment differs from its files, unless the status of a preparation shows that.
func waitWarnings(now *state) (warnings []string) {
	for _, name := range now.tables.awaited {
		warnings = append(warnings, name+" of source.tables does not exist; run the migration, or correct the file and run `lanternist apply`")
	}
	for _, s := range now.tables.uncaptured {
		if why := now.tables.refused[s.OID]; why != "" && (slices.Contains(now.tables.configured, s.QualifiedName()) || len(now.waiting()) > 0) {
			warnings = append(warnings, fmt.Sprintf("table %s cannot be captured: %s", s.QualifiedName(), why))
		}
	}
	for _, v := range now.views {
		switch phase := v.phase(); {
		case phase == phaseMissing:
			warnings = append(warnings, fmt.Sprintf("no file declares view %s, so it answers 404; restore its file, or delete its documents: lanternist apply", v.name))
		case now.preparation != nil:
		case phase == phaseWaiting && v.wanted == nil:
			warnings = append(warnings, fmt.Sprintf("view %s is not built until its file fits the captured tables: %s; "+
				"run the migration, or correct the file and run `lanternist apply`", v.name, strings.ReplaceAll(v.prepared.problem, "\n", "; ")))
		case phase == phaseWaiting || phase == phasePrepared:
			warnings = append(warnings, fmt.Sprintf("view %s keeps its earlier definition; after its migration, run: lanternist apply", v.name))
		}
	}
	return warnings
}
