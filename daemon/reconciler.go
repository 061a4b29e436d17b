package daemon

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/internal/row"
)

// reconciler makes a running deployment reach the target in its state. It starts nothing for a reason that is not in
// the state, the sinks or a request. So after a crash, an interrupted step is simply due again.
//
// It has the rules, which decide what is due. Its parts do the work.
type reconciler struct {
	viewParts
	cfg    *config.Config
	log    *slog.Logger
	stores *stores.Stores

	catalog catalog
	tables  capturedTables // set before reconcile runs
	host    *host          // of the objects other than views; set before reconcile runs

	// accessMu is held while rules or the preparation are changed.
	accessMu sync.Mutex

	columns  columnUse
	placer   Placer      // nil without a cluster
	deferred atomic.Bool // a build that waits for an upgrade was logged
}

// newReconciler returns the reconciler of a state. It does no I/O.
func newReconciler(cfg *config.Config, open *stores.Stores, now *stateStore, source catalog, log *slog.Logger) *reconciler {
	return &reconciler{
		viewParts: newViewParts(cfg, open, now, log), cfg: cfg, log: log, stores: open, catalog: source,
	}
}

// loadCatalog reads and registers the definitions of the configured tables, and of those that were captured before,
// because documents may still be made of them.
func (r *reconciler) loadCatalog(ctx context.Context) error {
	if err := r.recorder.readRecord(ctx, r.catalog); err != nil {
		return err
	}
	tables, err := r.catalog.Load(ctx, r.state.CapturedNames())
	if err != nil {
		return err
	}
	r.state.update(func(next *state) {
		next.tables = next.tables.with(tables...)
		for _, latest := range r.stores.Registry.Tables() {
			for _, s := range r.stores.Registry.Versions(latest.OID) { // a change that was taken back has the higher ID
				next.tables.newest = max(next.tables.newest, s.ID)
			}
		}
	})
	return nil
}

// catalog reads the definitions of tables in the source. capture.Source implements it.
type catalog interface {
	// Load reads and registers the definitions of the named tables.
	Load(ctx context.Context, names []string) ([]*row.Schema, error)
	// Existing returns those of the tables that the source still has.
	Existing(ctx context.Context, tables []*row.Schema) ([]*row.Schema, error)
}

// capturedTables adds and removes captured tables. ingest.Tables implements it.
type capturedTables interface {
	Names() []string
	Add(ctx context.Context, names []string) ([]*row.Schema, error)
	Remove(ctx context.Context, names []string) error
	Forget(ctx context.Context, oid uint32) error
	Look()
}

// ConfigInForce implements capture.Deployed.
func (s *stateStore) ConfigInForce() *config.Config { return s.get().config }

// CapturedNames implements capture.Deployed.
func (s *stateStore) CapturedNames() []string {
	tables := s.get().tables
	return follow.Union(tables.names, cdc.TableNames(tables.others()))
}

// LiveGenerations implements capture.Deployed.
func (s *stateStore) LiveGenerations() map[string]int {
	live := map[string]int{}
	for _, p := range s.get().projectors() {
		live[p.Name()] = p.Status().Generation
	}
	return live
}
