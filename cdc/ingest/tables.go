package ingest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/mirror"
)

// Tables adds and removes captured tables while the stream runs. Its methods may be called from any goroutine; Add,
// Remove and Reload run one at a time. store/mirror/DESIGN.md explains why no change is lost.
type Tables struct {
	source   cdc.Config
	registry *schemas.Registry
	pump     *Pump
	loader   *Loader
	mirror   *mirror.Mirror
	log      *slog.Logger
	initial  []*row.Schema // the configured tables when the process started, for Open and Start

	look     chan struct{}   // has a token when Watch is to check the catalog now
	turn     turn            // held by the method that changes something
	captured *capturedTables // guarded by turn
	// shapes caches the stored shapes, because the control store may be in the source. It is guarded by turn.
	shapes map[uint32]*cdc.Shape
	checks checks // see LastCheck

	// These are guarded by turn, too.
	recoveries map[uint32]*recovery
	holders    map[string]uint32 // by holderKey
	checked    checkedPosition
	leftRows   bool // the mirror may have tables that are not captured: see dropReplaced
	stalled    bool // the stream has not taken a note in this check, so other tables do not wait for it

	inserter inserter
	space    scratchSpace

	mu    sync.Mutex
	names []string // as in cdc.Config.Tables; written with both the turn and mu
}

// NewTables returns the set of captured tables. The pump and the loader do not run yet. source.Tables has the names of
// the configuration, and catalog is what LoadCatalog returns for them.
func NewTables(source cdc.Config, registry *schemas.Registry, pump *Pump, loader *Loader, m *mirror.Mirror, catalog []*row.Schema, log *slog.Logger) *Tables {
	t := &Tables{
		source: source, registry: registry, pump: pump, loader: loader, mirror: m, log: log, initial: slices.Clone(catalog),
		turn: make(chan struct{}, 1), look: make(chan struct{}, 1), names: slices.Clone(source.Tables), shapes: map[uint32]*cdc.Shape{},
		recoveries: map[uint32]*recovery{}, holders: map[string]uint32{}, leftRows: true,
		inserter: inserter{source: source, pump: pump, turn: make(chan struct{}, 1)},
	}
	t.turn <- struct{}{} // until Open has succeeded
	pump.look, pump.registry = t.Look, registry
	for _, s := range catalog { // until Open has read the shapes
		m.SetStored(s)
	}
	return t
}

// Open reads which tables were captured before, and makes the pump capture those of them that are configured. If
// captured tables were never stored, it captures all configured ones. It is called once before the pump runs, when the
// mirror has caught up with the journal. Methods that change something wait for it.
func (t *Tables) Open(ctx context.Context) error {
	captured, known, err := openCaptured(ctx, t.pump.control)
	if err != nil {
		return err
	}
	if !known {
		for _, s := range t.initial {
			if err := captured.put(ctx, s.OID, 0); err != nil {
				return err
			}
		}
		if err := captured.setKnown(ctx); err != nil {
			return err
		}
	}
	configured, err := cdc.Captures(t.names)
	if err != nil {
		return err
	}
	t.captured = captured
	if err := t.openRecoveries(ctx); err != nil {
		return err
	}
	t.setCaptures(configured)
	t.turn.release()
	return nil
}

// setCaptures makes the pump capture the configured tables that were admitted.
func (t *Tables) setCaptures(configured func(*row.Schema) bool) {
	captured := maps.Clone(t.captured.since)
	t.pump.SetCaptures(func(s *row.Schema) (bool, pglogrepl.LSN) {
		since, ok := captured[s.OID]
		return ok && (configured(s) || t.isConfigured(configured, s.OID)), since
	})
}

// isConfigured reports whether a configured name refers to a table, or did so before the table was renamed.
func (t *Tables) isConfigured(configured func(*row.Schema) bool, oid uint32) bool {
	return slices.ContainsFunc(t.registry.Versions(oid), configured)
}

// admitted reports whether the changes of a table are captured. The caller has the turn.
func (t *Tables) admitted(s *row.Schema) bool {
	_, ok := t.captured.since[s.OID]
	return ok
}

// LoadCatalog reads the definitions of tables, as the publication of source sends them, and registers them.
func LoadCatalog(ctx context.Context, source cdc.Config, registry *schemas.Registry, names []string) ([]*row.Schema, error) {
	conn, err := cdc.Connect(ctx, source)
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	source.CreatePublication = true // so that a pattern includes the tables that are not published yet
	tables, err := cdc.LoadCaptured(ctx, conn, source, names)
	if err != nil {
		return nil, fmt.Errorf("read the source's catalog: %w", err)
	}
	for i, t := range tables {
		if tables[i], err = registry.Register(ctx, t); err != nil {
			return nil, fmt.Errorf("register %s: %w", t.QualifiedName(), err)
		}
		tables[i] = withUnstored(tables[i], t)
	}
	return tables, nil
}

