package engine

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/process"
	"github.com/lanternist/lanternist/internal/process/executor"
	"github.com/lanternist/lanternist/plan"
)

// DeployedProcesses has what a configuration of processes is compared with.
type DeployedProcesses struct {
	Names    []string // of the processes that may have instances
	Services []string
}

// ProcessesOf returns the processes and services among deployed objects.
func ProcessesOf(objects []plan.Object) (d DeployedProcesses) {
	for _, o := range objects {
		if name, ok := strings.CutPrefix(o.Name, processPrefix); ok {
			d.Names = append(d.Names, name)
		} else if name, ok := strings.CutPrefix(o.Name, servicePrefix); ok {
			d.Services = append(d.Services, name)
		}
	}
	return d
}

// StoredProcesses returns the processes and services that the last daemon has left.
func StoredProcesses(ctx context.Context, store control.Store) (DeployedProcesses, error) {
	record, err := ReadRecord(ctx, store)
	if err != nil {
		return DeployedProcesses{}, err
	}
	d := ProcessesOf(record.Objects)
	d.Names, err = recordedProcesses(ctx, store) // the record of an older release names no objects
	return d, err
}

// admitProcesses refuses processes that cannot run, and a configuration that would strand instances.
func admitProcesses(ctx context.Context, cfg *config.Config, wanted []*process.Process, deployed DeployedProcesses) error {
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
	some, err := compareProcesses(ctx, cfg, x, deployed)
	if problems = append(problems, some...); problems != nil {
		return badinput.Mark(errors.Join(problems...))
	}
	return err
}

// compareProcesses returns the problems of removed processes, of removed services, and of the names of new processes.
// x has the processes of cfg.
func compareProcesses(ctx context.Context, cfg *config.Config, x *executor.Executor, deployed DeployedProcesses) (problems []error, err error) {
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

// admitAtStart is admitProcesses before a start drops or empties the tables of removed and changed processes. If there
// are none, it does not ask the event store.
func admitAtStart(ctx context.Context, cfg *config.Config, store control.Store) error {
	if cfg.Events.Store.URL.IsZero() {
		return nil
	}
	declared, _ := DeclaredProcesses(cfg) // DeclaredFolds reports the error
	var deployed DeployedProcesses
	differs, changed := false, slices.Clone(declared)
	err := store.List(ctx, processRecords, func(key string, value []byte) error {
		name := strings.TrimPrefix(key, processRecords)
		var record processRecord
		readable := json.Unmarshal(value, &record) == nil // otherwise the feed reports it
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

// CheckProcessChanges returns the problems that only a comparison with the deployed processes shows.
func CheckProcessChanges(ctx context.Context, cfg *config.Config, deployed DeployedProcesses) (problems []Problem) {
	declared, invalid := DeclaredProcesses(cfg)
	if invalid != nil || cfg.Events.Store.URL.IsZero() { // an invalid process must not count as removed
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, CheckTimeout)
	defer cancel()
	x, err := newChecker(cfg)
	if err != nil {
		return nil // CheckEventStore reports it
	}
	defer x.Pool().Close()
	found, err := compareProcesses(ctx, cfg, x, deployed)
	for _, problem := range found {
		problems = append(problems, Problem{Where: "processes", What: problem.Error()})
	}
	if err != nil {
		problems = append(problems, Problem{Where: "processes", What: "not compared with what is deployed: " + err.Error(), Warning: true})
	}
	types, _ := LoadContracts(cfg)              // CheckContracts reports the error
	tables, _ := DeclaredFolds(cfg, types, nil) // and the check of folds this one
	for _, p := range declared {
		if !slices.Contains(deployed.Names, p.Name) {
			problems = append(problems, foldsOfCategory(p, tables)...)
		}
	}
	return problems
}

// foldsOfCategory warns of folds that read the streams of a new process. A fold may be meant for the events that the
// process emits, so this is no error.
func foldsOfCategory(p *process.Process, all []*domain.Fold) (warnings []Problem) {
	for _, f := range all {
		if f.Category == p.Name && f.Name != p.Name {
			what := p.Problemf(0, "the process %s owns the streams %[1]s-*, which the fold %s reads", p.Name, f.Name)
			warnings = append(warnings, Problem{Where: "processes", What: what.Error(), Warning: true,
				Fix: "if the application appends to these streams, give the process another name"})
		}
	}
	return warnings
}

// checkChanged returns what "lanternist check" says of a process that an apply adds or changes. all are the processes of
// the target.
func (p *processObjects) checkChanged(
	ctx context.Context, t objectTarget, one *process.Process, all []*process.Process, isNew bool,
) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, CheckTimeout)
	defer cancel()
	declared, _ := DeclaredFolds(t.cfg, p.contracts, t.tables) // the kind of folds reports the error
	problems := slices.Concat(checkFunctions(ctx, p.executor, one), definitionWarnings(one), checkProcessTypes(t.cfg, []*process.Process{one}, all),
		checkTablesOf(t.cfg, one, slices.Concat(t.tables, folds.Definitions(declared))))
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
