package daemon

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// apply makes a configuration the target, and waits until the deployment has reached it or a step has failed. Only one
// apply may run at a time. If its context ends, the steps continue. The plan is only used for the progress: all steps
// look at the present state. objectSet.setTarget has set the target of objects before.
func (r *reconciler) apply(ctx context.Context, t *target, o plan.Options, progress *applyProgress) error {
	r.state.update(func(next *state) { next.applying = true })
	defer r.steps.Wake()
	defer r.columns.endApply()
	defer r.state.update(func(next *state) {
		next.applying = false
		t.endComing(next)
		for _, v := range next.views {
			next.changeView(v.name, func(v *deployedView) { v.allowMissing = false })
		}
	})
	defer progress.update()

	if err := r.openTarget(ctx, t, progress); err != nil {
		return err
	}
	err := progress.await(ctx, schedule.Request{Name: "set target", Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		return r.setTarget(ctx, t, o)
	}})
	if err != nil {
		return err
	}
	progress.begun = true
	if err := r.awaitTarget(ctx, progress); err != nil {
		return err
	}
	return r.finishApply(ctx, progress)
}

// openTarget opens the sinks of a target, and captures its tables.
func (r *reconciler) openTarget(ctx context.Context, t *target, progress *applyProgress) error {
	progress.set(kindTable, plan.Add, wire.StepRunning, "")
	err := progress.await(ctx, schedule.Request{Name: "capture tables", Locks: []string{lockTables}, Run: func(ctx context.Context) error {
		if err := r.runners.recordRules(ctx, false); err != nil {
			return err
		}
		if err := r.stores.Sinks.Open(t.sinks, r.log); err != nil {
			return err
		}
		return r.captureTables(ctx, t)
	}})
	if err != nil {
		progress.set(kindTable, plan.Add, wire.StepFailed, err.Error())
	}
	return err
}

// endComing records that a target is set, or never will be. It may only be called within stateStore.update.
func (t *target) endComing(s *state) {
	if s.coming == t {
		s.coming = nil
	}
}

// setTarget adds and changes the wanted folds. Then it compiles the views of a configuration with the present tables, and
// makes them and the names of the tables the target. The caller holds lockViews.
func (r *reconciler) setTarget(ctx context.Context, t *target, o plan.Options) error {
	if err := putFolds(ctx, r.host, func() { r.pauses.update() }); err != nil {
		return err
	}
	now := r.state.get()
	tables := now.tables
	fresh, err := views.Compile(withPrecedents(now, r.stores.Registry, t.waiting.fitting(t.defs)...), t.existing(tables.of(t.names)))
	if err != nil {
		return err
	}
	compiled := now.keepServed(fresh)
	for _, v := range compiled {
		if !now.view(v.Name()).shows(v) {
			if err := r.compiler.acceptNext(ctx, v); err != nil {
				return err
			}
		}
	}
	isGone := func(v deployedView) bool { return t.waiting[v.name] == nil && compiledOf(compiled, v.name) == nil }
	for _, v := range now.filter(isGone) {
		if !o.KeepData { // a start deletes the documents of a view only if it has no acceptance
			if err := r.compiler.forget(ctx, v.name); err != nil {
				return err
			}
		}
	}
	sinks := r.stores.Sinks.Names()
	r.steps.ForgetResults()
	r.state.update(func(next *state) {
		next.tables.names, next.tables.configured, next.keepData = follow.Union(t.names, t.awaited), t.sinks.Source.Tables, o.KeepData
		next.tables.awaited = t.awaited
		next.tables.applies++
		setPreparation(next, nil, nil)
		t.endComing(next)
		next.setUnfit(fresh)
		for _, v := range next.views {
			next.changeView(v.name, func(v *deployedView) {
				if v.missing = false; t.waiting[v.name] == nil {
					v.rejected = shared.Rejected{}
				}
				if isGone(*v) {
					v.wanted, v.sinks, v.switching = nil, nil, nil
				}
			})
		}
		for _, v := range compiled {
			next.changeView(v.Name(), func(now *deployedView) {
				now.want(v)
				now.sinks, now.switching = sinks.Of(v), &tables
				for _, p := range now.projectors {
					p.ForgetRefusal()
					p.again.Store(now.wants(p) && failedOwnBuild(p) != nil)
				}
				now.notPromoted, now.allowMissing = "", o.AllowMissing && next.applying && now.unfinished()
			})
		}
	})
	for _, v := range now.filter(func(v deployedView) bool { return v.phase() == phaseMissing && !isGone(v) }) {
		r.runners.serving(v.name)
	}
	r.pauses.update()
	if len(t.waiting)+len(t.awaited) > 0 {
		r.tables.Look()
	}
	return nil
}

// awaitTarget waits until no step is due, the new tables are loaded, and the new projectors have documents. It returns
// the errors of the steps and projectors that have failed. It keeps waiting for a step that is only blocked.
func (r *reconciler) awaitTarget(ctx context.Context, progress *applyProgress) error {
	idle := schedule.Request{Name: "await target", Run: func(context.Context) error { return nil }, WhenIdle: true}
	tick := time.NewTicker(progress.every)
	defer tick.Stop()
	// The end of a first build can make more steps due, so the last wait begins after it.
	for filled := false; ; {
		if err := progress.await(ctx, idle); err != nil {
			return err
		}
		filling, err := progress.filling()
		failures := r.steps.Failures()
		if len(progress.plan.Waiting) > 0 {
			delete(failures, stepCompile) // the plan has named the views that do not fit
		}
		filling = filling || r.placer != nil && r.placer.Moving()
		for _, failure := range failures {
			filling = filling || errors.Is(failure, sink.ErrBlocked)
		}
		if filled && !filling {
			for _, name := range slices.Sorted(maps.Keys(failures)) {
				err = errors.Join(err, failures[name])
			}
			return err
		}
		if filled = !filling; filling {
			select {
			case <-tick.C:
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		}
	}
}

// finishApply releases the tables that the target does not have, and updates the record.
func (r *reconciler) finishApply(ctx context.Context, progress *applyProgress) error {
	progress.set(kindTable, plan.Remove, wire.StepRunning, "")
	note := ""
	err := progress.await(ctx, schedule.Request{Name: "finish apply", Locks: []string{lockTables}, Run: func(ctx context.Context) (err error) {
		note, err = r.release(ctx)
		return errors.Join(err, r.recorder.record(ctx))
	}})
	if err != nil {
		progress.set(kindTable, plan.Remove, wire.StepFailed, err.Error())
		return err
	}
	progress.set(kindTable, plan.Remove, wire.StepDone, note)
	return progress.addLetters(ctx)
}
