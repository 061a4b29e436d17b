package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/store/cluster"
	"github.com/lanternist/lanternist/views"
)

// buildPause is the time after which a failed build of indexes or of a generation may be repeated.
const buildPause = 30 * time.Second

// stepIndexes is the name of the step that builds indexes.
const stepIndexes = "build indexes"

// stepCompile is the name of the step of compileChanged.
const stepCompile = "compile views"

// compileChanged compiles the views of changed tables again.
func (r *reconciler) compileChanged(now *state) []schedule.Step {
	changed := now.filter(func(v deployedView) bool { return v.recompile })
	if len(changed) == 0 {
		return nil
	}
	return []schedule.Step{{
		Name: stepCompile, Locks: []string{lockViews},
		Run:    func(ctx context.Context) error { return r.compileAgain(ctx, changed, false) },
		Report: func(err error) { r.log.Warn("views of changed tables wait", "error", err) },
	}}
}

// compileAgain compiles views with the present tables and makes the results the wanted views. asked means that a person
// requested it. The error lists each view that fails, with the reason. The caller holds lockViews.
func (r *reconciler) compileAgain(ctx context.Context, list []deployedView, asked bool) error {
	defer r.pauses.update()
	defs, _ := r.acceptedViews() // a view that is not among them continues with the text that it has
	var errs []error
	for _, v := range list {
		now := r.state.update(func(next *state) {
			next.changeView(v.name, func(v *deployedView) { v.recompile = false })
		})
		if v = now.view(v.name); v.wanted == nil || len(v.projectors) == 0 {
			continue // it is being removed or added
		}
		if !asked && !r.pauses.needsCompiling(v, now) {
			continue // a table has changed again since the view was marked, and a person may have to decide
		}
		if !asked && now.tables.hasGuess(v.wanted) {
			continue // onTables marks the view again
		}
		compiled, err := r.compiler.compileNow(v.wanted, defs, now.tables)
		if err == nil && now.preparation != nil && r.runners.access != nil {
			err = r.runners.access.CheckDropped(compiled) // the last documents have the claims
		}
		served := v.projectors[0].view()
		if err == nil && !asked {
			err = checkDuringPreparation(r, now, served, compiled)
		}
		if err != nil {
			r.state.setChecked(served, now.tables, follow.Refusal(err, r.pauses.shorten))
			errs = append(errs, r.pauses.explainConflicts(served, err))
			continue
		}
		errs = append(errs, r.continueWith(ctx, compiled, now.tables, asked))
	}
	return errors.Join(errs...)
}

// continueWith makes a view that was compiled again the wanted one. If readers see its documents already, it accepts
// the tables at once, so that paused projectors resume.
func (r *reconciler) continueWith(ctx context.Context, v *views.View, tables tableSet, asked bool) error {
	was := r.state.get().view(v.Name())
	var err error
	if was.shows(v) {
		err = r.compiler.accept(ctx, v, tables)
	} else if asked || tables.follows {
		err = r.compiler.acceptNext(ctx, v)
	}
	if err != nil {
		return err
	}
	r.state.update(func(next *state) {
		next.changeView(v.Name(), func(now *deployedView) {
			now.notPromoted = ""
			if now.want(v); now.switching != nil || !now.follows(v) {
				now.switching = &tables
			}
		})
	})
	return nil
}

// buildIndexes makes the mirror build the indexes of the wanted views.
func (r *reconciler) buildIndexes(now *state) []schedule.Step {
	missing := now.filter(func(v deployedView) bool { return v.switching != nil && !v.indexed })
	if len(missing) == 0 {
		return nil
	}
	return []schedule.Step{{Name: stepIndexes, Pause: buildPause, Run: func(ctx context.Context) error {
		if err := r.definitions.ensureIndexes(ctx, missing); err != nil {
			r.state.endSwitches(missing...)
			return fmt.Errorf("build indexes: %w", err)
		}
		return nil
	}}}
}

// buildGenerations moves projectors to the wanted view, and replaces outdated generations. With views.auto_rebuild, it
// also builds the definitions that changed while the daemon did not run.
func (r *reconciler) buildGenerations(now *state) (due []schedule.Step) {
	for _, v := range now.views {
		for _, p := range v.projectors {
			switch {
			case !v.wants(p) || !isHeld(p.duty):
			case v.switching != nil && v.indexed && v.needsBuild(p):
				due = append(due, r.buildStep(v, p, v.wanted))
			case p.view().Outdated() && len(p.Paused()) == 0 && r.mayBuildConfigured(now, v, p):
				s := r.buildStep(v, p, p.Configured().View)
				s.Name, s.Background = "upgrade: "+s.Name, true
				due = append(due, s)
			case v.isRejected(p.view()) || v.isRejected(p.Configured().View): // a person has chosen the live generation
			case *r.cfg.Views.AutoRebuild && p.Outdated() && r.mayBuildConfigured(now, v, p):
				s := r.buildStep(v, p, p.Configured().View)
				s.Name, s.Background = "automatic "+s.Name, true // its result must not hide that of a switch
				due = append(due, s)
			}
		}
	}
	return due
}

