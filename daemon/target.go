package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/used"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// target is the deployment that a changed configuration describes.
type target struct {
	names    []string      // of the captured tables, in the form of cdc.Config.Tables
	tables   []*row.Schema // that match names; not registered
	defs     []*views.Definition
	compiled []*views.View // those of defs that do not wait
	wanted   *plan.Deployment
	sinks    *config.Config       // all that is to be in force, with the sections of sinks that the daemon is to open
	restart  []plan.SettingChange // changes of secrets, which the settings do not show
	renewed  []string             // settings whose new login needs no restart
	config   *config.Config       // for state.config
	objects  []deployedObject
	files    *shared.NodeFiles // of the node that was asked; nil without a cluster
	hash     string            // shared.FilesHash; in a cluster, of that node

	awaited []string // entries of source.tables that wait for a migration
	waiting waitingFiles

	embedders     []string // whose settings change
	warnings      []string // about keys, rules and sensitive columns
	claimWarnings []string // about the 503s of a change that is not prepared
}

// existing removes the tables that the source did not have when the target was read. The state may still have one that
// was dropped a moment ago.
func (t *target) existing(tables []*row.Schema) []*row.Schema {
	found := map[uint32]bool{}
	for _, s := range t.tables {
		found[s.OID] = true
	}
	return slices.DeleteFunc(tables, func(s *row.Schema) bool { return !found[s.OID] && !folds.Owns(s.OID) })
}

// target reads the configuration again and returns all of its problems. Settings that cannot change keep the values of
// the start. away is set instead if the source does not answer.
func (n *Daemon) target(ctx context.Context, o plan.Options) (t *target, problems []string, away error) {
	add := func(err error) {
		for _, one := range kind.Flatten(err) {
			if !slices.Contains(problems, one.Error()) { // several kinds read the same files
				problems = append(problems, one.Error())
			}
		}
	}
	cfg, err := config.Reload(n.cfg.File)
	add(err)
	if cfg == nil {
		return nil, problems, nil
	}
	if n.options.Derive != nil {
		n.options.Derive(cfg)
	}
	cfg = WithTexts(cfg)
	now := n.state.get()
	adopted := adoptSettings(now, cfg)
	running := n.stores.Sinks.InForce(adopted)
	merged := *running
	merged.Source.Tables, merged.Views, merged.Access = cfg.Source.Tables, cfg.Views, cfg.Access
	merged.HTTP.CORS, merged.Source.ExcludeColumns = cfg.HTTP.CORS, cfg.Source.ExcludeColumns
	add(n.options.access.CheckAdded(cfg))
	var defs []*views.Definition
	var files *shared.NodeFiles
	if l := n.options.leader; l == nil {
		defs, err = ParseViews(&merged)
	} else if files, err = l.Peers.AskedFiles(ctx, cfg); err != nil {
		add(err)
		return nil, problems, nil
	} else {
		merged, cfg = *withTarget(&merged, files.Target), withTarget(cfg, files.Target)
		defs, err = files.Target.Definitions()
	}
	parsed := err == nil
	add(errors.Join(err, callers.CheckCredential(cfg, defs, n.options.slot != nil)))
	t = &target{defs: defs, sinks: &merged, config: adopted, files: files, renewed: running.RenewedLogins(cfg)}
	t.embedders = changedEmbedders(now.config, adopted)
	if files != nil {
		t.hash = files.Hash
	} else if t.hash, err = shared.FilesHash(cfg); parsed && len(problems) == 0 {
		add(err)
	}
	var some []string
	if !o.Prepare {
		some, err = n.readTables(ctx, t)
		for _, name := range t.awaited {
			if !slices.Contains(now.tables.configured, name) {
				add(cfg.Problem("source.tables", name+" does not exist; "+prepareFirst))
			}
		}
	} else if len(problems) == 0 {
		some, err = t.narrowToPreparation(ctx, n, cfg)
	} else {
		return nil, problems, nil
	}
	if away = capture.Away(err); away != nil {
		return nil, nil, away
	}
	add(err)
	tables, problems := t.tables, append(problems, some...)
	if len(tables) == 0 || o.Prepare {
		return t, problems, nil
	}
	add(checkNewTenants(running, now.tables, tables, n.stores.Registry))
	add(Refusals(cfg, tables))
	sinks.AddSections(&merged, cfg)
	objects, err := n.host.objects.wanted(ctx, kind.Target{Config: adopted, File: cfg, Tables: tables, Now: now, Views: defs})
	add(err)
	usable := slices.Concat(tables, n.host.folds.Preview(wantedFolds(objects)))
	if !capture.SameExclusions(n.cfg, &merged) {
		add(n.checkReopen(&merged, usable))
	}
	compiled, served, err := n.compileFiles(ctx, t, usable)
	add(err)
	if parsed && err == nil {
		add(callers.CheckClaims(cfg, slices.Concat(compiled, served)))
		add(CheckOverrides(t.waiting.withoutSettings(cfg), compiled))
	}
	problems = append(problems, callers.RefusedRules(slices.Concat(compiled, served))...)
	add(n.host.past.CheckNames(compiled))
	add(errors.Join(n.checkNeededEmbedders(ctx, cfg, slices.Concat(compiled, served)), n.checkServedTexts(cfg, slices.Concat(compiled, served))))
	if len(problems) > 0 {
		return nil, problems, nil
	}
	t.compiled = compiled
	wanted, err := Describe(ctx, &merged, n.stores.Registry, tables, n.state.get().keepServed(compiled), t.waiting.files()...)
	if away = capture.Away(err); away != nil {
		return nil, nil, away
	}
	add(err)
	if wanted != nil {
		wanted.Respelled = follow.Remember(now.wantedViews(), now.tables.follows, n.stores.Registry).Respelled(compiled, usable)
		wanted.Objects, wanted.Access, wanted.Searches = describeDefinitions(objects), callers.Describe(cfg, defs), callers.DescribeSearches(defs)
		wanted.Settings, err = kind.Settings(cfg)
		add(err)
	}
	hidden, err := running.HiddenChanges(cfg)
	add(err)
	for _, s := range hidden {
		t.restart = append(t.restart, plan.SettingChange{Name: s.Name, Deployed: s.Value, Configured: s.Value})
	}
	t.wanted, t.objects = wanted, objects
	standIns := callers.StandInsOf(cfg.Access, compiled, now.servedViews())
	rebuilt := slices.DeleteFunc(slices.Clone(defs), func(d *views.Definition) bool { return standIns[d.Name] != "" })
	t.warnings = slices.Concat(callers.Warnings(cfg, defs, time.Now()), callers.RuleWarnings(t.waiting.fitting(defs), compiled),
		sensitiveTexts(&merged, used.Mark(&merged, n.stores.Registry, tables, compiled), n.stores.Registry), callers.TypeWarnings(cfg, t.waiting.fitting(defs), compiled), follow.Warnings(compiled))
	t.claimWarnings = n.options.access.ClaimWarnings(cfg, rebuilt, n.checkClaim)
	return t, problems, nil
}

