package check

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// checkFiles reads the views, and returns the problems that the files show by themselves. loading is the error with
// which the configuration was loaded.
func checkFiles(cfg *config.Config, loading error) (defs []*views.Definition, problems []kind.Problem) {
	problems = problemsOf("configuration", loading)
	for _, p := range cfg.Warnings() {
		problems = append(problems, kind.Problem{Where: "configuration", What: p.Error(), Warning: true})
	}
	defs, err := daemon.ParseViews(cfg)
	problems = append(problems, problemsOf("views", err)...)
	if !anyBlocks(problems) { // otherwise keys or views may be missing
		problems = slices.Concat(problems, problemsOf("access", callers.CheckCredential(cfg, defs, false)), accessWarnings(callers.Warnings(cfg, defs, time.Now())))
	}
	return defs, slices.Concat(problems, problemsOf("contracts", events.CheckContracts(cfg)), problemsOf("consumers", checkConsumers(cfg)))
}

func accessWarnings(warnings []string) (problems []kind.Problem) {
	for _, warning := range warnings {
		problems = append(problems, kind.Problem{Where: "access", What: warning, Warning: true})
	}
	return problems
}

// fitResult is the result of checkFit.
type fitResult struct {
	problems, notes []kind.Problem
	usable          []*row.Schema // the tables of the source and of folds
	compiled        []*views.View
	compiles        bool // all views do
}

// checkFit compares the files with the tables of a report. It uses daemon only for its memory.
func checkFit(ctx context.Context, cfg *config.Config, running *daemonQuery, defs []*views.Definition, report *cdc.Report) (f fitResult) {
	catalog := report.Tables
	types, err := events.LoadContracts(cfg)
	if err != nil {
		types = nil // CheckContracts has reported it
	}
	current, renames := currentOutboxes(ctx, cfg, running, catalog)
	declared, err := events.DeclaredFolds(cfg, types, catalog)
	f.problems = slices.Concat(renames, problemsOf("events", events.Check(current, types, catalog)), foldProblems(cfg, err), events.Warnings(cfg, catalog),
		problemsOf("configuration", daemon.Refusals(cfg, catalog)))
	if len(catalog) == 0 {
		return f
	}
	memory := running.memory(ctx, cfg)
	f.usable = slices.Concat(catalog, folds.Definitions(declared))
	f.compiled, err = daemon.CompileViews(cfg, memory.Apply(defs, config.HealingOf(cfg).Follows), f.usable)
	f.problems = slices.Concat(f.problems,
		problemsOf("privacy", daemon.CheckPrivacy(cfg, f.usable, memory.Personal)),
		daemon.SensitiveColumns(cfg, used.Mark(cfg, nil, catalog, f.compiled), memory.Personal),
		events.CheckNames(cfg, types, catalog),
		events.ClearFolds(cfg, declared),
		processes.CheckTables(cfg, f.usable),
		problemsOf("views", err))
	if f.compiles = err == nil && len(f.compiled) == len(defs); f.compiles {
		f.problems = slices.Concat(f.problems,
			problemsOf("projectors", daemon.CheckOverrides(cfg, f.compiled)),
			problemsOf("access", callers.CheckClaims(cfg, f.compiled)),
			accessWarnings(callers.TypeWarnings(cfg, defs, f.compiled)),
			checkIndexed(cfg, f.compiled),
			viewWarnings(f.compiled),
			viewDifferences(f.compiled, f.usable))
		f.notes = slices.Concat(scanNotes(f.compiled), joinNotes(ctx, cfg, f.compiled), inexactNotes(f.compiled, cfg.Elasticsearch != nil))
	}
	return f
}

// problemsOf returns a problem for each error that err joins.
func problemsOf(where string, err error) (problems []kind.Problem) {
	for _, one := range kind.Flatten(err) {
		problems = append(problems, kind.Problem{Where: where, What: one.Error()})
	}
	return problems
}

// anyBlocks reports whether one of the problems is more than a warning.
func anyBlocks(problems []kind.Problem) bool {
	return slices.ContainsFunc(problems, func(p kind.Problem) bool { return !p.Warning })
}
