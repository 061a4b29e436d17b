package daemon

import (
	"errors"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/follow"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/resources"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/route"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/store/deadletter"
)

// newAPI creates the query API with the parts of the daemon that it reads. Without a lobby or a node, it listens.
func newAPI(n *Daemon) (*httpapi.Server, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(n.capture.Pump.Stages())
	store, err := events.NewStore(n.host.Host)
	if err != nil {
		return nil, err
	}
	translator, err := n.host.rules.NewTranslator(nil)
	if err != nil {
		return nil, err
	}
	if err := envelopes.Register(registry, translator); err != nil {
		return nil, err
	}
	if err := folds.Register(registry, n.folds); err != nil {
		return nil, err
	}
	// A table may have changed since a rule was written. This does not stop the daemon, but its consumers wait.
	current, _ := follow.OutboxesOf(n.cfg, n.stores.Registry).Current(n.cfg, n.state.get().tables.captured())
	if err := events.Check(current, n.host.rules.Contracts(), n.state.get().tables.captured()); err != nil {
		n.log.Error("declared events do not fit the tables; see: lanternist check", "error", err)
	}
	cfg := roleConfig(n.cfg, n.options, n.source.Lineage())
	cfg.Reopens = n.reopens
	parts := httpapi.Parts{
		Schemas: &schemaAPI{rules: n.host.rules, stores: n.stores, state: n.state, reconciler: n.reconciler},
		Changes: n, Source: n.capture, Outages: n.capture,
		Load: n.LoadStatus, Metrics: registry, EventStore: store, Folds: n.folds,
		Lobby: n.options.lobby, Disks: n.disks.Waiting, Slot: n.capture.SlotStatus,
		Translator: translator, Consumers: n.host.consumers, Ages: &n.options.access.Ages,
		Warnings: func() []string {
			now := n.state.get()
			return slices.Concat(events.RuleWarnings(translator, now.tables.captured()), events.OutboxWarnings(now.config, n.stores.Registry, now.tables.captured()),
				waitWarnings(now), n.folds.Warnings())
		},
	}
	parts.Claims, parts.WithheldClaims, parts.Preparation = n.state.claimsSource, n.withheldClaims, n.reconciler.describePreparation
	confirmer := newConfirmer(n)
	parts.Confirmer, parts.RunConfirmer = confirmer, confirmer.Run
	if l := n.options.leader; l != nil {
		parts.Node = l.Front
	}
	if err := n.services.expose(&parts); err != nil {
		return nil, err
	}
	check := verifier{source: n.source, folds: func() *folds.Set { return n.folds }, ask: n.capture.Reader.RequestPosition}
	return n.reconciler.runners.newServer(cfg, parts, check, n.services.statuses)
}

// newServer creates the API of a daemon or a follower, and makes it read the views from their projectors. It completes
// parts and check with what all roles have. others returns the statuses of the projectors of events, and may be nil.
func (rs *runners) newServer(cfg route.Config, parts httpapi.Parts, check verifier, others func() []projectors.Status) (*httpapi.Server, error) {
	s, registry := rs.stores, parts.Metrics
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	err := errors.Join(
		deadletter.Register(registry, s.Letters), projectors.RegisterSinks(registry, s.Sinks.Statuses), RegisterSummaries(registry, s.Mirror))
	if err != nil {
		return nil, err
	}
	served := &servedViews{log: rs.log, stores: s, state: rs.state}
	check.cfg, check.log, check.stores, check.state = rs.cfg, rs.log, s, rs.state
	parts.Views = append(served.all(), parts.Views...) // the latter are views as of moments
	parts.Verify, parts.Comparison = check.verify, check.comparison
	parts.Journal, parts.Mirror, parts.Letters, parts.Sinks = s.Journal, s.Mirror, s.Letters, s.Sinks.Statuses
	parts.Claims, parts.IsSecret = declaredClaims(rs.access, parts.Claims), s.Withholding.IsSecret
	parts.Personal = func(table *row.Schema) []string { return s.Sealing.Rules.Columns(table, s.Registry) }
	if served.api, err = httpapi.New(cfg, parts, rs.log); err != nil {
		return nil, err
	}
	rs.serving = served.serve
	return served.api, projectors.Register(registry, rs.state.heldProjectors, others, served.api.SourceLag)
}

// roleConfig returns the configuration of the API of a daemon or a follower.
func roleConfig(c *config.Config, o Options, lineage capture.Lineage) route.Config {
	cfg := apiConfig(c, o.Version, o.access)
	cfg.Epoch, cfg.Deployment, cfg.Embed = lineage.Epoch, lineage.Deployment, o.embedders.Query
	cfg.RulesNeedCredential = o.slot == nil
	return cfg
}

// apiConfig returns the configuration of the API.
func apiConfig(c *config.Config, version string, a *callers.Control) route.Config {
	connections, live := resources.Connections(c)
	prefix := c.HTTP.Prefix
	if c.HTTP.Token.IsZero() && a.Authenticator() == nil {
		prefix = "" // the requests of a proxy find no route
	}
	return route.Config{
		Listen: c.HTTP.Listen, Token: c.HTTP.Token.Reveal(), TLSCert: c.Path(c.HTTP.TLSCert), TLSKey: c.Path(c.HTTP.TLSKey),
		Prefix: prefix, CORS: c.HTTP.CORS, SourceURL: c.Source.URL.Reveal(), RenewableSourceURL: c.Source.URL.Renewable(), Version: version,
		MaxWait: c.HTTP.MaxWait.D(), MaxWaiters: c.HTTP.MaxWaiters, ReadTimeout: c.HTTP.ReadTimeout.D(), MaxConnections: connections,
		MaxLive: live, LiveMemory: int64(c.HTTP.LiveMemory),
		WaitFor: c.HTTP.WaitFor, MaxComposing: c.HTTP.MaxComposing, Access: a.Authenticator(), Tuning: a.TuningOf,
		Origins: a.Origins, Policy: a.PolicyOf, MaxStaleness: a.MaxStaleness,
	}
}

// Projectors returns the projectors that run on this node.
func (n *Daemon) Projectors() []*projectors.Runner { return n.state.heldProjectors() }

// heldProjectors returns the projectors that run on this node.
func (s *stateStore) heldProjectors() (all []*projectors.Runner) {
	for _, r := range s.get().projectors() {
		if isHeld(r.duty) {
			all = append(all, r.Runner)
		}
	}
	return all
}

// LoadStatus returns the progress of loading tables.
func (n *Daemon) LoadStatus() wire.LoadStatus { return n.capture.LoadStatus() }
