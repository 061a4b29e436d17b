package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"slices"
	"strconv"
	"sync"

	"github.com/lanternist/lanternist/audit"
	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/engine/stores"
	"github.com/lanternist/lanternist/journal"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// Deployment has the open stores and services of a configuration. The daemon runs it, and commands read parts of it.
type Deployment struct {
	*stores.Stores
	host *host // of the kinds

	cfg     *config.Config
	log     *slog.Logger
	options Options

	source  *cdc.Source
	columns *cdc.ColumnMemory // replaced only while the deployment is opened
	catalog catalog
	// state has the captured tables, the views with their projectors, and what is still to be removed.
	state    stateStore
	steps    *scheduler // of reconcile
	pausing  sync.Mutex // held while projectors are paused or resumed
	recorder recorder

	identity    *identity.Record
	identityMu  sync.Mutex // held while the record is changed or written
	findings    identity.Findings
	gap         *PendingGap // the accepted gap; nil if no gap was accepted
	startedOver bool        // this start has begun the journal with a gap, because all earlier state was removed

	engine    journal.Log // nil once the journal has it
	contracts *contracts.Registry
	folds     *folds.Set

	// serving makes the API read a view from its present projectors. It is set before any of them runs.
	serving func(view string)
	indexes indexes
	stored  []*views.View // definitions of generations in the sinks, other than the configured ones

	disks disks
}

// OpenDeployment opens the stores and services of a configuration. On error nothing stays open.
func OpenDeployment(ctx context.Context, cfg *config.Config, log *slog.Logger, o Options) (*Deployment, error) {
	return openDeploymentOn(ctx, cfg, log, newDisks(cfg, log), o)
}

// openDeploymentOn is OpenDeployment on disks that another goroutine watches.
func openDeploymentOn(ctx context.Context, cfg *config.Config, log *slog.Logger, on disks, o Options) (d *Deployment, err error) {
	d = &Deployment{Stores: &stores.Stores{}, cfg: cfg, log: log, options: o, disks: on, steps: newScheduler()}
	d.catalog = sourceCatalog{d}
	d.state.update(func(next *state) { next.tables.names = cfg.Source.Tables })
	defer func() {
		if err != nil {
			err = errors.Join(err, d.Close())
			d = nil
		}
	}()
	defs, err := ParseViews(cfg)
	if err != nil {
		return d, badinput.Mark(err)
	}
	if d.contracts, err = LoadContracts(cfg); err != nil {
		return d, badinput.Mark(err)
	}
	if err := d.openControl(ctx); err != nil {
		return d, err
	}
	if err := d.openStores(ctx); err != nil {
		return d, err
	}
	if err := d.resolveTables(ctx); err != nil {
		return d, err
	}
	if err := d.openSource(ctx); err != nil {
		return d, err
	}
	if err := d.loadCatalog(ctx); err != nil {
		return d, err
	}
	if err := d.openFolds(ctx); err != nil {
		return d, err
	}
	if err := d.compileAccepted(ctx, defs); err != nil {
		return d, badinput.Mark(err)
	}
	now := d.state.get()
	if err := errors.Join(CheckOverrides(cfg, now.wantedViews()), CheckPrivacy(cfg, now.tables.usable(), d.Registry)); err != nil {
		return d, badinput.Mark(err)
	}
	d.host = d.newHost()
	if err := checkFrozen(ctx, d.host); err != nil {
		return d, err
	}
	if err := d.openSinks(); err != nil {
		return d, badinput.Mark(err)
	}
	if err := d.openJournal(ctx); err != nil {
		return d, err
	}
	if err := d.openMirror(ctx); err != nil {
		return d, err
	}
	d.host.startedOver = d.startedOver
	if d.host.past, err = openPast(ctx, d.host); err != nil {
		return d, err
	}
	d.host.tracer = newTracer(d.host)
	if _, err := d.createProjectors(ctx, false); err != nil {
		return d, err
	}
	return d, d.settleIdentity(ctx)
}

// newHost returns the host of a deployment whose source is known.
func (d *Deployment) newHost() *host {
	return &host{
		Stores: d.Stores, cfg: d.cfg, log: d.log, version: d.options.Version, contracts: d.contracts, state: &d.state,
		source: event.Source{SystemID: d.source.SystemID, Database: d.source.Database}, epoch: d.epoch(), deployments: d.identity.Deployments,
	}
}

func (d *Deployment) openControl(ctx context.Context) (err error) {
	if d.Control, err = openControlOn(ctx, d.disks.control, d.cfg, d.log); err != nil {
		return err
	}
	d.OnClose(d.Control.Close)
	if d.Registry, err = schemas.Open(ctx, d.Control); err != nil {
		return err
	}
	if d.columns, err = ingest.ReadColumnMemory(ctx, d.Control); err != nil {
		return err
	}
	if d.Sealing, err = stores.OpenSealing(ctx, d.cfg, d.Control, d.Registry, d.disks.control); err != nil {
		return err
	}
	d.OnClose(d.Sealing.Close)
	d.Letters, err = deadletter.Open(ctx, d.Control)
	return err
}

// epoch returns the name of the source's history. Tokens and generations of another epoch are invalid.
func (d *Deployment) epoch() string {
	return d.source.SystemID + "-" + strconv.Itoa(int(d.source.Timeline))
}

