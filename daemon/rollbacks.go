package daemon

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// isRejected reports whether the view was rolled back from a definition.
func (v deployedView) isRejected(def *views.View) bool {
	return v.rejected.Source != "" && v.rejected.Source == def.Source()
}

// servedInstead returns the definition that all sinks serve in place of the wanted one. It returns nil if they have
// none in common, or if a changed file is being applied.
func (v deployedView) servedInstead(now *state) *views.View {
	if v.wanted == nil || len(v.projectors) == 0 || now.applying || v.switching != nil && v.wanted.Source() != v.accepted.Source {
		return nil
	}
	served := v.projectors[0].view()
	differs := func(p *runner) bool { return !isHeld(p.duty) || p.view().Source() != served.Source() }
	if served.Source() == v.wanted.Source() || slices.ContainsFunc(v.projectors, differs) {
		return nil
	}
	return served
}

// findRollbacks stores the rollbacks that only the sinks show: those of other nodes and earlier releases, and those
// that a crash has interrupted.
func findRollbacks(r *reconciler, now *state) (due []schedule.Step) {
	for _, v := range now.views {
		chosen := func(p *runner) bool {
			return v.isRejected(p.view()) || p.RolledBack() && p.Configured().View.Source() == v.wanted.Source()
		}
		if v.switching == nil && v.servedInstead(now) != nil && slices.ContainsFunc(v.projectors, chosen) {
			due = append(due, r.runners.wantServed(v.name))
		}
	}
	return due
}

// wantServed returns the step that begins or ends a rollback. It makes the served definition the wanted and accepted
// one, so that this one follows migrations.
func (rs *runners) wantServed(view string) schedule.Step {
	return schedule.Step{Name: "store rollback of " + view, Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		now := rs.state.get()
		v := now.view(view)
		served := v.servedInstead(now)
		if served == nil {
			return nil
		}
		a := acceptance{Source: served.Source(), Tables: DefinitionIDs(served), Aliases: served.Aliases(), Seen: v.accepted.Seen, Rejected: v.rejected}
		if v.isRejected(served) {
			a.Rejected = shared.Rejected{}
		} else if a.Rejected.Source == "" {
			a.Rejected = shared.Rejected{Source: v.wanted.Source(), Names: v.wanted.Names(rs.stores.Registry), Sinks: v.sinks}
		}
		if err := rs.compiler.storeAcceptance(ctx, view, a); err != nil {
			return err
		}
		rs.state.update(func(next *state) {
			next.changeView(view, func(v *deployedView) {
				v.wanted, v.indexed, v.rejected, v.switching, v.checked = served, true, a.Rejected, nil, ""
				if a.Rejected.Source == "" && !v.follows(served) {
					v.switching = &now.tables // builds nothing, but the next rebuild uses this definition
				}
			})
		})
		rs.pauses.update()
		return nil
	}}
}

// switchTo runs a rebuild or rollback. If that changes the definition, it stores this before another build can begin.
func (rs *runners) switchTo(ctx context.Context, p *runner, run func() error) error {
	was := p.view()
	if err := run(); err != nil || p.view().Source() == was.Source() || rs.state.get().view(was.Name()).wanted == nil {
		return err // only the leader has wanted views
	}
	return rs.steps.Do(ctx, rs.wantServed(was.Name()))
}

// rebuild builds another generation. After a rollback, that has the definition of the view's file.
func (rs *runners) rebuild(ctx context.Context, p *runner, progress projectors.Progress) error {
	now, was := rs.state.get(), p.view()
	v := now.view(was.Name())
	if v.rejected.Source == "" {
		return p.Runner.Rebuild(ctx, progress)
	}
	def, err := rs.definitions.ofText(ctx, rs.compiler, p, v.rejected.Source)
	if err != nil {
		return fmt.Errorf("rebuild %s from the view's file: %w", p.Name(), err)
	}
	err = rs.switchTo(ctx, p, func() error { return p.Redefine(ctx, def, progress) })
	if err == nil && def.View.Same(was) { // Redefine has built nothing
		return p.Runner.Rebuild(ctx, progress)
	}
	return err
}

// undoneRollbacks returns a warning for each view that was rolled back from the definition that its file still has.
func undoneRollbacks(now *state, t *target) (warnings []string) {
	for _, p := range now.projectors() {
		left := p.Configured().View
		if slices.ContainsFunc(t.defs, func(d *views.Definition) bool { return d.Source() == now.view(left.Name()).rejected.Source }) ||
			p.RolledBack() && slices.ContainsFunc(t.wanted.Projectors, func(w plan.Projector) bool { return w.Name == p.Name() && w.Hash == left.Hash() }) {
			warnings = append(warnings, fmt.Sprintf("this undoes the rollback of %s, because its file has the newer definition; "+
				"to keep the rollback, put the older one into the file", left.Name()))
		}
	}
	return slices.Compact(warnings)
}
