package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/views"
)

// onDefinition is called with each new definition before a row of it is stored. Views that do not fit it are then
// paused in time.
func (d *Deployment) onDefinition(s *row.Schema) {
	captured := false
	d.state.update(func(next *state) {
		if _, captured = next.tables.latest[s.OID]; captured {
			next.tables = next.tables.withNew(s)
		}
	})
	if captured {
		d.updatePauses()
	}
}

// onGone is called by Tables.Watch with tables that no longer exist, before others with their names are captured.
func (d *Deployment) onGone(tables []ingest.TableState) {
	d.state.update(func(next *state) {
		for _, t := range tables {
			next.tables = next.tables.withGone(t.OID)
		}
	})
	d.updatePauses()
}

// onTables is called by Tables.Watch with all captured tables each time it has looked at the source. It marks the views
// that reconcile is to compile again.
func (r *reconciler) onTables(tables []ingest.TableState) {
	stale := false
	r.state.update(func(next *state) {
		next.tables, stale = next.tables.observed(tables)
		for _, v := range next.views {
			if !stale && r.needsCompiling(v, next) {
				next.changeView(v.name, func(v *deployedView) { v.recompile = true })
			}
		}
	})
	if stale {
		r.tables.Look()
	}
	r.updatePauses()
	r.steps.wake()
}

// needsCompiling reports whether a view is to be compiled with the present tables. During a switch, only a change since
// its beginning counts.
func (d *Deployment) needsCompiling(v deployedView, now *state) bool {
	if v.switching != nil {
		return v.switching.definitions(v.wanted) != now.tables.definitions(v.wanted) && d.tablesChanged(v.wanted, now)
	}
	if v.notPromoted != "" && v.wanted != nil && v.notPromoted == v.tableVersions(now.tables) {
		return false // another build would be refused, too
	}
	return slices.ContainsFunc(v.projectors, func(p *runner) bool {
		// After a crash between a promotion and its acceptance, only the configured view still has the old tables.
		served, configured := p.view(), p.Configured().View
		return d.tablesChanged(served, now) || configured.Source() == served.Source() && d.tablesChanged(configured, now)
	})
}

// tablesChanged reports whether a table of a view has changed since the view was compiled or checked. It is false for a
// view that waits for `lanternist schemas ack` or `lanternist apply`.
func (d *Deployment) tablesChanged(v *views.View, now *state) bool {
	reasons, open := d.conflictsWith(v, now, now.tables.latest) // a table that is not captured yet cannot be built from
	unchecked := !now.tables.areUnchanged(v) && now.view(v.Name()).checked != now.tables.definitions(v)
	return !open && (len(reasons) > 0 || unchecked)
}

// setChecked records that a view continues with the tables, or why it cannot be compiled with them. A table that has
// changed since is examined again.
func (d *Deployment) setChecked(v *views.View, tables tableSet, refusal string) {
	d.state.update(func(next *state) {
		next.changeView(v.Name(), func(now *deployedView) { now.checked, now.refusal = tables.definitions(v), refusal })
	})
}

// Acknowledge implements httpapi.Schemas.
func (n *Daemon) Acknowledge(ctx context.Context, name string) ([]string, error) {
	return n.reconciler.acknowledge(ctx, name)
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
	done := r.steps.submit(request{step: step{name: "acknowledge", locks: []string{lockViews}, run: func(ctx context.Context) error {
		if err := r.captureSuccessor(ctx, name); err != nil {
			return err
		}
		r.steps.endPauses()
		return r.compileAgain(ctx, users, true)
	}}})
	select {
	case err := <-done:
		return paused, err
	case <-ctx.Done():
		return paused, context.Cause(ctx)
	}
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

// resolveTables finds captured tables that have another name now, or no longer exist. The daemon starts nevertheless,
// and the views of these tables are paused.
func (d *Deployment) resolveTables(ctx context.Context) error {
	since, err := ingest.CapturedSince(ctx, d.Control)
	if err != nil || len(since) == 0 {
		return err
	}
	conn, err := cdc.Connect(ctx, d.sourceConfig())
	if err != nil {
		return fmt.Errorf("look at the source: %w", err)
	}
	defer conn.Close(context.WithoutCancel(ctx))
	var names []string
	for _, name := range d.cfg.Source.Tables {
		now, err := cdc.CurrentName(ctx, conn, name, d.hadName(name))
		if err != nil {
			return fmt.Errorf("look at the source: %w", err)
		}
		if now != name {
			d.log.Warn("captured table has another name, or is gone", "table", name, "now", now)
		}
		if now != "" && !slices.Contains(names, now) {
			names = append(names, now)
		}
	}
	if len(names) > 0 {
		d.state.update(func(next *state) { next.tables.names = names })
	}
	return nil
}

// hadName returns the OIDs of the tables that ever had a name while they were captured.
func (d *Deployment) hadName(name string) (oids []uint32) {
	for _, latest := range d.Registry.Tables() {
		if slices.ContainsFunc(d.Registry.Versions(latest.OID), func(s *row.Schema) bool { return s.QualifiedName() == name }) {
			oids = append(oids, latest.OID)
		}
	}
	return oids
}

// dropKnownProblems removes problems of captured tables from a report. They only keep these tables from being followed,
// so the daemon runs and logs them.
func (d *Deployment) dropKnownProblems(ctx context.Context, report *cdc.Report) error {
	since, err := ingest.CapturedSince(ctx, d.Control)
	if err != nil {
		return err
	}
	for _, s := range report.Tables {
		if _, captured := since[s.OID]; !captured {
			return nil
		}
	}
	report.Problems = slices.DeleteFunc(report.Problems, func(p cdc.Problem) bool {
		if p.Code != "table-key" && p.Code != "replica-identity" {
			return false
		}
		d.log.Warn("captured table cannot be followed", "why", p.What, "fix", p.Fix)
		return true
	})
	return nil
}
