package daemon

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/kind/past"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/delivery/audit"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas/contracts"
	"github.com/lanternist/lanternist/views"
)

// Deployment has the parts of a configuration after their start, with nothing running. A Daemon runs them.
type Deployment struct {
	*stores.Stores
	cfg       *config.Config
	log       *slog.Logger
	options   Options
	contracts *contracts.Registry
	folds     *folds.Set

	disks      stores.Disks
	source     *capture.Source
	state      *stateStore
	reconciler *reconciler
	host       *host

	preparation *shared.Preparation // that the start continues; may be nil
	prepared    []*views.Definition // its views
	malformed   error               // why the views or contracts on the disk cannot be read; only a preparation starts with them

	isFirst bool // see capture.Source.IsFirst; it outlasts a repeated attempt

	shared shared.Config // of a cluster, as of the start
	stored bool          // the tables and views are the stored ones of a cluster, not those of the files
}

// OpenDeployment opens the stores of a configuration and becomes their writer. On error nothing stays open.
func OpenDeployment(ctx context.Context, cfg *config.Config, log *slog.Logger, o Options) (*Deployment, error) {
	return openDeploymentOn(ctx, WithTexts(cfg), log, stores.NewDisks(cfg, log), o)
}

// openDeploymentOn is OpenDeployment on disks that another goroutine watches. cfg has its texts already.
//
// A start reads the catalog many times, and a migration between two reads can make it fail. It is then repeated, as
// after a crash.
func openDeploymentOn(ctx context.Context, cfg *config.Config, log *slog.Logger, on stores.Disks, o Options) (*Deployment, error) {
	isFirst := false
	for attempt := 1; ; attempt++ {
		d := &Deployment{cfg: cfg, log: log, options: o, disks: on, state: &stateStore{}}
		err := d.open(ctx)
		isFirst = isFirst || d.source != nil && d.source.IsFirst
		if d.isFirst = isFirst; err == nil {
			return d, nil
		}
		if attempt == startAttempts || errors.Is(err, capture.ErrResumable) || !capture.MetMigration(ctx, d.source, err) {
			return nil, d.explainSlot(ctx, err)
		}
		log.Info("starting again", "why", "a migration ran during the start", "error", err)
	}
}

// startAttempts limits the repetitions, so that a source whose tables change all the time cannot hide another error.
const startAttempts = 10

// open is one attempt of openDeploymentOn.
func (d *Deployment) open(ctx context.Context) error {
	cfg, log, o := d.cfg, d.log, &d.options
	var defs []*views.Definition
	var err error
	if o.access == nil {
		if o.access, err = callers.NewControl(cfg, log); err != nil {
			return diag.BadInput(err)
		}
	}
	d.state.update(func(next *state) { next.keepData = o.applied != nil && o.applied.keepData })
	if cfg.Cluster == nil {
		defs, d.malformed = ParseViews(cfg)
	}
	if o.embedders == nil {
		o.embedders = newEmbedders(func() *config.Config { return cmp.Or(d.state.get().config, d.cfg) })
	}
	d.contracts, err = events.LoadContracts(cfg)
	if d.malformed = cmp.Or(d.malformed, err); d.malformed != nil && !d.continuesPreparation(ctx) {
		return diag.BadInput(d.malformed)
	}
	// The journal is opened later, because an accepted gap may replace its log.
	open := stores.Options{Parts: stores.Keys | stores.Log | stores.Mirror, Create: true, Disks: d.disks, Log: log, LockWait: o.lockWait}
	if l := o.leader; l != nil {
		open.Backend, open.Fence = l.Backend, l.Lease.Duty
	}
	if d.Stores, err = stores.Open(ctx, cfg, open); err != nil {
		return err
	}
	if cfg.Cluster == nil {
		err = d.becomeWriter(ctx, defs)
	} else {
		err = d.becomeClusterWriter(ctx)
	}
	if err != nil {
		return errors.Join(d.resumable(ctx, capture.Interrupted(ctx, d.source, err)), d.Close())
	}
	return nil
}