// awaits is Policy.AwaitsMigrations for an apply. `lanternist dev` shows mistakes at once instead.
func (n *Daemon) awaits(t *target) bool {
	return config.HealingOf(t.sinks).Follows && n.options.slot == nil
}

// readTables sets the names and the tables of a target, and returns their problems.
func (n *Daemon) readTables(ctx context.Context, t *target) (problems []string, err error) {
	var errs [4]error
	source, follows := capture.SourceConfig(t.sinks), n.state.get().tables.follows
	if source.Columns, errs[0] = n.source.CheckChange(ctx, t.sinks); capture.Away(errs[0]) != nil {
		return nil, errs[0]
	}
	if follows {
		source.Tables, _, errs[1] = follow.TablesOf(n.stores.Registry).Read(ctx, source, source.Tables)
	}
	if n.awaits(t) && errs[1] == nil {
		source.Tables, t.awaited, errs[2] = n.source.WithoutAwaited(ctx, source.Tables)
	}
	t.names = source.Tables
	t.tables, problems, errs[3] = capturable(ctx, source)
	return problems, errors.Join(errs[:]...)
}

// capturable checks the tables of a configuration, and whether the daemon may add them to the publication.
func capturable(ctx context.Context, source cdc.Config) (tables []*row.Schema, problems []string, err error) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	report, err := cdc.PreflightTables(ctx, source, source.Tables)
	if err != nil {
		return nil, nil, fmt.Errorf("source: %w", err)
	}
	for _, p := range report.Problems {
		if p.Severity == cdc.Warning {
			continue
		}
		text := "source: " + p.What
		if p.Fix != "" {
			text += "; fix: " + p.Fix
		}
		problems = append(problems, text)
	}
	if len(problems) > 0 {
		return report.Tables, problems, nil
	}
	change, err := cdc.PlanPublication(ctx, source, source.Tables, nil)
	switch {
	case err != nil:
		return report.Tables, nil, fmt.Errorf("source: %w", err)
	case len(change.SQL) > 0 && change.Refused != "":
		refused := &cdc.PublicationError{Publication: change.Publication, Why: change.Refused, SQL: change.SQL}
		problems = append(problems, "source: "+refused.Error())
	}
	return report.Tables, problems, nil
}

// Describe returns the deployment that a configuration wants. registry may be nil.
func Describe(
	ctx context.Context, cfg *config.Config, registry *schemas.Registry, tables []*row.Schema, compiled []*views.View, coming ...*views.Definition,
) (*plan.Deployment, error) {
	d := &plan.Deployment{Tables: []plan.Table{}, Projectors: []plan.Projector{}}
	rows, err := cdc.EstimateRows(ctx, capture.SourceConfig(cfg), tables)
	if err != nil {
		return nil, err
	}
	for i, s := range used.Mark(cfg, registry, tables, compiled, coming...) {
		d.Tables = append(d.Tables, plan.Table{OID: s.OID, Name: s.QualifiedName(), Rows: rows[i]})
		d.Unused = append(d.Unused, used.Unstored(s)...)
	}
	for _, v := range compiled {
		for _, sink := range sinks.Configured(cfg).Of(v) {
			d.Projectors = append(d.Projectors, plan.Describe(v, sink))
		}
	}
	d.Folds, d.Consumers = events.FoldsOf(compiled), events.WantedConsumers(cfg)
	if d.Objects, err = describeWanted(cfg); err != nil {
		return nil, err
	}
	d.Settings, err = kind.Settings(cfg)
	return d, err
}

// removalWarnings names what keeps the removed views from being dropped in Postgres. It is no reason to refuse the
// files, because a later migration may drop it.
func (t *target) removalWarnings(ctx context.Context, now *state, open *sinks.Set) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	for _, p := range now.projectors() {
		if p.sink != sinks.Postgres || slices.ContainsFunc(t.wanted.Projectors, func(w plan.Projector) bool { return w.Name == p.Name() }) {
			continue
		}
		view := p.view().Name()
		obstacles, err := open.Postgres().Obstacles(ctx, view)
		if err != nil {
			obstacles = []string{"it is unknown what depends on it: " + err.Error()}
		}
		for _, text := range obstacles {
			warnings = append(warnings, "the SQL view "+view+" is no longer written, but may stay with its old rows: "+text)
		}
	}
	return warnings
}
