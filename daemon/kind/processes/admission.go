package processes

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/jsonrecord"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views/plan"
)

// Deployed has what a configuration of processes is compared with.
type Deployed struct {
	Names    []string // of the processes that may have instances
	Services []string
}

// Among returns the processes and services among deployed objects.
func Among(objects []plan.Object) (d Deployed) {
	for _, o := range objects {
		if name, ok := strings.CutPrefix(o.Name, Prefix); ok {
			d.Names = append(d.Names, name)
		} else if name, ok := strings.CutPrefix(o.Name, servicePrefix); ok {
			d.Services = append(d.Services, name)
		}
	}
	return d
}

// admitProcesses refuses processes that cannot run, and a configuration that would strand instances.
func admitProcesses(ctx context.Context, cfg *config.Config, wanted []*process.Process, deployed Deployed) error {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	x, err := newExecutor(cfg, nil, executor.Config{Processes: wanted, Services: executorServices(cfg)}, slog.New(slog.DiscardHandler))
	if err != nil {
		return diag.BadInput(err)
	}
	defer x.Pool().Close()
	problems, err := x.Check(ctx)
	if err != nil {
		return err
	}
	some, err := compareProcesses(ctx, cfg, x, deployed)
	if problems = append(problems, some...); problems != nil {
		return diag.BadInput(errors.Join(problems...))
	}
	return err
}

// admit is admitProcesses for a target. A start that outlasts outages does not need the source for processes that are
// deployed already: AdmitAtStart has checked the changed and the removed ones.
func (p *processObjects) admit(ctx context.Context, t kind.Target, wanted []*process.Process, deployed Deployed) error {
	isNew := func(one *process.Process) bool { return !slices.Contains(deployed.Names, one.Name) }
	optional := t.File == nil && p.Guard != nil && !slices.ContainsFunc(wanted, isNew)
	if optional && p.Guard.IsAway() {
		return nil
	}
	err := admitProcesses(ctx, t.Config, wanted, deployed)
	if err == nil || !optional || errors.As(err, new(*diag.InputError)) {
		return err
	}
	p.Logger.Warn("processes not checked against the event store", "error", err)
	return nil
}

// compareProcesses returns the problems of removed processes, of removed services, and of the names of new processes.
// x has the processes of cfg.
func compareProcesses(ctx context.Context, cfg *config.Config, x *executor.Executor, deployed Deployed) (problems []error, err error) {
	for _, name := range deployed.Names {
		if x.Process(name) != nil {
			continue
		}
		some, err := x.CheckRemoval(ctx, name)
		if problems = append(problems, some...); err != nil {
			return problems, err
		}
	}
	removed := slices.DeleteFunc(slices.Clone(deployed.Services), func(name string) bool {
		_, stays := cfg.Processes.Services[name]
		return stays
	})
	for _, p := range x.Processes() {
		var some []error
		if slices.Contains(deployed.Names, p.Name) {
			some, err = x.CheckUndos(ctx, p, removed)
		} else {
			some, err = x.CheckCategory(ctx, p)
		}
		if problems = append(problems, some...); err != nil {
			return problems, err
		}
	}
	return problems, nil
}

// AdmitAtStart is admitProcesses before a start drops or empties the tables of removed and changed processes. If there
// are none, it does not ask the event store.
func AdmitAtStart(ctx context.Context, cfg *config.Config, store control.Store) error {
	if cfg.Events.Store.URL.IsZero() {
		return nil
	}
	declared, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	var deployed Deployed
	differs, changed := false, slices.Clone(declared)
	err := store.List(ctx, processRecords, func(key string, value []byte) error {
		name := strings.TrimPrefix(key, processRecords)
		var record processRecord
		readable := jsonrecord.Decode(value, jsonrecord.First, &record) == nil // otherwise the feed reports it
		same := func(p *process.Process) bool { return p.Name == name && readable && p.Hash() == record.Definition }
		deployed.Names, differs = append(deployed.Names, name), differs || !slices.ContainsFunc(declared, same)
		changed = slices.DeleteFunc(changed, same)
		return nil
	})
	if err != nil || !differs {
		return err
	}
	if err := admitProcesses(ctx, cfg, declared, deployed); err != nil {
		return err
	}
	return admitChangesAtStart(ctx, cfg, changed)
}

// CheckChanges returns the problems that only a comparison with the deployed processes shows.
func CheckChanges(ctx context.Context, cfg *config.Config, deployed Deployed) (problems []kind.Problem) {
	declared, invalid := events.DeclaredProcesses(cfg)
	if invalid != nil || cfg.Events.Store.URL.IsZero() { // an invalid process must not count as removed
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	x, err := newChecker(cfg)
	if err != nil {
		return nil // events.CheckStore reports it
	}
	defer x.Pool().Close()
	found, err := compareProcesses(ctx, cfg, x, deployed)
	problems = append(problems, kind.ProblemsOf("processes", found)...)
	if err != nil {
		problems = append(problems, kind.Problem{Where: "processes", What: "not compared with what is deployed: " + err.Error(), Warning: true})
	}
	types, _ := events.LoadContracts(cfg)              // events.CheckContracts reports the error
	tables, _ := events.DeclaredFolds(cfg, types, nil) // and the check of folds this one
	for _, p := range declared {
		if !slices.Contains(deployed.Names, p.Name) {
			problems = append(problems, foldsOfCategory(p, tables)...)
		}
	}
	return problems
}

// foldsOfCategory warns of folds that read the streams of a new process. A fold may be meant for the events that the
// process emits, so this is no error.
func foldsOfCategory(p *process.Process, all []*envelopes.Fold) (warnings []kind.Problem) {
	for _, f := range all {
		if f.Category == p.Name && f.Name != p.Name {
			what := p.Problemf(0, "the process %s owns the streams %[1]s-*, which the fold %s reads", p.Name, f.Name)
			warnings = append(warnings, kind.Problem{Where: "processes", What: what.Error(), Warning: true,
				Fix: "if the application appends to these streams, give the process another name"})
		}
	}
	return warnings
}

// checkChanged returns what "lanternist check" says of a process that an apply adds or changes. all are the processes
// of the target.
func (p *processObjects) checkChanged(
	ctx context.Context, t kind.Target, one *process.Process, all []*process.Process, isNew bool,
) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	types, _ := events.LoadContracts(t.Config)                     // the kind of rules reports the error
	declared, _ := events.DeclaredFolds(t.Config, types, t.Tables) // the kind of folds reports the error
	problems := slices.Concat(checkFunctions(ctx, p.executor, one), kind.WarningsOf("processes", one.Warnings()), checkProcessTypes(t.Config, []*process.Process{one}, all),
		checkTablesOf(t.Config, one, slices.Concat(t.Tables, folds.Definitions(declared))))
	if isNew {
		problems = append(problems, foldsOfCategory(one, declared)...)
	}
	var errs []error
	for _, problem := range problems {
		text := problem.What
		if problem.Fix != "" {
			text = fmt.Sprintf("%s; fix: %s", text, problem.Fix)
		}
		if problem.Warning {
			warnings = append(warnings, text)
		} else {
			errs = append(errs, errors.New(text))
		}
	}
	return warnings, errors.Join(errs...)
}
