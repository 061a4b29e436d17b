package daemon

import (
	"context"
	"slices"

	"github.com/lanternist/lanternist/daemon/schedule"
)

// runLock returns the lock that is held while a projector runs.
func runLock(projector string) string { return "run " + projector }

// generationsLock returns the lock that is held while the generations of a projector are changed.
func generationsLock(projector string) string { return "generations " + projector }

// stepAdd is the name of the step that adds projectors.
const stepAdd = "add projectors"

// addProjectors creates a projector for each view that is new, or new in a sink.
func (r *reconciler) addProjectors(now *state) []schedule.Step {
	if !slices.ContainsFunc(now.views, deployedView.needsProjectors) {
		return nil
	}
	return []schedule.Step{{Name: stepAdd, Locks: []string{lockProjectors, lockViews}, Run: func(ctx context.Context) error {
		added, err := r.runners.create(ctx, true)
		for _, p := range added {
			r.log.Info("projector added", "projector", p.Name())
			r.runners.serving(p.view().Name())
		}
		return err
	}}}
}

// runProjectors runs each projector until it is removed. One with a fatal error stops alone and waits for a rebuild.
func (r *reconciler) runProjectors(now *state) (due []schedule.Step) {
	for _, p := range append(now.projectors(), now.standbys()...) {
		if awaitsReplaced(p) || !isHeld(p.duty) {
			continue
		}
		lock, ended := runLock(p.Name()), func() bool { return false }
		if p.duty != nil {
			ended = p.duty.Tenure()
		}
		obsolete := func() bool { return p.removed.Load() || ended() }
		due = append(due, schedule.Step{Name: lock, Locks: []string{lock}, Background: true, Obsolete: obsolete, Run: p.Serve})
	}
	return due
}

// removeProjectors takes the projectors that are no longer wanted out of the state and the API, and then stops them.
func (r *reconciler) removeProjectors(now *state) []schedule.Step {
	if len(now.removable()) == 0 {
		return nil
	}
	return []schedule.Step{{Name: "remove projectors", Locks: []string{lockProjectors}, Run: func(context.Context) error {
		for _, p := range r.state.get().removable() {
			r.state.update(func(next *state) { next.removeProjector(p) })
			r.runners.serving(p.view().Name())
			p.removed.Store(true)
			r.log.Info("projector removed", "projector", p.Name())
		}
		return nil
	}}}
}

// removable returns the projectors that can be removed. It returns none while a wanted view lacks indexes or
// projectors, so that a change that fails there deletes nothing.
func (s *state) removable() (list []*runner) {
	for _, v := range s.views {
		if v.wanted != nil && (!v.indexed || len(v.missingSinks()) > 0) {
			return nil
		}
		list = append(list, v.unwanted()...)
	}
	return list
}

// retireName returns the name of the step that deletes what a removed projector has left.
func retireName(projector string) string { return "retire " + projector }

// retireRemoved deletes what removed projectors have left.
func (r *reconciler) retireRemoved(now *state) (due []schedule.Step) {
	for _, p := range now.removed {
		if _, missing := r.builders(now.view(p.View)); slices.Contains(append(missing, now.view(p.View).sinks...), p.Sink) {
			continue // it is being added again
		}
		if now.view(p.View).phase() == phaseMissing || !isHeld(r.runners.dutyOf(p.View)) {
			continue
		}
		due = append(due, schedule.Step{
			Name: retireName(p.Name), Locks: []string{lockProjectors, runLock(p.Name), generationsLock(p.Name)},
			Run:    func(ctx context.Context) error { return r.runners.retire(ctx, p, now.keepData) },
			Report: r.reportLeftover,
		})
	}
	return due
}
