package daemon

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/access/rules"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views"
)

// FollowerViews runs the projectors of a follower with the same parts as a daemon. It has no reconciler, because the
// leader decides what is deployed. It is safe for concurrent use.
type FollowerViews struct {
	options Options
	runners *runners // its state has the follower's tables, and the views that it runs
	vectors localVectors
}

// NewFollowerViews returns the views of a follower that runs none yet. It does no I/O.
func (p *Process) NewFollowerViews(cfg *config.Config, open *stores.Stores, dutyOf func(view string) Duty) *FollowerViews {
	rs := newViewParts(cfg, open, &stateStore{}, p.log).runners
	rs.dutyOf = dutyOf
	rs.access = p.options.access
	return &FollowerViews{p.options, rs, localVectors{cfg: cfg, stores: open, state: rs.state, embedders: p.options.embedders, log: p.log}}
}

// NewAPI creates the API for the views of this node. Call it once, before Epoch and NewProjector.
func (f *FollowerViews) NewAPI(ctx context.Context, feed *capture.Follower, node httpapi.Node, claims rules.ClaimsFinder) (*httpapi.Server, error) {
	rs := f.runners
	rs.lineage, rs.vectors = feed.Lineage(), f.vectors.forProjectors()
	source, err := capture.OpenSource(ctx, rs.cfg, rs.stores, rs.state, rs.log)
	if err != nil {
		return nil, err
	}
	translator, err := events.NewTranslator(ctx, rs.cfg, rs.lineage.Source, rs.stores, feed.Tables)
	if err != nil {
		return nil, err
	}
	parts := httpapi.Parts{Node: node, Source: feed, Load: feed.LoadStatus, Metrics: prometheus.NewRegistry(), Translator: translator, Claims: claims}
	parts.Ages = &f.options.access.Ages
	return rs.newServer(roleConfig(rs.cfg, f.options, rs.lineage), parts, verifier{source: source, folds: feed.Folds, ask: feed.RequestPosition}, nil)
}

// Epoch returns the epoch of the source that the projectors follow.
func (f *FollowerViews) Epoch() string { return f.runners.lineage.Epoch }

// While runs requested steps, the checks of the sinks and some jobs until do returns. Then it stops them in this order.
// failed receives the error of each one that ends earlier.
func (f *FollowerViews) While(do func(failed <-chan error) error, jobs ...func(context.Context) error) error {
	rs := f.runners
	requests := func(ctx context.Context) error { return rs.steps.Run(ctx, rs.retireExcluded) }
	jobs = append([]func(context.Context) error{requests, rs.stores.Sinks.Watch}, jobs...)
	failed := make(chan error, len(jobs))
	var stages []*stage
	for _, job := range jobs {
		stages = append(stages, start(failed, job))
	}
	err := do(failed)
	for _, s := range stages {
		if stopping := s.stop("views", stopHTTP); stopping != nil {
			rs.log.Warn("views not stopped", "error", stopping)
		}
	}
	return err
}

// HostedProjector is the projector of a view on a follower.
type HostedProjector struct {
	*projectors.Runner
	own *runner
}

// Report returns the status that the API shows.
func (p HostedProjector) Report() projectors.Status { return p.own.Status() }

// NewProjector returns a projector that does not run yet. The journal retains events for it until the caller releases
// its name.
func (f *FollowerViews) NewProjector(v *views.View, sink string) HostedProjector {
	p := f.runners.makeRunner(f.runners.definitions.place(v, sink), false)
	return HostedProjector{p.Runner, p}
}

// Publish replaces the projectors of a view in the state and the API.
func (f *FollowerViews) Publish(view string, hosted []HostedProjector) {
	var was, list []*runner
	for _, p := range hosted {
		list = append(list, p.own)
	}
	f.runners.state.update(func(next *state) {
		next.changeView(view, func(now *deployedView) { was, now.projectors = now.projectors, list })
	})
	f.runners.serving(view)
	for _, p := range was {
		p.removed.Store(true) // this cancels a rebuild
	}
	f.runners.steps.Wake()
}

// PersonalData returns what an erasure must reach on this node.
func (f *FollowerViews) PersonalData() PersonalData { return PersonalData{f.runners.stores, f.vectors} }

// TidyVectors deletes unused vectors until ctx ends. deployed reports whether a view may still run on any node.
func (f *FollowerViews) TidyVectors(ctx context.Context, deployed func(view string) bool) error {
	return f.vectors.tidy(ctx, deployed)
}

// Index gives the mirror the indexes of a view.
func (f *FollowerViews) Index(ctx context.Context, v *views.View) error {
	return f.runners.definitions.index(ctx, v)
}

// IndexTarget gives the mirror the indexes of a target's views, and those of their generations in the sinks.
func (f *FollowerViews) IndexTarget(ctx context.Context, target *shared.Target, tables []*row.Schema) error {
	d := f.runners.definitions
	d.state.update(func(next *state) { next.tables = tableSet{names: target.Tables}.with(tables...) })
	compiled, err := compileTarget(ctx, f.runners.cfg, d.stores, target, tables)
	if err != nil {
		return err
	}
	older, _ := (&definitions{log: d.log, stores: d.stores, state: compiled}).storedViews(ctx)
	d.indexes.Add(append(older, compiled.get().wantedViews()...)...)
	d.indexes.Keep(tables)
	if err := d.stores.Mirror.KeepSummaries(d.state.get().summaries()); err != nil {
		return err
	}
	return d.indexes.Ensure(ctx, d.stores.Mirror)
}

// CheckTarget returns why a leader could not start with the views of a target and some tables, or nil.
func CheckTarget(ctx context.Context, cfg *config.Config, open *stores.Stores, target *shared.Target, tables []*row.Schema) error {
	_, err := compileTarget(ctx, cfg, open, target, tables)
	return err
}

// compileTarget returns a state with the views of a target, compiled as a start would compile them with some tables.
func compileTarget(ctx context.Context, cfg *config.Config, open *stores.Stores, target *shared.Target, tables []*row.Schema) (*stateStore, error) {
	defs, err := target.Definitions()
	if err != nil {
		return nil, err
	}
	names := slices.Concat(target.Tables, cdc.TableNames(tableSet{}.with(tables...).captured())) // a table may have a new name
	c := &compiler{cfg: cfg, stores: open, state: &stateStore{}}
	c.state.update(func(next *state) { next.tables = tableSet{names: names, configured: target.Tables}.with(tables...) })
	return c.state, c.compileAccepted(ctx, defs, nil)
}
