package engine

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/process"
	"github.com/lanternist/lanternist/internal/process/executor"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/suggest"
)

// admitProcesses refuses processes that cannot run, and a configuration that would strand instances. deployed has the
// names of the processes that may have instances.
func admitProcesses(ctx context.Context, cfg *config.Config, wanted []*process.Process, deployed []string) error {
	ctx, cancel := context.WithTimeout(ctx, CheckTimeout)
	defer cancel()
	x, err := newExecutor(cfg, executor.Config{Processes: wanted, Services: executorServices(cfg)}, Quiet)
	if err != nil {
		return badinput.Mark(err)
	}
	defer x.Pool().Close()
	problems, err := x.Check(ctx)
	if err != nil {
		return err
	}
	for _, name := range deployed {
		if x.Process(name) != nil {
			continue
		}
		some, err := x.CheckRemoval(ctx, name)
		if err != nil {
			return err
		}
		problems = append(problems, some...)
	}
	if problems != nil {
		return badinput.Mark(errors.Join(problems...))
	}
	return nil
}

// checkProcessStore returns what keeps the processes from running on the event store's database.
func checkProcessStore(ctx context.Context, cfg *config.Config) error {
	if len(cfg.Events.Processes) == 0 {
		return nil
	}
	x, err := newChecker(cfg)
	if err != nil {
		return err
	}
	defer x.Pool().Close()
	problems, err := x.Check(ctx)
	return errors.Join(append(problems, err)...)
}

// checkProcesses compares valid definitions with the database and the contracts. It calls no service and no function.
func checkProcesses(ctx context.Context, cfg *config.Config) (problems []Problem) {
	if len(cfg.Events.Processes) == 0 || cfg.Events.Store.URL.IsZero() {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CheckTimeout)
	defer cancel()
	x, err := newChecker(cfg)
	if err != nil {
		return nil // CheckEventStore reports it
	}
	defer x.Pool().Close()
	found, unreachable := x.Check(ctx)
	for _, err := range Flatten(errors.Join(append(found, unreachable)...)) {
		problems = append(problems, Problem{Where: "processes", What: err.Error()})
	}
	for _, p := range x.Processes() {
		for _, use := range p.Uses() {
			if use.Function == "" || unreachable != nil {
				continue
			}
			if err := x.CheckFunction(ctx, use.Function, use.Arguments); err != nil {
				problems = append(problems, Problem{Where: "processes", What: p.Problemf(use.Line, "%v", err).Error(),
					Fix: "create the function with arguments of these names, and let the role of events.store.url execute it"})
			}
		}
		for _, warning := range p.Warnings() {
			problems = append(problems, Problem{Where: "processes", What: warning.Error(), Warning: true})
		}
	}
	if slices.Contains(cfg.Source.Tables, "lanternist.*") {
		problems = append(problems, Problem{Where: "processes", What: "lanternist.* also captures every timer and request of processes",
			Fix: "name lanternist.events, and other tables that you need, in source.tables", Warning: true})
	}
	return append(problems, checkProcessTypes(cfg, x.Processes())...)
}

// checkProcessTypes reports emitted types that strict contracts refuse, and awaited types that nothing declares or
// emits.
func checkProcessTypes(cfg *config.Config, all []*process.Process) (problems []Problem) {
	registry, err := LoadContracts(cfg)
	if err != nil || len(registry.Types()) == 0 {
		return nil // CheckContracts reports the error
	}
	var known []string
	for _, t := range registry.Types() {
		known = append(known, t.Name)
	}
	for _, p := range all {
		for _, use := range p.Uses() {
			if use.Emits == "" || slices.Contains(known, use.Emits) {
				continue
			}
			if known = append(known, use.Emits); cfg.Events.Contracts.Strict {
				problems = append(problems, Problem{Where: "processes", Fix: "declare the type in events.contracts.dir",
					What: p.Problemf(use.Line, "%s has no contract, and events.contracts.strict is set", use.Emits).Error()})
			}
		}
	}
	for _, p := range all {
		for _, typ := range p.Types() {
			ofTable := slices.Contains([]string{"created", "updated", "deleted"}, typ[strings.LastIndexByte(typ, '.')+1:])
			if !ofTable && !slices.Contains(known, typ) {
				problems = append(problems, Problem{Where: "processes", Warning: true,
					What: p.Problemf(0, "%s waits for %s, which no contract declares and no process emits%s", p.Name, typ, suggest.Hint(typ, known)).Error()})
			}
		}
	}
	return problems
}

// CheckProcessTables compares the rows and events that processes read with the mirror's tables. It warns of columns of
// processes that have the name of a personal column.
func CheckProcessTables(cfg *config.Config, tables []*row.Schema) (problems []Problem) {
	all, _ := DeclaredProcesses(cfg) // DeclaredFolds reports the error
	for _, p := range all {
		for _, problem := range p.CheckRows(tables) {
			problems = append(problems, Problem{Where: "processes", What: problem.Error()})
		}
		for _, warning := range p.CheckEvents(tables) {
			problems = append(problems, Problem{Where: "processes", What: warning.Error(), Warning: true})
		}
		if cfg.Privacy != nil {
			problems = append(problems, personalColumns(p, cfg.Privacy)...)
		}
	}
	return problems
}

// personalColumns returns a warning for each personal column that has the name of a column of the process.
func personalColumns(p *process.Process, privacy *config.Privacy) (warnings []Problem) {
	for _, kind := range slices.Sorted(maps.Keys(privacy.Subjects)) {
		for _, table := range slices.Sorted(maps.Keys(privacy.Subjects[kind])) {
			for _, column := range privacy.Subjects[kind][table].Columns {
				if !p.HasColumn(column) {
					continue
				}
				what := p.Problemf(0, "%s has a column %s, which is personal in %s; erasing a %s does not reach the events of the process",
					p.Name, column, table, kind)
				warnings = append(warnings, Problem{Where: "processes", What: what.Error(), Warning: true,
					Fix: "keep only the key in columns, and let calls read the value: rows: {NAME: {" + table + ": state.KEY}}"})
			}
		}
	}
	return warnings
}
