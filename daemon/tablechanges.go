package daemon

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// onTables is called by Tables.Watch with all captured tables each time it has looked at the source. It marks the views
// that reconcile is to compile again.
func (r *reconciler) onTables(tables []ingest.TableState) {
	stale := false
	r.state.update(func(next *state) {
		next.tables, stale = next.tables.observed(tables)
		if next.tables.follows {
			for _, oid := range follow.OfDroppedSchemas(tables, r.stores.Registry) {
				next.tables.replaced[oid] = true // observed has copied the map
			}
		}
		for _, v := range next.views {
			if !stale && r.pauses.needsCompiling(v, next) {
				next.changeView(v.name, func(v *deployedView) { v.recompile = true })
			}
		}
	})
	if stale {
		r.tables.Look()
	}
	r.pauses.update()
	for _, p := range r.state.get().projectors() {
		if len(p.Paused()) == 0 {
			p.intact.Store(new(time.Now()))
		}
	}
	r.steps.Wake()
}

// setChecked records that a view continues with the tables, or why it cannot be compiled with them. A table that has
// changed since is examined again.
func (s *stateStore) setChecked(v *views.View, tables tableSet, refusal follow.Pauses) {
	s.update(func(next *state) {
		next.changeView(v.Name(), func(now *deployedView) { now.checked, now.refusal = tables.definitions(v), refusal })
	})
}

// acknowledge makes the views of a table continue with its present definition, and returns their projectors that were
// paused. It does not wait for builds. The work continues if the context ends.
func (r *reconciler) acknowledge(ctx context.Context, name string) (paused []string, err error) {
	now := r.state.get()
	uses := func(p *runner) bool { return now.tables.isUsedBy(p.view(), name) }
	for _, p := range now.projectors() {
		if uses(p) && len(p.Paused()) > 0 {
			paused = append(paused, p.Name())
		}
	}
	users := now.filter(func(v deployedView) bool { return slices.ContainsFunc(v.projectors, uses) })
	return paused, r.steps.Do(ctx, schedule.Step{Name: "acknowledge", Locks: []string{lockViews}, Run: func(ctx context.Context) error {
		if err := r.captureSuccessor(ctx, name); err != nil {
			return err
		}
		r.steps.EndPauses()
		return r.compileAgain(ctx, users, true)
	}})
}

// captureSuccessor captures the table that has a name now if another captured table had it before.
func (r *reconciler) captureSuccessor(ctx context.Context, name string) error {
	var found []*row.Schema
	now := r.state.get().tables
	for _, s := range now.successors {
		if s.QualifiedName() == name && now.latest[s.OID] == nil {
			found = append(found, s)
		}
	}
	if len(found) == 0 {
		return nil
	}
	tables, err := r.tables.Add(ctx, cdc.TableNames(found))
	if err != nil {
		return err
	}
	r.state.update(func(next *state) { next.tables = next.tables.with(tables...) })
	return nil
}