// becomeWriter runs the steps of a start that write. Each looks at what is stored, so after a crash the next start
// repeats them. Their order matters: the source is recorded before a journal exists, and an accepted gap stays pending
// until everything that depends on it is stored.
func (d *Deployment) becomeWriter(ctx context.Context, defs []*views.Definition) (err error) {
	if err := d.Migrate(ctx); err != nil {
		return err
	}
	if d.choosesFiles() {
		if defs, err = d.chooseFiles(ctx, defs); err != nil {
			return err
		}
	}
	if d.preparation, d.prepared, err = d.storedPreparation(ctx); err != nil {
		return err
	}
	if err := d.setUpSource(ctx, defs); err != nil {
		return err
	}
	if err := d.setFirstTarget(ctx, defs); err != nil {
		return err
	}
	if err := d.openJournal(ctx); err != nil {
		return err
	}
	if err := d.createProjectors(ctx); err != nil {
		return err
	}
	return d.source.Settle(ctx)
}

// setUpSource compares the source with the stores, and creates the publication and the slot.
func (d *Deployment) setUpSource(ctx context.Context, defs []*views.Definition) (err error) {
	d.state.update(func(next *state) {
		next.tables.names, next.tables.configured, next.tables.follows = d.cfg.Source.Tables, d.cfg.Source.Tables, config.HealingOf(d.cfg).Follows
	})
	if d.source, err = capture.OpenSource(ctx, d.cfg, d.Stores, d.state, d.log); err != nil {
		return err
	}
	d.source.Temporary = d.options.slot
	if d.options.serving {
		if err := d.source.AllowOutage(ctx, d.options.again); err != nil {
			return err
		}
	}
	var confirm func(context.Context) error
	if l := d.options.leader; l != nil {
		confirm = l.Lease.Confirm
	}
	return d.source.SetUp(ctx, capture.SetUpOptions{
		AcceptGap: d.options.AcceptGap, Confirm: confirm, UsedTables: events.UsedTables(d.cfg, defs),
		OnNames:         func(names []string) { d.state.update(func(next *state) { next.tables.names = names }) },
		OnTables:        func(tables []*row.Schema) { d.declareFirstColumns(slices.Concat(defs, d.prepared), tables) },
		CheckFirstStart: func(tables []*row.Schema) error { return checkFirstStart(ctx, d, defs, tables) },
	})
}

// setFirstTarget registers the tables, adds them and the views to the state, and opens the sinks.
func (d *Deployment) setFirstTarget(ctx context.Context, defs []*views.Definition) error {
	lineage := d.source.Lineage()
	d.host = &host{
		Host: &kind.Host{
			Stores: d.Stores, Config: d.cfg, Logger: d.log, State: d.state.forKinds, Guard: capture.GuardOf(d.source),
			Source: lineage.Source, Epoch: lineage.Epoch, Deployments: lineage.Deployments,
		},
		version: d.options.Version, state: d.state, embedders: d.options.embedders,
	}
	r := newReconciler(d.cfg, d.Stores, d.state, d.source, d.log)
	r.columns.readers = used.ReadersOf(d.cfg)
	stores.Review(d.Stores, d.cfg)
	d.reconciler, r.host, d.host.OwnTables = r, d.host, ownTables{r}
	if l := d.options.leader; l != nil {
		d.host.leader, d.host.Lease, d.host.Confirm = l, l.Lease, l.Lease.Confirm
		r.placer, r.runners.dutyOf = l.Placer, l.Placer.Duty
		l.Placer.Attach(&LeaderViews{Stores: d.Stores, Steps: r.steps, reconciler: r})
	} else {
		terms, err := stores.TakeTerm(ctx, d.Stores)
		if err != nil {
			return err
		}
		r.runners.terms, d.host.Lease = terms, terms.Lease()
	}
	faultpoint.Hit("start", "published")
	if err := r.loadCatalog(ctx); err != nil {
		return err
	}
	faultpoint.Hit("start", "described")
	if err := d.openFolds(ctx); err != nil {
		return err
	}
	if err := r.compiler.compileAccepted(ctx, defs, d.prepared); err != nil {
		return diag.BadInput(err)
	}
	if err := d.setFirstRules(ctx, defs); err != nil {
		return err
	}
	now := d.state.get()
	d.host.files = slices.Clip(defs)
	for _, v := range now.filter(func(v deployedView) bool { return v.phase() == phaseMissing && v.wanted != nil }) {
		d.host.files = append(d.host.files, v.wanted.Declared())
	}
	if d.preparation != nil {
		d.state.update(func(next *state) { setPreparation(next, d.preparation, d.prepared) })
	}
	for _, v := range now.wantedViews() {
		for _, p := range v.Refusals() {
			d.log.Warn("view differs from SQL, and apply refuses its file", "view", v.Name(), "problem", p.Error())
		}
	}
	callers.LogRuleProblems(d.log, defs, now.wantedViews())
	if err := callers.CheckCredential(d.cfg, defs, d.options.slot != nil); err != nil {
		d.log.Error("requests are refused until the API has a credential", "error", err)
	}
	if err := callers.CheckClaims(d.cfg, now.wantedViews()); err != nil {
		d.log.Error("callers with claims from a view get 503", "error", err)
	}
	settings := now.waiting().withoutSettings(d.cfg)
	lacking, ofRules := events.CheckConsumedViews(settings, now.wantedViews())
	if len(ofRules) > 0 {
		d.log.Error("consumers do not fit their views", "error", ofRules)
	}
	unknown := checkNamedProjectors(settings, now.wantedViews(), lacking)
	if unknown != nil && d.stored { // the files may have views that are not applied yet
		d.log.Warn("settings name projectors that the cluster does not run", "error", unknown)
		unknown = nil
	}
	embeddings := checkEmbeddings(d.cfg, d.Registry, now.wantedViews())
	if err := errors.Join(unknown, embeddings, CheckPrivacy(d.cfg, now.tables.usable(), d.Registry)); err != nil {
		return diag.BadInput(err)
	}
	if err := past.CheckFrozen(ctx, d.host.Host); err != nil {
		return err
	}
	return d.OpenSinks(d.cfg)
}

