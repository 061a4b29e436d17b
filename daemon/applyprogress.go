package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views/plan"
)

// The kinds of wire.Step.
const (
	kindTable     = "table"
	kindColumn    = "column"
	kindIndex     = "index"
	kindProjector = "projector"
	kindObject    = "object"
)

// applyProgress derives the progress of an apply from the state, and reports it. It is not safe for concurrent use.
type applyProgress struct {
	stores  *stores.Stores
	state   *stateStore
	steps   *schedule.Scheduler
	plan    *plan.Plan
	list    []wire.Step   // one for each part of the plan; those of plan.Tables come first
	earlier []*runner     // the projectors before the apply
	begun   bool          // the configuration is the target
	every   time.Duration // between two reports
	load    func() wire.LoadStatus
	report  func([]wire.Step)
}

// newApplyProgress returns the progress of a plan before its first step. load returns the progress of all tables that
// are being loaded.
func newApplyProgress(r *reconciler, p *plan.Plan, load func() wire.LoadStatus, report func([]wire.Step)) *applyProgress {
	a := &applyProgress{
		stores: r.stores, state: r.state, steps: r.steps, plan: p, earlier: r.state.get().projectors(), every: 100 * time.Millisecond,
		load: load, report: report,
	}
	add := func(action plan.Action, kind, subject string) {
		a.list = append(a.list, wire.Step{Action: action, Kind: kind, Subject: subject, State: wire.StepWaiting})
	}
	for _, t := range p.Tables {
		add(t.Action, kindTable, t.Name)
	}
	for _, c := range p.Columns {
		add(c.Action, kindColumn, c.Name)
	}
	for _, ix := range p.Indexes {
		add(ix.Action, kindIndex, fmt.Sprintf("%s %v", ix.Table, ix.Columns))
	}
	for _, v := range p.Views {
		for _, sink := range v.Sinks {
			add(sink.Action, kindProjector, sink.Projector)
		}
	}
	for _, o := range p.Objects {
		add(o.Action, kindObject, o.Name)
	}
	// The plan does not have what an earlier apply has begun, and what a projector has failed to build by itself.
	for _, p := range a.earlier {
		listed := slices.ContainsFunc(a.list, func(s wire.Step) bool { return s.Kind == kindProjector && s.Subject == p.Name() })
		if !listed && a.plan.Stage != plan.StagePrepare && (p.filling() || failedOwnBuild(p) != nil) {
			add(plan.Rebuild, kindProjector, p.Name())
		}
	}
	return a
}

