package processes

import (
	"context"
	"errors"
	"fmt"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/diag"
)

// admitChange refuses a changed definition that would harm open instances, and returns the warnings for the plan. It
// never refuses the definition that is deployed.
func (p *processObjects) admitChange(ctx context.Context, t kind.Target, next *process.Process) (warnings []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	var record processRecord
	if _, err := record.load(ctx, p.Control, next.Name); err != nil {
		return nil, fmt.Errorf("process %s: %w", next.Name, err)
	}
	if record.Definition == next.Hash() {
		return nil, nil
	}
	problems, found, err := p.executor.CheckChange(ctx, next)
	if err != nil {
		return nil, err
	}
	if problems != nil {
		return nil, diag.BadInput(errors.Join(problems...))
	}
	if was := p.executor.Process(next.Name); was != nil && t.File != nil {
		more, err := p.executor.ChangeWarnings(ctx, was, next)
		if err != nil {
			return nil, err
		}
		found = append(found, more...)
	}
	for _, warning := range found {
		if warnings = append(warnings, warning.Error()); t.File == nil { // a start has no plan
			p.Logger.Warn("a process has changed", "process", next.Name, "warning", warning)
		}
	}
	return warnings, nil
}

// checkProcessChange reports what a definition would do to the open instances of other definitions.
func checkProcessChange(ctx context.Context, x *executor.Executor, p *process.Process) []kind.Problem {
	found, warnings, err := x.CheckChange(ctx, p)
	if err != nil {
		found = append(found, err)
	}
	return append(kind.ProblemsOf("processes", found), kind.WarningsOf("processes", warnings)...)
}

// admitChangesAtStart is the refusal of admitChange before a start empties the tables of changed processes.
func admitChangesAtStart(ctx context.Context, cfg *config.Config, changed []*process.Process) error {
	if len(changed) == 0 {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	x, err := newChecker(cfg)
	if err != nil {
		return diag.BadInput(err)
	}
	defer x.Pool().Close()
	var problems []error
	for _, p := range changed {
		some, _, err := x.CheckChange(ctx, p)
		if err != nil {
			return err
		}
		problems = append(problems, some...)
	}
	if problems != nil {
		return diag.BadInput(errors.Join(problems...))
	}
	return nil
}