// mayBuildConfigured reports whether a generation of the configured definition would stay, and not be replaced at once.
func (r *reconciler) mayBuildConfigured(now *state, v deployedView, p *runner) bool {
	return (v.switching == nil || p.Configured().View.Same(v.wanted)) && !r.awaitsUpgrade(p) &&
		(!now.tables.follows || !r.pauses.needsCompiling(v, now))
}

// awaitsUpgrade reports whether the automatic build of a projector must wait until all nodes have the same version. Two
// versions may compile one definition to different hashes, and would rebuild it in turn.
func (r *reconciler) awaitsUpgrade(p *runner) bool {
	other, found := r.otherVersion()
	if !found || p.view().Source() != p.Configured().View.Source() {
		return false
	}
	if !r.deferred.Swap(true) {
		r.log.Warn("view is built again when all nodes have the same version", "projector", p.Name(), "other", other.Name, "version", other.Version)
	}
	return true
}

// otherVersion is Placer.OtherVersion. It finds no node without a cluster.
func (r *reconciler) otherVersion() (_ cluster.Node, found bool) {
	if r.placer == nil {
		return cluster.Node{}, false
	}
	return r.placer.OtherVersion()
}

// buildName returns the name of the step that builds a generation of a projector.
func buildName(projector string) string { return "build " + projector }

// buildStep returns the step that makes a projector continue with a definition. It builds and promotes a generation,
// unless the live one has that definition. A failure ends the switch of the view: the next apply, or the next check of
// a changed table, begins another. After a projectors.MissingError, the table must change again for that.
func (r *reconciler) buildStep(v deployedView, p *runner, to *views.View) schedule.Step {
	return schedule.Step{
		Name: buildName(p.Name()), Locks: []string{generationsLock(p.Name())}, Pause: buildPause, Version: to.Hash() + to.Binding(),
		Obsolete: func() bool {
			now := r.state.get().view(v.name)
			return p.removed.Load() || now.switching != nil && !now.wanted.Same(to)
		},
		Run: func(ctx context.Context) error {
			defer r.pauses.update(p)
			for claimsWait(r.state.get(), p, to) {
				if err := backoff.Sleep(ctx, claimsPoll); err != nil {
					return err
				}
			}
			p.again.Store(false)
			def, err := r.definitions.redefined(p.sink, p.Definition().Store, to)
			if err == nil {
				p.built.Store(nil)
				err = p.Redefine(ctx, def, func(done, total int64) { p.built.Store(&buildCount{done, total}) })
			}
			if err == nil || errors.Is(err, projectors.ErrNotRunning) {
				return nil // if the live generation was lost meanwhile, the step is due again
			}
			if now := r.state.get().view(v.name); ctx.Err() == nil && now.switching != nil && now.wanted.Same(to) {
				if _, refused := errors.AsType[*projectors.MissingError](err); refused {
					r.state.update(func(next *state) {
						next.changeView(v.name, func(v *deployedView) { v.notPromoted = now.tableVersions(*now.switching) })
					})
				}
				r.state.endSwitches(now)
			}
			return err
		},
		Report: func(err error) {
			r.log.Error("changed definition not built", "projector", p.Name(), "view", v.name, "error", err, "hint", sink.Hint(err))
		},
	}
}

// acceptViews ends the switches of the views whose projectors all follow the wanted view.
func (r *reconciler) acceptViews(now *state) []schedule.Step {
	building := func(p *runner) bool { return p.again.Load() || r.steps.IsRunning(buildName(p.Name())) || isOpening(p) }
	switched := func(v deployedView) bool {
		return v.switching != nil && v.indexed && len(v.missingSinks()) == 0 && v.follows(v.wanted) && !slices.ContainsFunc(v.projectors, building)
	}
	if !slices.ContainsFunc(now.views, switched) {
		return nil
	}
	return []schedule.Step{{Name: "accept views", Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		defer r.pauses.update()
		list := r.state.get().filter(switched)
		for _, v := range list {
			if err := r.compiler.accept(ctx, v.wanted, *v.switching); err != nil {
				return err
			}
		}
		r.state.endSwitches(list...)
		r.tables.Look() // tables may have changed during the builds
		return r.recorder.record(ctx)
	}}}
}

// endSwitches ends the switches that views had, but not newer ones.
func (s *stateStore) endSwitches(list ...deployedView) {
	s.update(func(next *state) {
		for _, v := range list {
			next.changeView(v.name, func(now *deployedView) {
				if now.switching == v.switching {
					now.switching = nil
				}
			})
		}
	})
}
