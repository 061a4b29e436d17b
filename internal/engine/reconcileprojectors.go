package engine

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/plan"
)

// runLock returns the lock that is held while a projector runs.
func runLock(projector string) string { return "run " + projector }

// generationsLock returns the lock that is held while the generations of a projector are changed.
func generationsLock(projector string) string { return "generations " + projector }

// stepAdd is the name of the step that adds projectors.
const stepAdd = "add projectors"

// addProjectors creates a projector for each view that is new, or new in a sink.
func (r *reconciler) addProjectors(now *state) []step {
	if !slices.ContainsFunc(now.views, deployedView.needsProjectors) {
		return nil
	}
	return []step{{name: stepAdd, locks: []string{lockProjectors, lockViews}, run: func(ctx context.Context) error {
		added, err := r.createProjectors(ctx, true)
		for _, p := range added {
			r.log.Info("projector added", "projector", p.Name())
			r.serving(p.view().Name())
		}
		return err
	}}}
}

// createProjectors adds the missing projectors to the record, and then to the state. So the next process knows of them
// if they create anything. running means that the daemon runs.
func (d *Deployment) createProjectors(ctx context.Context, running bool) (_ []*runner, err error) {
	if !running {
		if err := d.resumeMoves(ctx); err != nil {
			return nil, err
		}
	}
	now := d.state.get()
	var added []*runner
	defer func() {
		for _, p := range added {
			if err != nil {
				d.Journal.Release(p.Name())
			}
		}
	}()
	for _, v := range now.filter(deployedView.needsProjectors) {
		replaced := slices.DeleteFunc(slices.Clone(v.projectors), func(p *runner) bool { return !p.resumed && !p.hasDocuments() })
		for _, sink := range v.missingSinks() {
			p, err := d.makeRunner(d.place(v.wanted, sink), running || len(replaced) > 0)
			if err != nil {
				return nil, err
			}
			p.replaces = replaced
			added = append(added, p)
			if d.updatePauses(p); len(p.Paused()) > 0 {
				continue
			}
			if err := d.acceptDefinitions(ctx, v.wanted, now.tables); err != nil {
				return nil, err
			}
		}
	}
	err = d.recordAndUpdate(ctx, func(next *state) {
		for _, p := range added {
			next.dropRemoved(p.Name()) // it continues with the documents of an earlier view of its name, or retires them
			next.changeView(p.view().Name(), func(v *deployedView) { v.projectors = append(slices.Clip(v.projectors), p) })
		}
	})
	if err != nil {
		return nil, err
	}
	if running {
		d.updatePauses() // a table may have changed meanwhile
	}
	return added, nil
}

// runProjectors runs each projector until it is removed. One with a fatal error stops alone and waits for a rebuild.
func (r *reconciler) runProjectors(now *state) (due []step) {
	for _, p := range now.projectors() {
		if p.awaitsReplaced() {
			continue
		}
		lock := runLock(p.Name())
		due = append(due, step{name: lock, locks: []string{lock}, background: true, obsolete: p.removed.Load, run: p.Serve})
	}
	return due
}

// removeProjectors takes the projectors that are no longer wanted out of the state and the API, and then stops them.
func (r *reconciler) removeProjectors(now *state) []step {
	if len(now.removable()) == 0 {
		return nil
	}
	return []step{{name: "remove projectors", locks: []string{lockProjectors}, run: func(context.Context) error {
		for _, p := range r.state.get().removable() {
			r.state.update(func(next *state) { next.removeProjector(p) })
			r.serving(p.view().Name())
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
func (r *reconciler) retireRemoved(now *state) (due []step) {
	for _, p := range now.removed {
		if slices.Contains(now.view(p.View).sinks, p.Sink) {
			continue // it is being added again
		}
		due = append(due, step{
			name: retireName(p.Name), locks: []string{lockProjectors, runLock(p.Name), generationsLock(p.Name)},
			run:    func(ctx context.Context) error { return r.retire(ctx, p, now.keepData) },
			report: r.reportLeftover,
		})
	}
	return due
}

// retire deletes the documents of a removed projector, unless they are to be kept, and its dead letters.
func (r *reconciler) retire(ctx context.Context, p plan.Projector, keep bool) error {
	r.Journal.Release(p.Name)
	switch sink := r.Sinks.Find(p.Sink); {
	case keep:
	case sink == nil:
		r.log.Warn("documents of a removed view stay where they are: their sink is not configured any more", "view", p.View, "sink", p.Sink)
	default:
		if err := r.dropOwn(ctx, sink, p.View); err != nil {
			return fmt.Errorf("retire %s: %w", p.Name, err)
		}
	}
	_, err := r.Letters.DiscardAll(ctx, deadletter.Filter{View: p.View}, func(l *deadletter.Letter) bool {
		return l.Projector == p.Name || strings.HasPrefix(l.Projector, p.Name+"-g")
	}, nil)
	if err != nil {
		return fmt.Errorf("discard dead letters of %s: %w", p.Name, err)
	}
	if err := r.recordAndUpdate(ctx, func(next *state) { next.dropRemoved(p.Name) }); err != nil {
		return err
	}
	r.log.Info("view retired", "view", p.View, "sink", p.Sink, "documents_kept", keep)
	return nil
}