// loadCatalog reads and registers the definitions of the configured tables, and of those that were captured before,
// because documents may still be made of them.
func (d *Deployment) loadCatalog(ctx context.Context) (err error) {
	if err := d.readRecord(ctx); err != nil {
		return err
	}
	tables, err := d.catalog.load(ctx, d.sourceConfig().Tables)
	if err != nil {
		return err
	}
	d.state.update(func(next *state) { next.tables = next.tables.with(tables...) })
	return nil
}

// sourceConfig returns how the source is read, with all captured tables.
func (d *Deployment) sourceConfig() cdc.Config {
	source, tables := SourceConfig(d.cfg), d.state.get().tables
	source.Tables = append(slices.Clone(tables.names), cdc.TableNames(tables.others())...)
	source.Columns = d.columns
	return source
}

func (d *Deployment) openSinks() error {
	d.OnClose(d.Sinks.Close)
	return d.Sinks.Open(d.cfg, d.log)
}

func (d *Deployment) openJournal(ctx context.Context) (err error) {
	first, _, err := d.engine.Bounds(ctx)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	minimum := uint64(0)
	if first == 0 {
		minimum = d.minSequence(ctx)
		if d.gap != nil {
			minimum = max(minimum, d.gap.Before)
		}
	}
	retention := journal.Retention{Age: d.cfg.Journal.Retention.Age.D(), Size: int64(d.cfg.Journal.Retention.Size)}
	d.Journal, err = journal.Open(ctx, d.engine, d.Sealing.Schemas, journal.Config{Retention: retention, MinSequence: minimum}, d.log)
	if err != nil {
		return fmt.Errorf("open journal: %w", err)
	}
	d.engine = nil
	d.OnClose(d.Journal.Close)
	if d.Archiving, err = OpenArchive(ctx, d.cfg, d.Journal, d.Registry, d.options.Version, d.log); err != nil {
		return err
	}
	if d.Archiving.Store != nil {
		d.OnClose(d.Archiving.Store.Close)
	}
	return nil
}

// minSequence returns the first sequence of a new journal. It is above every offset that a reader may have seen in the
// sinks, so versions never go back.
func (d *Deployment) minSequence(ctx context.Context) uint64 {
	var highest event.Offset
	for _, v := range d.state.get().wantedViews() {
		for _, placed := range d.placements(v) {
			store := placed.Store
			generations, err := store.Generations(ctx)
			if err != nil {
				// An unreachable sink must not keep the journal from opening. Its generations belong to another journal and are
				// built again in any case.
				d.log.Warn("sink did not say what it has seen", "view", v.Name(), "error", err)
				continue
			}
			for _, info := range generations {
				g, err := store.Open(ctx, info.Number)
				if err != nil {
					d.log.Warn("generation not opened", "view", v.Name(), "generation", info.Number, "error", err)
					continue
				}
				if cp, ok, err := g.Checkpoint(ctx); err == nil && ok {
					highest = max(highest, cp.Offset)
				}
			}
		}
	}
	if d.cfg.Events.Audit != nil {
		last, err := audit.New(AuditConfig(d.cfg.Events.Audit), audit.Parts{Client: d.Sinks.Elasticsearch()}).Last(ctx)
		if err != nil {
			d.log.Warn("audit index did not say what it has seen", "error", err)
		}
		highest = max(highest, last)
	}
	return highest.Sequence() + 1
}

// mirrorReader is the mirror's name among the journal's readers.
const mirrorReader = "mirror"

// openMirror opens the mirror, makes sure that it belongs to the journal, and gives it the indexes of the views.
func (d *Deployment) openMirror(ctx context.Context) (err error) {
	if err := d.finishGap(ctx); err != nil {
		return err
	}
	if err := d.recordStartOver(ctx); err != nil {
		return err
	}
	dir := d.cfg.Path(d.cfg.Mirror.Dir)
	d.Journal.Retain(mirrorReader, d.Mirror.DurableOffset())
	switch id, err := d.Mirror.JournalID(); {
	case err != nil:
		return fmt.Errorf("open mirror: %w", err)
	case id == "":
		if err := d.Mirror.SetJournalID(d.Journal.Identity()); err != nil {
			return fmt.Errorf("open mirror: %w", err)
		}
	case id != d.Journal.Identity():
		return fmt.Errorf("mirror %s belongs to journal %s, not to %s; restore the journal, or remove the mirror's folder to load it again: rm -r %s",
			dir, id, d.Journal.Identity(), dir)
	}
	if err := ingest.CatchUp(ctx, d.Journal, d.Mirror); err != nil {
		return err
	}
	if err := ingest.DropChangedTables(ctx, d.Control, d.Mirror, d.state.get().tables.captured(), d.log); err != nil {
		return err
	}
	if err := d.folds.Attach(d.Mirror, func() *row.Schema { return eventStoreOf(d.state.get().tables.captured()) }); err != nil {
		return err
	}
	return d.openIndexes(ctx)
}

// openIndexes gives the mirror the indexes of the configured views, and those of the generations in the sinks.
func (d *Deployment) openIndexes(ctx context.Context) error {
	d.stored = d.storedViews(ctx)
	d.indexes.add(d.stored...)
	return d.ensureIndexes(ctx, d.state.get().views)
}

// StateExists reports whether the folders of a configuration have state.
func StateExists(cfg *config.Config) bool {
	_, err := os.Stat(cfg.Path(cfg.Control.Dir))
	return err == nil
}
