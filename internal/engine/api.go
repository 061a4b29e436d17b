package engine

import (
	"context"
	"fmt"
	"slices"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/folds"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/identity"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/cache"
	"github.com/lanternist/lanternist/views"
)

// newAPI creates the query API with the parts of the daemon that it reads.
func newAPI(n *Daemon) (*httpapi.Server, error) {
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	if err := projectors.Register(registry, n.Projectors, n.services.statuses); err != nil {
		return nil, err
	}
	if err := deadletter.Register(registry, n.Letters); err != nil {
		return nil, err
	}
	if err := projectors.RegisterSinks(registry, n.Sinks.Statuses); err != nil {
		return nil, err
	}
	store, err := newEventStore(n.host)
	if err != nil {
		return nil, err
	}
	translator, err := NewTranslator(n.cfg, n.contracts, n.host.source, n.Journal, n.host.tablesNow)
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
	if err := CheckEvents(n.cfg, n.contracts, n.state.get().tables.captured()); err != nil {
		n.log.Error("declared events do not fit the tables; see: lanternist check", "error", err)
	}
	cfg := apiConfig(n.cfg, n.options.Version)
	cfg.Listener, cfg.Epoch, cfg.Deployment = n.listener, n.epoch(), identity.Deployment(&n.identity.Source, n.identity.Slot.Name)
	parts := httpapi.Parts{
		Views: n.apiViews(), Verify: n.verify, Changes: n, Schemas: n, Sinks: n.Sinks.Statuses,
		Source: n.reader, Journal: n.Journal, Mirror: n.Mirror, Letters: n.Letters,
		Load: n.LoadStatus, Metrics: registry, EventStore: store,
		Disks: n.disks.waiting, Slot: n.slots.status,
		Translator: translator, Consumers: n.host.consumers,
	}
	if err := n.services.expose(&parts); err != nil {
		return nil, err
	}
	api, err := httpapi.New(cfg, parts, n.log)
	if err != nil {
		return nil, err
	}
	n.serving = func(view string) { n.serve(api, view) }
	return api, nil
}

// apiConfig returns the configuration of the API.
func apiConfig(c *config.Config, version string) httpapi.Config {
	return httpapi.Config{
		Listen: c.HTTP.Listen, Token: c.HTTP.Token.Reveal(), TLSCert: c.Path(c.HTTP.TLSCert), TLSKey: c.Path(c.HTTP.TLSKey),
		Prefix: c.HTTP.Prefix, CORS: c.HTTP.CORS, SourceURL: c.Source.URL.Reveal(), Version: version,
		MaxWait: c.HTTP.MaxWait.D(), MaxWaiters: c.HTTP.MaxWaiters, ReadTimeout: c.HTTP.ReadTimeout.D(), MaxConnections: maxConnections(openFiles()),
	}
}

// Projectors returns the present projectors.
func (n *Daemon) Projectors() []*projectors.Runner {
	var all []*projectors.Runner
	for _, r := range n.state.get().projectors() {
		all = append(all, r.Runner)
	}
	return all
}

// serve makes the API read a view with the present definition and sinks of its projectors, or not at all if it has no
// projector.
func (n *Daemon) serve(api *httpapi.Server, name string) {
	n.swapping.Lock() // otherwise an older definition could replace a newer one
	defer n.swapping.Unlock()
	v := n.apiView(n.state.get().view(name))
	if v == nil {
		api.DropView(name)
	} else if err := api.PutView(v); err != nil {
		n.log.Error("view not served by its new definition", "view", name, "error", err)
	}
}

// LoadStatus returns the progress of loading tables.
func (n *Daemon) LoadStatus() httpapi.LoadStatus {
	p := n.loader.Progress()
	s := httpapi.LoadStatus{Loading: p.Loading, Rows: p.Rows, Total: p.Total}
	for _, t := range p.Failing {
		s.Failing = append(s.Failing, httpapi.LoadError(t))
	}
	return s
}

// apiViews returns all views as the API reads them.
func (n *Daemon) apiViews() (all []*httpapi.View) {
	for _, v := range n.state.get().views {
		if served := n.apiView(v); served != nil {
			all = append(all, served)
		}
	}
	return all
}

// apiView returns a view with the sinks that readers use, or nil if it has no projector. A view that was added to a
// sink is read from its other sinks until it has documents there.
func (n *Daemon) apiView(v deployedView) (served *httpapi.View) {
	readable := slices.ContainsFunc(v.projectors, (*runner).hasDocuments)
	for _, p := range v.projectors {
		if readable && p.added && !p.hasDocuments() {
			continue
		}
		now := p.Definition()
		if served == nil {
			served = &httpapi.View{Definition: now.View, Added: p.added}
		}
		n.Sinks.Find(p.sink).Serve(served, now, p, n.composeFor(now.View))
	}
	return served
}

// composeFor returns a function that composes documents from the mirror if they are missing in the cache. The function
// returns cache.ErrUnavailable while a table of the view is being loaded.
func (d *Deployment) composeFor(v *views.View) cache.Compose {
	loading := func() error {
		for _, s := range v.Schemas() {
			if !d.Mirror.Loaded(s.OID) {
				return fmt.Errorf("%w: %s is being loaded", cache.ErrUnavailable, s.QualifiedName())
			}
		}
		return nil
	}
	return func(ctx context.Context, ids []string) (docs []views.Document, version event.Offset, err error) {
		if err := loading(); err != nil {
			return nil, 0, err
		}
		s, err := d.Mirror.Snapshot(ctx)
		if err != nil {
			return nil, 0, fmt.Errorf("take a snapshot: %w", err)
		}
		defer func() {
			if closing := s.Close(); err == nil {
				err = closing
			}
		}()
		if err := loading(); err != nil { // it may have begun before the snapshot
			return nil, 0, err
		}
		composer := v.Composer()
		composer.SetContext(ctx)
		for _, id := range ids {
			doc := views.Document{ID: id} // an id that is not a key of the view has no document
			if key, err := v.Key(id); err == nil {
				if doc, err = composer.Compose(s, key); err != nil {
					return nil, 0, err
				}
			}
			docs = append(docs, doc)
		}
		return docs, s.Progress().Offset, nil
	}
}