// await submits a request and reports the progress until the request has ended.
func (a *applyProgress) await(ctx context.Context, q schedule.Request) error {
	done := a.steps.Submit(q)
	tick := time.NewTicker(a.every)
	defer tick.Stop()
	for {
		a.update()
		select {
		case err := <-done:
			return err
		case <-tick.C:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// set sets the state and the text of all parts of one kind and action.
func (a *applyProgress) set(kind string, action plan.Action, state wire.StepState, text string) {
	for i := range a.list {
		if s := &a.list[i]; s.Kind == kind && s.Action == action {
			s.State, s.Error = state, text
		}
	}
}

// update reports the present progress.
func (a *applyProgress) update() {
	now, failures := a.state.get(), a.steps.Failures()
	for i := range a.list {
		switch s := &a.list[i]; {
		case s.Kind == kindObject && (a.begun || a.plan.Stage == ""):
			setStep(s, true, now.object(s.Subject).isSettled(), failures[objectStepName(s.Subject)])
		case !a.begun && (a.plan.Stage == "" || s.State == wire.StepFailed):
		case s.Kind == kindTable && s.Action == plan.Add:
			a.updateTable(s, a.plan.Tables[i].OID)
		case s.Kind == kindColumn:
			setStep(s, true, !a.lacksColumn(s.Subject), nil)
		case !a.begun: // see showPrepared
		case s.Kind == kindIndex:
			done := !slices.ContainsFunc(now.views, func(v deployedView) bool { return v.wanted != nil && !v.indexed })
			setStep(s, true, done, failures[stepIndexes])
		case s.Kind == kindProjector:
			a.updateProjector(s, now, failures)
		}
	}
	a.report(slices.Clone(a.list))
}

// setStep sets the state of one part.
func setStep(s *wire.Step, running, done bool, err error) {
	s.Error, s.Retrying = "", ""
	s.Refused, _ = errors.AsType[*projectors.MissingError](err)
	switch {
	case errors.Is(err, sink.ErrBlocked):
		s.State, s.Retrying = wire.StepRunning, err.Error()
	case err != nil:
		s.State, s.Error = wire.StepFailed, err.Error()
	case done:
		s.State = wire.StepDone
	case running:
		s.State = wire.StepRunning
	}
}

func (a *applyProgress) updateTable(s *wire.Step, oid uint32) {
	loaded := a.stores.Mirror.Loaded(oid)
	if load := a.load(); !loaded && load.Total > 0 {
		s.Done, s.Total = load.Rows, load.Total
	}
	setStep(s, true, loaded, nil)
	for _, failing := range a.load().Failing {
		if !loaded && failing.Table == s.Subject {
			s.Retrying = failing.Error
		}
	}
}

func (a *applyProgress) updateProjector(s *wire.Step, now *state, failures map[string]error) {
	p := now.projector(s.Subject)
	switch {
	case s.Action == plan.Remove:
		left := slices.ContainsFunc(now.removed, func(left plan.Projector) bool { return left.Name == s.Subject })
		setStep(s, left, p == nil && !left, failures[retireName(s.Subject)])
	case p == nil:
		setStep(s, false, false, failures[stepAdd])
	case !slices.Contains(a.earlier, p) || p.filling():
		build := p.Status().Build
		if build != nil {
			s.Done, s.Total = build.Done, build.Total
		}
		setStep(s, build != nil, p.announced.Load(), cmp.Or(failures[buildName(s.Subject)], a.failedFirstBuild(p)))
	default:
		building, v := p.Status().Build != nil || a.steps.IsRunning(buildName(s.Subject)), now.view(p.view().Name())
		done := !building && v.wanted != nil && !v.needsBuild(p)
		if count := p.built.Load(); count != nil && (building || done) {
			s.Done, s.Total = count.done, count.total
		}
		setStep(s, building, done, failures[buildName(s.Subject)])
	}
	if p == nil || s.Action == plan.Remove || s.State == wire.StepDone || s.State == wire.StepFailed {
		return
	}
	if status := p.Status(); status.State == projectors.StateRetrying {
		s.Retrying = status.Error
	} else if status.Vectors != nil && status.Vectors.Error != "" {
		s.Retrying = status.Vectors.Error
	}
}

// showPrepared sets the parts of a prepared view's projectors.
func (a *applyProgress) showPrepared(status wire.PreparedView, failure error, builders []*runner) {
	for _, p := range builders {
		for i := range a.list {
			if s := &a.list[i]; s.Kind == kindProjector && s.Subject == p.Name() {
				setStep(s, true, status.State == preparedDone && a.plan.Stage == plan.StagePrepare, failure)
				if build := p.Status().Build; build != nil && status.State == preparedBuilding {
					s.Done, s.Total, s.Retrying = build.Done, build.Total, status.Why
				}
			}
		}
	}
}

// isLoading reports whether a table or a column of the plan is not loaded yet.
func (a *applyProgress) isLoading() bool {
	return slices.ContainsFunc(a.plan.Tables, func(t plan.TableChange) bool { return t.Action == plan.Add && !a.stores.Mirror.Loaded(t.OID) }) ||
		slices.ContainsFunc(a.plan.Columns, func(c plan.ObjectChange) bool { return a.lacksColumn(c.Name) }) || a.isReloading()
}

// addLetters adds the dead letters of the projectors that were built to their parts.
func (a *applyProgress) addLetters(ctx context.Context) (err error) {
	for i := range a.list {
		if s := &a.list[i]; s.Kind == kindProjector && s.Action != plan.Remove {
			s.DeadLetters = int64(a.stores.Letters.Count(s.Subject))
			if s.Reason, err = firstReason(ctx, a.stores.Letters, s.Subject); err != nil {
				return err
			}
		}
	}
	return nil
}

// filling reports whether a new table or fold is being loaded, or a new projector has no documents yet. The error names the new
// projectors that have stopped without documents.
func (a *applyProgress) filling() (bool, error) {
	if a.isLoading() || slices.ContainsFunc(a.state.get().tables.ofFolds(), func(s *row.Schema) bool { return isFoldFilling(a.plan, s, a.stores.Mirror) }) {
		return true, nil
	}
	var errs []error
	failures := a.steps.Failures()
	now := a.state.get()
	for _, p := range now.projectors() {
		if a.steps.IsRunning(buildName(p.Name())) || isOpening(p) {
			return true, nil
		}
		compared := func(tenant string) bool { return p.Stale().Paused[tenant] == "" }
		state := ownStatus(p).State
		if isHeld(p.duty) && slices.ContainsFunc(p.Stale().Branches, compared) && (state == projectors.StateRunning || state == projectors.StateWaiting) {
			return true, nil
		}
		if !p.filling() || failures[buildName(p.Name())] != nil {
			continue
		}
		err := a.failedFirstBuild(p)
		if err == nil {
			return true, nil
		}
		errs = append(errs, err)
	}
	return false, errors.Join(errs...)
}

// failedFirstBuild returns the error that has stopped an added projector before it had documents. It returns nil if
// the projector has not failed. It also returns nil while another build is due or running.
func (a *applyProgress) failedFirstBuild(p *runner) error {
	if !p.filling() || p.again.Load() || a.steps.IsRunning(buildName(p.Name())) {
		return nil
	}
	return failedOwnBuild(p)
}

// failedOwnBuild returns why a projector has given up a first build or a repair, or nil.
func failedOwnBuild(p *runner) error {
	switch s := p.Runner.Status(); {
	case s.State == projectors.StatePending && s.Refused != nil:
		return fmt.Errorf("%s: %w", p.Name(), s.Refused)
	case s.State == projectors.StateStopped && s.Error != "" && p.filling():
		return fmt.Errorf("%s: %s", p.Name(), s.Error)
	}
	return nil
}