// withUnstored returns a registered definition with the unsent columns and the heirs of the catalog's, which the
// registry does not store.
func withUnstored(registered, catalog *row.Schema) *row.Schema {
	if slices.Equal(registered.Unsent, catalog.Unsent) && maps.Equal(registered.Heirs, catalog.Heirs) {
		return registered
	}
	with := *registered
	with.Unsent, with.Heirs = catalog.Unsent, catalog.Heirs
	return &with
}

// Names returns the names of the captured tables, in the form of cdc.Config.Tables.
func (t *Tables) Names() []string {
	t.mu.Lock()
	defer t.mu.Unlock()
	return slices.Clone(t.names)
}

// setNames replaces the names of the captured tables. The caller has the turn.
func (t *Tables) setNames(names []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.names = names
}

// Start completes what an earlier process has left. The mirror drops tables that are no longer captured, and captured
// tables that are not complete are loaded. The publication keeps the same tables. Start is called after Open, while the
// pump runs.
func (t *Tables) Start(ctx context.Context) error {
	if err := t.turn.take(ctx); err != nil {
		return err
	}
	defer t.turn.release()
	if err := t.dropOthers(ctx, t.names); err != nil {
		return err
	}
	configured, err := cdc.Captures(t.names)
	if err != nil {
		return err
	}
	var known, fresh []*row.Schema
	for _, s := range t.initial {
		if t.admitted(s) {
			known = append(known, s)
		} else if configured(s) { // Remove may have run before Start
			fresh = append(fresh, s)
		}
	}
	// Tables that the mirror stopped following are left to Watch, which determines whether they can be loaded.
	failures := t.mirror.Forsaken()
	known = slices.DeleteFunc(known, func(s *row.Schema) bool { return failures[s.OID] != "" })
	// A table that is about to be loaded gets its current shape. A complete table has a stored shape; without one, its
	// earlier shape cannot be known.
	if err := t.noteShapes(ctx, known); err != nil {
		return err
	}
	t.loader.Add(known...)
	if len(fresh) == 0 {
		return nil
	}
	// The tables may just have been added to the publication, by this process or by the one before.
	if err := t.settle(ctx, cdc.TableNames(fresh)); err != nil {
		return err
	}
	if err := t.startCapture(ctx, t.names, fresh); err != nil {
		return err
	}
	if err := t.noteShapes(ctx, fresh); err != nil {
		return err
	}
	t.loader.Add(fresh...)
	return nil
}

// startCapture begins the capture of tables at the current position. The source already sends all of their changes. Earlier
// changes in the stream are not used. They may come from a time when the tables were captured before, and what changed
// after that time was never sent.
func (t *Tables) startCapture(ctx context.Context, names []string, tables []*row.Schema) error {
	configured, err := cdc.Captures(names)
	if err != nil {
		return err
	}
	for _, s := range tables { // the shape of an earlier capture would look like a migration
		delete(t.shapes, s.OID)
		if err := t.pump.control.Delete(ctx, shapeKey(s.OID)); err != nil {
			return fmt.Errorf("delete the shape of %s: %w", s.QualifiedName(), err)
		}
	}
	since, err := cdc.FlushLSN(ctx, t.source)
	if err != nil {
		return err
	}
	err = t.pump.Do(ctx, func(ctx context.Context) error {
		// Transactions that arrived in the meantime were taken without these tables.
		progress, _ := t.mirror.Progress()
		since := max(since, progress.LSN)
		for _, s := range tables {
			if err := t.mirror.DropTable(s.OID); err != nil {
				return err
			}
			if err := t.captured.put(ctx, s.OID, since); err != nil {
				return err
			}
		}
		t.setCaptures(configured)
		return nil
	})
	if err != nil {
		return err
	}
	for _, s := range tables {
		if err := t.claimName(ctx, s); err != nil {
			return err
		}
	}
	return nil
}

// settle waits until the source sends every change of new tables. If the publication may not be changed, it logs that
// and returns.
func (t *Tables) settle(ctx context.Context, names []string) error {
	return backoff.Repeat(ctx, backoff.Config{}, func() (bool, error) {
		err := cdc.SettlePublication(ctx, t.source, names)
		var refused *cdc.PublicationError
		switch {
		case err == nil:
			return false, nil
		case ctx.Err() != nil:
			return false, context.Cause(ctx)
		case errors.As(err, &refused):
			t.log.Warn("changes of new tables may be missing until the owner has changed the publication", "error", err)
			return false, nil
		}
		t.log.Warn("load of new tables postponed", "error", err)
		return true, nil
	})
}

// forget makes the mirror drop tables.
func (t *Tables) forget(ctx context.Context, tables []*row.Schema) error {
	return t.pump.Do(ctx, func(context.Context) error {
		for _, s := range tables {
			if err := t.mirror.DropTable(s.OID); err != nil {
				return err
			}
		}
		return nil
	})
}

