package daemon

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// preparedView is the file of a view that is not in force yet. It is immutable.
type preparedView struct {
	file    *views.Definition
	view    *views.View // nil while the file does not fit
	problem string      // why it does not
	tried   string      // the tableSet.version with which it was last compiled
}

// preparedView returns the compiled definition of the preparation, or nil.
func (v deployedView) preparedView() *views.View {
	if v.prepared == nil {
		return nil
	}
	return v.prepared.view
}

// awaits reports whether a definition is the prepared or the wanted one.
func (v deployedView) awaits(def *views.View) bool {
	return v.preparedView() != nil && v.prepared.view.Same(def) || v.wanted != nil && v.wanted.Same(def)
}

// builders returns the projectors that build the prepared definition, and the sinks that have none yet.
func (r *reconciler) builders(v deployedView) (list []*runner, missing []string) {
	if v.preparedView() == nil {
		return nil, nil
	}
	all := slices.Concat(v.projectors, v.standbys)
	for _, sink := range r.stores.Sinks.Names().Of(v.prepared.view) {
		if i := slices.IndexFunc(all, func(p *runner) bool { return p.sink == sink }); i >= 0 {
			list = append(list, all[i])
		} else if !slices.Contains(v.sinks, sink) {
			missing = append(missing, sink)
		}
	}
	return list, missing
}

// compilePrepared compiles the prepared files whenever tables have changed. A definition stays if it still makes the
// same documents. Only a new view whose file a start has put in force needs no apply: it becomes wanted when it fits.
func compilePrepared(r *reconciler, now *state) (due []schedule.Step) {
	for _, v := range now.filter(func(v deployedView) bool { return v.prepared != nil }) {
		was := v.prepared
		if was.tried == now.tables.version() || was.view != nil && now.tables.hasGuess(was.view) {
			continue
		}
		due = append(due, schedule.Step{Name: "compile prepared " + v.name, Locks: []string{lockViews}, Run: func(context.Context) error {
			made := &preparedView{file: was.file, tried: now.tables.version()}
			switch view, err := r.compileFile(now, was.file); {
			case err != nil:
				made.problem = r.pauses.shorten(follow.Explain(err, follow.Union(now.tables.prepared, now.tables.configured)).Error())
			case view.Embedding() != nil && now.preparation != nil && slices.Contains(now.preparation.Embedders, view.Embedding().Embedder):
				made.problem = "its embedder changes with the next apply"
			case was.view != nil && view.Continues(was.view):
				made.view = was.view
			default:
				made.view = view
			}
			r.state.update(func(next *state) {
				next.changeView(v.name, func(v *deployedView) {
					switch {
					case v.prepared != was:
					case made.view != nil && v.wanted == nil && next.preparation == nil && next.coming == nil:
						v.want(made.view)
						v.prepared, v.unfit, v.sinks, v.switching = nil, made.view.Unfit(), r.stores.Sinks.Names().Of(made.view), new(now.tables)
					default:
						v.prepared = made
					}
				})
			})
			return nil
		}})
	}
	return due
}

// compileFile compiles a file that is not wanted yet with the tables of a state.
func (r *reconciler) compileFile(now *state, file *views.Definition) (*views.View, error) {
	list, err := r.compiler.compileViews(withPrecedents(now, r.stores.Registry, file), now.tables.of(now.tables.names))
	if err = cmp.Or(err, checkEmbeddings(cmp.Or(now.config, r.cfg), r.stores.Registry, list)); err != nil {
		return nil, err
	}
	if refusals := list[0].Refusals(); len(refusals) > 0 {
		return nil, refusals
	}
	return list[0], nil
}

// needsGeneration reports whether a projector cannot get a definition in place.
func needsGeneration(p *runner, def *views.View) bool {
	_, continues := def.Continuation(p.view())
	return !continues
}

// prepareName returns the name of the step that builds the prepared definition of a projector.
func prepareName(projector string) string { return "prepare " + projector }

// mayPromote is projectors.Config.Switch. A standby waits until an apply has adopted it.
func mayPromote(p *runner, def *views.View) (open bool, changed <-chan struct{}) {
	now, changed := p.state.watch()
	v := now.view(def.Name())
	dismissed := p.held.Load() == def && (v.wanted == nil || !v.wanted.Same(def)) // its step is about to be canceled
	if !slices.Contains(v.projectors, p) || dismissed {
		p.held.Store(def)
		return false, changed
	}
	if claimsWait(now, p, def) {
		later := make(chan struct{})
		time.AfterFunc(claimsPoll, func() { close(later) })
		return false, later
	}
	p.held.Store(nil)
	return true, changed
}

// buildPrepared builds the prepared definitions beside the live generations. A standby builds its first one by itself.
func buildPrepared(r *reconciler, now *state) (due []schedule.Step) {
	for _, v := range now.views {
		list, _ := r.builders(v)
		for _, p := range list {
			to := v.prepared.view
			if !isHeld(p.duty) || !hasDocuments(p) || !needsGeneration(p, to) {
				continue
			}
			due = append(due, schedule.Step{
				Name: prepareName(p.Name()), Background: true, Pause: buildPause, Version: v.prepared.tried,
				Obsolete: func() bool { return p.removed.Load() || !r.state.get().view(v.name).awaits(to) },
				Report:   func(err error) { r.log.Warn("definition not prepared", "projector", p.Name(), "error", err) },
				Run: func(ctx context.Context) error {
					def, err := r.definitions.redefined(p.sink, p.Definition().Store, to)
					if err = cmp.Or(err, r.definitions.index(ctx, to)); err == nil {
						err = p.Prepare(ctx, def, func(done, total int64) { p.built.Store(&buildCount{done, total}) })
					}
					if r.state.get().view(v.name).preparedView() != to {
						return nil // the step that has adopted it reports the result
					}
					return err
				},
			})
		}
	}
	return due
}

