package daemon

import (
	"context"
	"slices"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/processes"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/views/plan"
)

// wantedFolds returns the folds among objects.
func wantedFolds(objects []deployedObject) (all []*envelopes.Fold) {
	for _, o := range objects {
		if o.wanted == nil {
			continue
		}
		if f, ok := o.wanted.Value.(*envelopes.Fold); ok {
			all = append(all, f)
		}
	}
	return all
}

// putFolds adds and changes the wanted folds, and puts their tables into the state. It calls pause before a table gets
// rows that its views may not fit. The caller holds lockViews.
func putFolds(ctx context.Context, h *host, pause func()) error {
	for _, f := range wantedFolds(h.state.get().objects) {
		if err := h.folds.Put(ctx, f, h.pump.Do, func(s *row.Schema) {
			h.state.update(func(next *state) { next.tables = next.tables.with(s) })
			pause()
		}); err != nil {
			return err
		}
	}
	return nil
}

// isFoldFilling reports whether a plan adds or changes the fold of a table, and the table is not complete yet.
func isFoldFilling(p *plan.Plan, table *row.Schema, m *mirror.Mirror) bool {
	return !m.Loaded(table.OID) && slices.ContainsFunc(p.Objects, func(o plan.ObjectChange) bool {
		return o.Name == events.FoldPrefix+table.Name && o.Action != plan.Remove
	})
}

// removeFolds removes the folds that are no longer configured, with their tables.
func removeFolds(r *reconciler, now *state) (due []schedule.Step) {
	h := r.host
	for _, table := range now.tables.ofFolds() {
		if now.needsFold(table) {
			continue
		}
		due = append(due, schedule.Step{Name: "remove fold " + table.Name, Locks: []string{lockViews}, Run: func(ctx context.Context) error {
			if h.state.get().needsFold(table) { // the target has changed since the step was due
				return nil
			}
			if err := h.folds.Remove(ctx, table.Name, h.pump.Do); err != nil {
				return err
			}
			h.state.update(func(next *state) { next.tables = next.tables.without(table.OID) })
			return nil
		}})
	}
	return due
}

// needsFold reports whether the fold of a table is configured, or a process or a view still uses it.
func (s *state) needsFold(table *row.Schema) bool {
	return s.object(events.FoldPrefix+table.Name).wanted != nil || s.object(processes.Prefix+table.Name).open != nil || s.userOf(table.OID) != ""
}

// openFolds registers the tables of the declared folds, so that views can use them.
func (d *Deployment) openFolds(ctx context.Context) error {
	declared, err := events.DeclaredFolds(d.cfg, d.contracts, d.state.get().tables.captured())
	if err != nil {
		return diag.BadInput(err)
	}
	if err := processes.AdmitAtStart(ctx, d.cfg, d.Control); err != nil {
		return err
	}
	if d.folds, err = folds.Open(ctx, declared, d.Control, d.Registry, d.log); err != nil {
		return err
	}
	d.state.update(func(next *state) { next.tables = next.tables.with(d.folds.Schemas()...) })
	return nil
}

// runFolds builds the folds that are incomplete.
func (n *Daemon) runFolds(ctx context.Context) error {
	return n.folds.Run(ctx, n.capture.Pump.Do, func(ctx context.Context, lsn pglogrepl.LSN) (pglogrepl.LSN, error) {
		after, err := cdc.PositionAfter(ctx, n.source.Config(), lsn)
		n.capture.Reader.RequestPosition(after)
		return after, err
	})
}
