package engine

import (
	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/edition"
	"github.com/lanternist/lanternist/internal/engine/callers"
	"github.com/lanternist/lanternist/internal/engine/events"
	"github.com/lanternist/lanternist/internal/engine/follow"
	"github.com/lanternist/lanternist/internal/engine/resources"
	"github.com/lanternist/lanternist/projectors"
)

// newAPI creates the query API with the parts of the daemon that it reads. Without a lobby or a node, it listens.
func newAPI(n *Daemon) (*httpapi.Server, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := deadletter.Register(registry, n.stores.Letters); err != nil {
		return nil, err
	}
	if err := projectors.RegisterSinks(registry, n.stores.Sinks.Statuses); err != nil {
		return nil, err
	}
	store, err := events.NewStore(n.host.Host)
	if err != nil {
		return nil, err
	}
	translator, err := events.NewTranslator(n.cfg, n.contracts, n.host.Source, n.stores.Journal, n.stores.Registry, n.host.TablesNow)
	if err != nil {
		return nil, err
	}
	if err := domain.Register(registry, translator); err != nil {
		return nil, err
	}
	if err := folds.Register(registry, n.folds); err != nil {
		return nil, err
	}
	// A table may have changed since a rule was written. This does not stop the daemon. If the rule cannot make an event,
	// the metadata of the change's event lists the problem.
	current, _ := follow.OutboxesOf(n.cfg, n.stores.Registry).Current(n.cfg, n.state.get().tables.captured())
	if err := events.Check(current, n.contracts, n.state.get().tables.captured()); err != nil {
		n.log.Error("declared events do not fit the tables; see: lanternist check", "error", err)
	}
	cfg := apiConfig(n.cfg, n.options.Version, n.options.access)
	lineage := n.source.Lineage()
	cfg.Epoch, cfg.Deployment = lineage.Epoch, lineage.Deployment
	cfg.Embed = n.options.embedders.Query
	cfg.Reopens = func() bool { return n.options.carriedApply() != nil }
	served := &servedViews{log: n.log, stores: n.stores, state: n.state}
	check := verifier{
		cfg: n.cfg, log: n.log, stores: n.stores, state: n.state, source: n.source, ask: n.capture.Reader.RequestPosition,
		folds: func() *folds.Set { return n.folds },
	}
	parts := httpapi.Parts{
		Views: served.all(), Verify: check.verify, Comparison: check.comparison, Changes: n, Schemas: &schemaAPI{cfg: n.cfg, contracts: n.contracts, stores: n.stores, state: n.state, reconciler: n.reconciler},
		Sinks:  n.stores.Sinks.Statuses,
		Source: n.capture, Outages: n.capture, Journal: n.stores.Journal, Mirror: n.stores.Mirror, Letters: n.stores.Letters,
		Load: n.LoadStatus, Metrics: registry, EventStore: store,
		Lobby: n.options.lobby, Disks: n.disks.Waiting, Slot: n.capture.SlotStatus,
		Translator: translator, Consumers: n.host.consumers,
		Warnings: func() []string {
			now := n.state.get()
			return append(events.OutboxWarnings(n.cfg, n.stores.Registry, now.tables.captured()), waitWarnings(now, n.reconciler.pauses)...)
		},
	}
	parts.Claims, parts.WithheldClaims = declaredClaims(n.options.access, n.state.claimsSource), n.withheldClaims
	confirmer := newConfirmer(n)
	parts.Confirmer, parts.RunConfirmer = confirmer, confirmer.Run
	if l := n.options.leader; l != nil {
		parts.Node = l.front
	}
	if err := n.services.expose(&parts); err != nil {
		return nil, err
	}
	api, err := httpapi.New(cfg, parts, n.log)
	if err != nil {
		return nil, err
	}
	if err := projectors.RegisterWithLag(registry, n.Projectors, n.services.statuses, api.SourceLag); err != nil {
		return nil, err
	}
	served.api, n.reconciler.runners.serving = api, served.serve
	return api, nil
}

// apiConfig returns the configuration of the API.
func apiConfig(c *config.Config, version string, a *callers.Control) httpapi.Config {
	connections, live := resources.Connections(c)
	return httpapi.Config{
		Listen: c.HTTP.Listen, Token: c.HTTP.Token.Reveal(), TLSCert: c.Path(c.HTTP.TLSCert), TLSKey: c.Path(c.HTTP.TLSKey),
		Prefix: c.HTTP.Prefix, CORS: c.HTTP.CORS, SourceURL: c.Source.URL.Reveal(), RenewableSourceURL: c.Source.URL.Renewable(), Version: version,
		MaxWait: c.HTTP.MaxWait.D(), MaxWaiters: c.HTTP.MaxWaiters, ReadTimeout: c.HTTP.ReadTimeout.D(), MaxConnections: connections,
		MaxLive: live, LiveMemory: int64(c.HTTP.LiveMemory),
		SyncWaitsForSink: c.Edition >= edition.Of2027,
		WaitFor:          c.HTTP.WaitFor, MaxComposing: c.HTTP.MaxComposing, Access: a.Authenticator(), Tuning: a.TuningOf,
		Origins: a.Origins, Policy: a.PolicyOf, MaxStaleness: a.MaxStaleness, Ages: &a.Ages,
	}
}

// Projectors returns the projectors that run on this node.
func (n *Daemon) Projectors() []*projectors.Runner { return n.state.heldProjectors() }

// heldProjectors returns the projectors that run on this node.
func (s *stateStore) heldProjectors() (all []*projectors.Runner) {
	for _, r := range s.get().projectors() {
		if r.duty.held() {
			all = append(all, r.Runner)
		}
	}
	return all
}

// LoadStatus returns the progress of loading tables.
func (n *Daemon) LoadStatus() httpapi.LoadStatus { return n.capture.LoadStatus() }