// Add captures more tables, and returns their definitions as soon as their load has been queued. Tables that are
// already captured stay as they are. If a table cannot be captured, Add returns an error before it changes anything. It
// may be called again after an error or a crash. names have the form of cdc.Config.Tables. For a pattern that is
// already captured, Add captures the tables that it now includes.
func (t *Tables) Add(ctx context.Context, names []string) ([]*row.Schema, error) {
	if err := t.turn.take(ctx); err != nil {
		return nil, err
	}
	defer t.turn.release()
	all := slices.Clone(t.names)
	for _, n := range names {
		if !slices.Contains(all, n) {
			all = append(all, n)
		}
	}
	added, err := t.addTo(ctx, names, all)
	return added, wrapped("add tables", err)
}

// addTo captures the tables that names refer to. all has the names of everything that is captured then.
func (t *Tables) addTo(ctx context.Context, names, all []string) ([]*row.Schema, error) {
	report, err := cdc.PreflightTables(ctx, t.source, names)
	if err != nil {
		return nil, err
	}
	if err := report.Err(); err != nil {
		return nil, err
	}
	tables, err := LoadCatalog(ctx, t.source, t.registry, names)
	if err != nil {
		return nil, err
	}
	added := slices.DeleteFunc(slices.Clone(tables), t.admitted)
	if err := t.publish(ctx, names, added); err != nil {
		return nil, err
	}
	if len(added) > 0 {
		if err := t.startCapture(ctx, all, added); err != nil {
			return nil, err
		}
	}
	t.setNames(all)
	if err := t.noteShapes(ctx, tables); err != nil {
		return nil, err
	}
	t.loader.Add(tables...)
	return tables, nil
}

// publish makes the source send the changes of the tables. added are those that are new.
func (t *Tables) publish(ctx context.Context, names []string, added []*row.Schema) error {
	plan, err := cdc.PlanPublication(ctx, t.source, names, nil)
	if err != nil {
		return err
	}
	if err := applyPublication(ctx, t.source, plan); err != nil {
		return err
	}
	if len(added) == 0 {
		return nil
	}
	return cdc.SettlePublication(ctx, t.source, cdc.TableNames(added))
}

// Remove ends the capture of tables. Their changes are no longer journaled, and the mirror drops them. Views that use
// them must be removed first. Tables that are not captured, or not in the database, are skipped. A table that another
// name includes stays captured.
//
// If the publication may not be changed, the tables are removed all the same, and Remove returns a cdc.PublicationError
// with the statements that are left to run.
func (t *Tables) Remove(ctx context.Context, names []string) error {
	if err := t.turn.take(ctx); err != nil {
		return err
	}
	defer t.turn.release()
	return wrapped("remove tables", t.remove(ctx, names))
}

func (t *Tables) remove(ctx context.Context, names []string) error {
	left := slices.DeleteFunc(slices.Clone(t.names), func(n string) bool { return slices.Contains(names, n) })
	if err := t.dropOthers(ctx, left); err != nil {
		return err
	}
	if err := t.releaseLedgers(ctx, names); err != nil {
		return err
	}
	source := t.source
	source.Tables = left
	plan, err := cdc.PlanPublication(ctx, source, nil, names)
	if err != nil {
		return err
	}
	return applyPublication(ctx, source, plan)
}

// dropOthers captures the tables that names refer to, and makes loader and mirror drop all others.
func (t *Tables) dropOthers(ctx context.Context, names []string) error {
	configured, err := cdc.Captures(names)
	if err != nil {
		return err
	}
	others := map[uint32]bool{}
	find := func() {
		for oid := range t.captured.since {
			others[oid] = true
		}
		for _, have := range t.mirror.Tables() {
			others[have.OID] = true
		}
		maps.DeleteFunc(others, func(oid uint32, _ bool) bool {
			return t.isConfigured(configured, oid) || t.pump.derives(oid)
		})
	}
	find()
	for oid := range others {
		if err := t.loader.Remove(ctx, oid); err != nil {
			return err
		}
	}
	err = t.pump.Do(ctx, func(ctx context.Context) error {
		find()
		for oid := range others {
			// The entry is removed first, so that a table that is configured again after a crash counts as new.
			if err := t.captured.remove(ctx, oid); err != nil {
				return err
			}
		}
		t.setCaptures(configured)
		for oid := range others {
			if err := t.mirror.DropTable(oid); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	t.setNames(names)
	return nil
}

// Reload loads tables again, after the mirror has dropped them. Use it if rows changed without events, for example
// because a column with a default was added. Views that use the tables are rebuilt when these are complete. Reload
// returns when the load has been queued.
func (t *Tables) Reload(ctx context.Context, names []string) error {
	if err := t.turn.take(ctx); err != nil {
		return err
	}
	defer t.turn.release()
	tables, err := LoadCatalog(ctx, t.source, t.registry, names)
	if err != nil {
		return err
	}
	for _, s := range tables {
		if !t.admitted(s) {
			return fmt.Errorf("%s is not captured", s.QualifiedName())
		}
	}
	for _, s := range tables {
		if err := t.loader.Remove(ctx, s.OID); err != nil {
			return err
		}
		if err := t.forget(ctx, []*row.Schema{s}); err != nil {
			return err
		}
		t.loader.Add(s)
	}
	return nil
}