// setFirstRules puts the rules of the views in force. A node has the stored ones already, but these may name stand-ins
// that have ended.
func (d *Deployment) setFirstRules(ctx context.Context, defs []*views.Definition) error {
	now := d.state.get()
	var accepted []*views.View
	for _, v := range now.filter(func(v deployedView) bool { return v.atStart != nil }) {
		accepted = append(accepted, v.atStart)
	}
	standIns := callers.StandInsOf(d.cfg.Access, now.wantedViews(), accepted)
	if d.options.leader == nil {
		d.options.access.SetRules(defs, standIns)
		return nil
	}
	if !d.stored || maps.Equal(d.shared.Target.StandIns, standIns) {
		return nil
	}
	d.shared.Target = new(*d.shared.Target)
	d.shared.Target.StandIns = standIns
	return d.shared.Write(ctx, d.Control)
}

// openJournal opens the journal, and prepares the mirror for folds and views.
func (d *Deployment) openJournal(ctx context.Context) error {
	captured := func() []*row.Schema { return d.state.get().tables.captured() }
	if err := d.source.OpenJournal(ctx, d.options.Version, captured(), func() event.Offset { return d.highestOffset(ctx) }); err != nil {
		return err
	}
	if err := releaseSecrets(ctx, d.reconciler); err != nil {
		return err
	}
	d.host.StartedOver = d.source.StartedOver
	if err := d.folds.Attach(d.Mirror, func() *row.Schema { return events.StoreTable(captured()) }); err != nil {
		return err
	}
	return d.reconciler.definitions.openIndexes(ctx)
}

// highestOffset returns the highest offset that a reader may have seen in the sinks.
func (d *Deployment) highestOffset(ctx context.Context) event.Offset {
	highest := d.reconciler.definitions.highestOffset(ctx)
	if d.cfg.Events.Audit != nil {
		last, err := audit.New(events.AuditConfig(d.cfg.Events.Audit), audit.Parts{Client: d.Sinks.Elasticsearch()}).Last(ctx)
		if err != nil {
			d.log.Warn("audit index did not say what it has seen", "error", err)
		}
		highest = max(highest, last)
	}
	return highest
}

// createProjectors opens the views as of moments, and creates and records the projectors of the configured views.
func (d *Deployment) createProjectors(ctx context.Context) (err error) {
	if d.host.past, err = past.Open(ctx, d.host.Host); err != nil {
		return err
	}
	d.host.tracer = newTracer(d.host)
	runners := d.reconciler.runners
	runners.lineage, runners.tracer, runners.vectors = d.source.Lineage(), d.host.tracer, d.host.vectors().forProjectors()
	runners.access = d.options.access
	_, err = runners.create(ctx, false)
	return err
}

// AcceptMissing opens the deployment with consent to a gap in the journal, and closes it. It returns nil if there was
// no gap.
func AcceptMissing(ctx context.Context, cfg *config.Config, log *slog.Logger) (*capture.PendingGap, error) {
	d, err := OpenDeployment(ctx, cfg, log, Options{AcceptGap: true})
	if err != nil {
		return nil, err
	}
	return d.source.Gap, d.Close()
}
