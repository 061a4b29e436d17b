package daemon

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/trust"
)

// columnUse is what the registry knows of the used columns. Ingest then loads those that the mirror lacks, and builds
// wait for them.
type columnUse struct {
	mu       sync.Mutex
	readers  used.Readers
	coming   *target // of an apply that has begun and not ended; may be nil
	declared string  // the state.columnUsers that the registry has
	released string  // likewise, after the other columns were released
	whole    string  // the version of the tables, if all their columns are stored whatever the files read
}

// declareFirstColumns declares the columns of the files, before a start registers and loads tables.
func (d *Deployment) declareFirstColumns(defs []*views.Definition, tables []*row.Schema) {
	readers := used.ReadersOf(d.cfg)
	if !readers.MayOmit(tables) { // no view has to be compiled for the secrets that a migration may add
		d.Registry.SetUse(readers.With(nil, d.Registry, defs...))
		return
	}
	// Later steps report errors. A view that compiles only with its earlier names is left to keepColumns.
	declared, _ := events.DeclaredFolds(d.cfg, d.contracts, tables)
	tables = slices.Concat(tables, folds.Definitions(declared))
	var list []*views.View
	var coming []*views.Definition
	for _, def := range defs {
		one, misfit := views.Compile([]*views.Definition{def.After(views.Precedent{Lenient: true})}, tables)
		if list = append(list, one...); misfit != nil {
			coming = append(coming, def)
		}
	}
	d.Registry.SetUse(readers.With(list, d.Registry, coming...))
}

// releaseSecrets ends the storage of the secrets that nothing reads any more. A start calls it before it sends an event,
// because keepColumns waits until the deployment is at rest.
func releaseSecrets(ctx context.Context, r *reconciler) error {
	now, registry := r.state.get(), r.stores.Registry
	tables := slices.DeleteFunc(slices.Clone(now.tables.captured()), func(s *row.Schema) bool {
		return !slices.ContainsFunc(s.Columns, func(c row.Column) bool { return !c.Unused() && views.WasSecret(&c, registry.Lineage(s.OID)) })
	})
	if len(tables) > 0 {
		users, _ := now.columnUsers()
		kept, _ := r.definitions.storedViews(ctx) // a sink that does not answer must not expose a secret
		for _, v := range now.filter(func(v deployedView) bool { return v.atStart != nil }) {
			kept = append(kept, v.atStart)
		}
		registry.SetUse(r.columns.readers.With(append(users, kept...), registry, now.waiting().files()...))
		for _, s := range tables {
			if err := registry.Release(ctx, s.OID, func(c *row.Column) bool { return views.WasSecret(c, registry.Lineage(s.OID)) }); err != nil {
				return err
			}
		}
	}
	return stores.ForgetWithheld(ctx, r.stores)
}

// beginWithColumns declares the columns of a target, and calls begin. So its first events and new tables have them.
func beginWithColumns(r *reconciler, t *target, begin func() error) error {
	u := &r.columns
	u.mu.Lock()
	defer u.mu.Unlock()
	readers := used.ReadersOf(t.config)
	now := r.state.get()
	users, _ := now.columnUsers()
	r.stores.Registry.SetUse(readers.With(append(users, t.compiled...), r.stores.Registry, append(now.waiting().files(), t.waiting.files()...)...))
	if readers.MayOmit(now.tables.captured()) {
		r.tables.Look()
	}
	u.declared, u.released, u.whole = "", "", ""
	err := begin()
	if err == nil {
		u.readers, u.coming = readers, t
	}
	return err
}

// endApply leaves the columns to the views of the state.
func (u *columnUse) endApply() {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.coming, u.declared, u.released = nil, "", ""
}

// columnUsers returns the wanted, prepared and served views. version changes with them, their generations and tables, and with
// the waiting files.
func (s *state) columnUsers() (list []*views.View, version string) {
	list, version = append(s.wantedViews(), s.preparedViews()...), s.tables.version()
	for _, p := range s.projectors() {
		if v := p.view(); !slices.Contains(list, v) {
			list = append(list, v)
		}
		for _, g := range p.Status().Generations {
			version += fmt.Sprint(" ", g.Number)
		}
	}
	for _, v := range list {
		version += v.Hash() + v.Binding()
	}
	for _, def := range s.waiting().files() {
		version += def.Source()
	}
	return list, version
}

// isAtRest reports whether no view or object is changing, and the generations of all projectors are known.
func (s *state) isAtRest() bool {
	return !s.applying && !slices.ContainsFunc(s.views, func(v deployedView) bool {
		return v.switching != nil || v.phase() == phaseWaiting && s.preparation == nil
	}) &&
		!slices.ContainsFunc(s.objects, func(o deployedObject) bool { return !o.isSettled() }) &&
		!slices.ContainsFunc(s.projectors(), func(p *runner) bool { return p.Status().Generation == 0 })
}

// keepColumns declares the columns that are used. While nothing changes, it releases the others, and removes
// what repeats withheld ones.
func keepColumns(r *reconciler, _ *state) []schedule.Step {
	return append(r.runners.retireExcluded(), schedule.Step{Name: "keep used columns", Periodic: true, Background: true, Run: func(ctx context.Context) error {
		u, registry, m := &r.columns, r.stores.Registry, r.stores.Mirror
		u.mu.Lock()
		defer u.mu.Unlock()
		now := r.state.get()
		if u.whole == "" && u.declared == "" { // an apply may have ended the review of a column
			if err := stores.ForgetWithheld(ctx, r.stores); err != nil {
				return err
			}
		}
		if tables := now.tables.version(); u.whole == tables || u.declared == "" && !u.readers.MayOmit(now.tables.captured()) {
			u.whole = tables
			return nil
		}
		users, version := now.columnUsers()
		files := now.waiting().files()
		if u.coming != nil {
			users, files = append(users, u.coming.compiled...), append(files, u.coming.waiting.files()...)
		}
		if u.declared != version {
			u.declared = version
			registry.SetUse(u.readers.With(users, registry, files...))
			r.tables.Look()
		}
		isBusy := func(s *row.Schema) bool { return !m.Loaded(s.OID) || trust.OfTable(m, s.OID).Comparing } // it would begin again
		if u.released == version || u.coming != nil || !now.isAtRest() || slices.ContainsFunc(now.tables.captured(), isBusy) {
			return nil
		}
		kept, complete := r.definitions.storedViews(ctx) // a rollback needs their columns
		if !complete {
			return nil
		}
		for _, v := range now.filter(func(v deployedView) bool { return v.rejected.Source != "" }) {
			file, _ := r.compiler.compileText(v.rejected.Source) // a rebuild returns to it, or reports the error
			kept = append(kept, file...)
		}
		registry.SetUse(u.readers.With(append(users, kept...), registry, files...))
		for _, s := range now.tables.captured() {
			if err := registry.Release(ctx, s.OID, func(*row.Column) bool { return true }); err != nil {
				return err
			}
		}
		err := stores.ForgetWithheld(ctx, r.stores)
		if err == nil {
			u.released = version
		}
		return err
	}})
}

// lacksColumn reports whether the mirror still lacks a column of the plan, which has a qualified name.
func (a *applyProgress) lacksColumn(name string) bool {
	tables := a.state.get().tables
	return slices.ContainsFunc(tables.captured(), func(s *row.Schema) bool {
		column, ok := strings.CutPrefix(name, s.QualifiedName()+".")
		at := s.Column(column)
		return ok && at >= 0 && !s.Columns[at].Unused() && tables.problems[s.QualifiedName()] == "" && trust.OfTable(a.stores.Mirror, s.OID).Lacks(s.Columns[at])
	})
}
