package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/tablename"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/mirror"
)

// captureTables captures the tables of a target that are not captured, and adds their definitions to the state. The
// caller holds lockTables.
func (r *reconciler) captureTables(ctx context.Context, t *target) error {
	names, err := r.newNames(t)
	if err != nil {
		return err
	}
	if len(names) > 0 {
		if _, err := r.tables.Add(ctx, names); err != nil {
			return err
		}
	}
	loaded, err := r.catalog.Load(ctx, t.names)
	if err != nil {
		return err
	}
	r.state.update(func(next *state) { next.tables = next.tables.with(loaded...) })
	r.pauses.update() // a preparation sets no target, which would do that
	return r.recorder.record(ctx)
}

// newNames returns the wanted names that are not captured, and the patterns that match a table which is not captured.
func (r *reconciler) newNames(t *target) (names []string, err error) {
	held, known := r.tables.Names(), r.state.get().tables.latest
	for _, name := range t.names {
		matches, err := cdc.Captures([]string{name})
		if err != nil {
			return nil, err
		}
		if !slices.Contains(held, name) || slices.ContainsFunc(t.tables, func(s *row.Schema) bool { return matches(s) && known[s.OID] == nil }) {
			names = append(names, name)
		}
	}
	return names, nil
}

// releaseTables ends the capture of tables that are no longer configured. During an apply, its last step does that.
func (r *reconciler) releaseTables(now *state) []schedule.Step {
	if now.applying || len(r.unwantedNames(now)) == 0 {
		return nil
	}
	return []schedule.Step{{
		Name: "release tables", Locks: []string{lockTables}, Version: fmt.Sprint(now.checkUnused()), Report: r.reportLeftover,
		Run: func(ctx context.Context) error {
			_, err := r.release(ctx)
			return err
		},
	}}
}

// unwantedNames returns the names that are captured and not configured.
func (r *reconciler) unwantedNames(now *state) []string {
	return slices.DeleteFunc(r.tables.Names(), func(name string) bool { return slices.Contains(now.tables.names, name) || tablename.IsLedger(name) })
}

// release ends the capture of the tables that are no longer configured. It fails while documents are made of one of
// them. If the daemon may not change the publication, note has the SQL for its owner. The caller holds lockTables.
func (r *reconciler) release(ctx context.Context) (note string, err error) {
	now := r.state.get()
	names := r.unwantedNames(now)
	if len(names) == 0 {
		return "", nil
	}
	if err := now.checkUnused(); err != nil {
		return "", err
	}
	err = r.tables.Remove(ctx, names)
	if refused, ok := errors.AsType[*cdc.PublicationError](err); ok { // they are removed all the same
		r.log.Warn("publication still has tables that are not captured any more", "error", err)
		note = refused.Error()
	} else if err != nil {
		return "", err
	}
	now = r.state.update(func(next *state) { next.tables = next.tables.only(next.tables.names) })
	r.definitions.indexes.Keep(now.tables.usable())
	r.log.Info("tables removed", "names", names)
	return note, r.recorder.record(ctx)
}

// checkUnused returns an error if documents are made of a table that is no longer configured.
func (s *state) checkUnused() error {
	for _, t := range s.tables.others() {
		if user := s.userOf(t.OID); user != "" && !isLedger(t) {
			return fmt.Errorf("table %s is still captured: documents of %s are made of it", t.QualifiedName(), user)
		}
	}
	return nil
}

// forgetReplaced deletes what is stored of dropped tables that were replaced, or whose schema is gone.
func (r *reconciler) forgetReplaced(now *state) (due []schedule.Step) {
	for _, oid := range slices.Sorted(maps.Keys(now.tables.replaced)) {
		if now.userOf(oid) != "" {
			continue
		}
		due = append(due, schedule.Step{Name: fmt.Sprint("forget table ", oid), Locks: []string{lockTables}, Run: func(ctx context.Context) error {
			if err := r.tables.Forget(ctx, oid); err != nil {
				return err
			}
			r.state.update(func(next *state) { next.tables = next.tables.without(oid) })
			r.definitions.indexes.Remove(func(ix mirror.Index) bool { return ix.OID == oid })
			return nil
		}})
	}
	return due
}

// userOf returns the name of a view whose documents are, or may be, composed of a table. It returns "" if no view is.
func (s *state) userOf(oid uint32) string {
	for _, v := range s.views {
		if v.wanted != nil && slices.Contains(v.wanted.Tables(), oid) {
			return v.name
		}
		for _, p := range v.projectors {
			status := p.Status()
			// Until the sink was asked, the projector reports the configured definition.
			unknown := status.State == projectors.StateStarting ||
				status.Generation == 0 && status.State != projectors.StateWaiting && status.State != projectors.StateBuilding
			if unknown || slices.Contains(p.view().Tables(), oid) {
				return v.name
			}
		}
	}
	return ""
}
