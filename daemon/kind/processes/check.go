package processes

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/sensitive"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
)

// CheckStore returns what keeps the processes from running on the event store's database.
func CheckStore(ctx context.Context, cfg *config.Config) error {
	if len(cfg.Events.Processes) == 0 {
		return nil
	}
	declared, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	return admitProcesses(ctx, cfg, declared, Deployed{})
}

// checkProcesses compares valid definitions with the database and the contracts. It calls no service and no function.
func checkProcesses(ctx context.Context, cfg *config.Config) (problems []kind.Problem) {
	if len(cfg.Events.Processes) == 0 || cfg.Events.Store.URL.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	x, err := newChecker(cfg)
	if err != nil {
		return nil // events.CheckStore reports it
	}
	defer x.Pool().Close()
	found, unreachable := x.Check(ctx)
	problems = append(problems, kind.ProblemsOf("processes", kind.Flatten(errors.Join(append(found, unreachable)...)))...)
	for _, p := range x.Processes() {
		if unreachable == nil {
			problems = slices.Concat(problems, checkFunctions(ctx, x, p), checkProcessChange(ctx, x, p))
		}
		problems = append(problems, kind.WarningsOf("processes", p.Warnings())...)
	}
	if slices.Contains(cfg.Source.Tables, "lanternist.*") {
		problems = append(problems, kind.Problem{Where: "processes", What: "lanternist.* also captures every timer and request of processes",
			Fix: "name lanternist.events, and other tables that you need, in source.tables", Warning: true})
	}
	return append(problems, checkProcessTypes(cfg, x.Processes(), x.Processes())...)
}

// CheckDefinitions is the part of the check of processes that needs no event store.
func CheckDefinitions(cfg *config.Config) (problems []kind.Problem) {
	all, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	for _, p := range all {
		problems = append(problems, kind.WarningsOf("processes", p.Warnings())...)
	}
	return append(problems, checkProcessTypes(cfg, all, all)...)
}

// checkFunctions returns a problem for each function that a process cannot call.
func checkFunctions(ctx context.Context, x *executor.Executor, p *process.Process) (problems []kind.Problem) {
	for _, use := range p.Uses() {
		if use.Function == "" {
			continue
		}
		if err := x.CheckFunction(ctx, use.Function, use.Arguments); err != nil {
			problems = append(problems, kind.Problem{Where: "processes", What: p.Problemf(use.Line, "%v", err).Error(),
				Fix: "create the function with arguments of these names, and let the role of events.store.url execute it"})
		}
	}
	return problems
}

// checkProcessTypes reports emitted types that strict contracts refuse, awaited types that nothing declares or
// emits, and versions. It reports only those of checked, which are among all.
func checkProcessTypes(cfg *config.Config, checked, all []*process.Process) (problems []kind.Problem) {
	registry, err := events.LoadContracts(cfg)
	if err != nil || len(registry.Types()) == 0 {
		return nil // events.CheckContracts reports the error
	}
	var known []string
	for _, t := range registry.Types() {
		known = append(known, t.Name)
	}
	for _, p := range slices.Concat(checked, all) {
		for _, use := range p.Uses() {
			if use.Emits == "" || slices.Contains(known, use.Emits) {
				continue
			}
			if known = append(known, use.Emits); cfg.Events.Contracts.Strict && slices.Contains(checked, p) {
				problems = append(problems, kind.Problem{Where: "processes", Fix: "declare the type in events.contracts.dir",
					What: p.Problemf(use.Line, "%s has no contract, and events.contracts.strict is set", use.Emits).Error()})
			}
		}
	}
	for _, p := range checked {
		problems = append(problems, kind.ProblemsOf("processes", processfile.CheckVersions(registry, p))...)
		for _, typ := range p.Types() {
			ofTable := slices.Contains([]string{"created", "updated", "deleted"}, typ[strings.LastIndexByte(typ, '.')+1:])
			if !ofTable && !slices.Contains(known, typ) {
				problems = append(problems, kind.Problem{Where: "processes", Warning: true,
					What: p.Problemf(0, "%s waits for %s, which no contract declares and no process emits%s", p.Name, typ, diag.Suggestion(typ, known)).Error()})
			}
		}
	}
	return problems
}

// CheckTables compares the rows and events that processes read with the mirror's tables. It warns of columns of
// processes that have the name of a personal column.
func CheckTables(cfg *config.Config, tables []*row.Schema) (problems []kind.Problem) {
	all, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	for _, p := range all {
		problems = append(problems, checkTablesOf(cfg, p, tables)...)
	}
	return problems
}

func checkTablesOf(cfg *config.Config, p *process.Process, tables []*row.Schema) (problems []kind.Problem) {
	problems = append(problems, kind.ProblemsOf("processes", slices.Concat(p.CheckRows(tables), p.Refusals(sensitive.SecretsOf(cfg).Mark(tables))))...)
	problems = append(problems, kind.WarningsOf("processes", p.CheckEvents(tables))...)
	if cfg.Privacy != nil {
		problems = append(problems, personalColumns(p, cfg.Privacy)...)
	}
	return problems
}

// personalColumns returns a warning for each personal column that has the name of a column of the process.
func personalColumns(p *process.Process, privacy *config.Privacy) (warnings []kind.Problem) {
	for _, subject := range slices.Sorted(maps.Keys(privacy.Subjects)) {
		for _, table := range slices.Sorted(maps.Keys(privacy.Subjects[subject])) {
			for _, column := range privacy.Subjects[subject][table].Columns {
				if !p.HasColumn(column) {
					continue
				}
				what := p.Problemf(0, "%s has a column %s, which is personal in %s; erasing a %s does not reach the events of the process",
					p.Name, column, table, subject)
				warnings = append(warnings, kind.Problem{Where: "processes", What: what.Error(), Warning: true,
					Fix: "keep only the key in columns, and let calls read the value: rows: {NAME: {" + table + ": state.KEY}}"})
			}
		}
	}
	return warnings
}