// keepStandbys gives the prepared definitions a projector in each sink that is new to them, and stops those that no
// definition needs. runners.create adopts the others.
func keepStandbys(r *reconciler, now *state) []schedule.Step {
	unneeded := func(v deployedView) []*runner {
		return slices.DeleteFunc(slices.Clone(v.standbys), func(p *runner) bool { return v.awaits(p.Configured().View) && !p.again.Load() })
	}
	isDue := func(v deployedView) bool {
		_, missing := r.builders(v)
		return len(missing)+len(unneeded(v)) > 0
	}
	if !slices.ContainsFunc(now.views, isDue) {
		return nil
	}
	return []schedule.Step{{Name: stepStandbys, Locks: []string{lockProjectors, lockViews}, Run: func(ctx context.Context) error {
		for _, v := range r.state.get().filter(isDue) {
			for _, p := range unneeded(v) {
				r.state.update(func(next *state) { removeStandby(next, p) })
				p.removed.Store(true)
				r.stores.Journal.Release(p.Name())
			}
			if err := r.addStandbys(ctx, r.state.get().view(v.name)); err != nil {
				return err
			}
		}
		return nil
	}}}
}

// stepStandbys is the name of the step of keepStandbys.
const stepStandbys = "prepare projectors"

func (r *reconciler) addStandbys(ctx context.Context, v deployedView) error {
	_, missing := r.builders(v)
	for _, sink := range missing {
		if err := r.definitions.index(ctx, v.prepared.view); err != nil {
			return err
		}
		p := r.runners.makeRunner(r.definitions.place(v.prepared.view, sink), true)
		p.replaces = v.shownProjectors()
		err := r.recorder.recordAndUpdate(ctx, func(next *state) {
			next.dropRemoved(p.Name())
			next.changeView(v.name, func(v *deployedView) { v.standbys = append(slices.Clip(v.standbys), p) })
		})
		if err != nil {
			r.stores.Journal.Release(p.Name())
			return err
		}
	}
	return nil
}

// removeStandby makes a standby a removed projector, unless it has found the kept documents of an earlier view.
func removeStandby(s *state, p *runner) {
	s.changeView(p.view().Name(), func(v *deployedView) { v.standbys = without(v.standbys, p) })
	if !hasDocuments(p) && s.projector(p.Name()) == nil {
		s.removed = append(slices.Clip(s.removed), plan.Describe(p.view(), p.sink))
	}
}

// The states of wire.PreparedView.
const (
	preparedWaiting  = "waiting"
	preparedBuilding = "building"
	preparedDone     = "prepared"
	preparedFailed   = "failed"
)

// statusOfPrepared returns how far a prepared view is. It is built once it has what was committed before a position.
func (r *reconciler) statusOfPrepared(now *state, v deployedView, lsn pglogrepl.LSN, allowMissing bool) (wire.PreparedView, error) {
	status := wire.PreparedView{View: v.name, State: preparedDone}
	list, missing := r.builders(v)
	failures := r.steps.Failures()
	var failure error
	switch {
	case v.prepared.tried != now.tables.version():
		status.State = preparedBuilding
	case v.prepared.view == nil:
		status.State, status.Why = preparedWaiting, v.prepared.problem
	case len(missing) > 0:
		status.State, failure = preparedBuilding, failures[stepStandbys]
	}
	for _, p := range list {
		built, err := failures[prepareName(p.Name())], error(nil)
		switch w := waitingOf(p); {
		case w != nil && w.View.Same(v.prepared.view) && w.LSN >= lsn:
			if !allowMissing {
				err = w.Refusal
			}
		case hasDocuments(p) && !needsGeneration(p, v.prepared.view):
		case errors.Is(built, projectors.ErrNotRunning), !hasDocuments(p) && len(p.Paused()) > 0:
			status.State, status.Why = preparedWaiting, "projector "+p.Name()+" does not run, so the next apply builds it"
		default:
			status.State, status.Why, err = preparedBuilding, p.Status().Error, built
			if slices.Contains(v.standbys, p) && !p.again.Load() {
				err = cmp.Or(err, failedOwnBuild(p))
			}
		}
		failure = errors.Join(failure, err)
	}
	if failure != nil {
		status.State, status.Why = preparedFailed, r.pauses.shorten(failure.Error())
	}
	return status, failure
}

// describePreparation returns wire.Status.Preparation.
func (r *reconciler) describePreparation() *wire.Preparation {
	now := r.state.get()
	if now.preparation == nil {
		return nil
	}
	described := &wire.Preparation{Since: now.preparation.Since, Views: []wire.PreparedView{}}
	for _, v := range now.filter(func(v deployedView) bool { return v.prepared != nil }) {
		status, _ := r.statusOfPrepared(now, v, 0, false) // it has the error's text
		described.Views = append(described.Views, status)
	}
	slices.SortFunc(described.Views, func(a, b wire.PreparedView) int { return cmp.Compare(a.View, b.View) })
	return described
}
