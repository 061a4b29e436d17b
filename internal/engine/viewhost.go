package engine

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/prometheus/client_golang/prometheus"
	"github.com/prometheus/client_golang/prometheus/collectors"

	"github.com/lanternist/lanternist/control"
	"github.com/lanternist/lanternist/deadletter"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/cluster/front"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/events"
	"github.com/lanternist/lanternist/internal/engine/schedule"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/row"
)

// viewHost runs the views that the leader assigns to a follower, and answers requests for them. It is safe for
// concurrent use.
type viewHost struct {
	*nodeParts
	version string
	standby *standby
	state   *stateStore
	runners *runners

	assigned atomic.Pointer[assignments] // the last ones; nil before the first
	woken    chan struct{}
	letters  sync.Map // by running view: a control.Store that is fenced by its duty

	mu     sync.Mutex
	hosted map[string]*hostedView
	newest map[uint32]uint32 // by OID: the ID of the newest definition that has arrived
}

func newViewHost(f *follower, s *standby, parts viewParts) *viewHost {
	h := &viewHost{
		nodeParts: f.nodeParts, version: f.version, standby: s, state: parts.state, runners: parts.runners,
		woken: make(chan struct{}, 1), hosted: map[string]*hostedView{}, newest: map[uint32]uint32{},
	}
	h.runners.duties = &viewDuties{}
	h.runners.restrict(f.settings.access.Control)
	s.Letters.Share(h.lettersOf)
	return h
}

// assign stores the leader's assignments, and returns the state of their views.
func (h *viewHost) assign(a assignments) (hostReport, error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch was := h.assigned.Load(); {
	case a.Format > assignmentFormat:
		return hostReport{}, fmt.Errorf("assignments have format %d, and this version reads %d; upgrade this node", a.Format, assignmentFormat)
	case was != nil && (a.Term < was.Term || a.Term == was.Term && a.Number < was.Number):
		return hostReport{}, errors.New("newer assignments have arrived")
	}
	h.assigned.Store(&a)
	h.wake()
	report := hostReport{Views: map[string]viewReport{}}
	for name, v := range h.hosted {
		report.Views[name] = v.report()
	}
	report.Needs = h.standby.capture.Needs() // after the statuses, so it includes each projector that they show running
	return report, nil
}

func (h *viewHost) wake() {
	select {
	case h.woken <- struct{}{}:
	default:
	}
}

// assignment returns the last assignment of a version of a view.
func (h *viewHost) assignment(v viewVersion) (assignment, *assignments, bool) {
	all := h.assigned.Load()
	if i := slices.IndexFunc(all.Views, func(a assignment) bool { return a.Name == v.Name }); i >= 0 && all.Views[i].key() == v.key() {
		return all.Views[i], all, true
	}
	return assignment{}, all, false
}

// run runs the assigned views until ctx ends. Before the first assignment it starts nothing.
func (h *viewHost) run(ctx context.Context) error {
	for h.assigned.Load() == nil || len(h.assigned.Load().Views) == 0 {
		select {
		case <-h.woken:
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	claims := &hostedClaims{host: h}
	api, err := h.newAPI(ctx, claims)
	if err != nil {
		return err
	}
	failed := make(chan error, 4)
	stages := []*stage{
		start(failed, func(ctx context.Context) error {
			return h.runners.steps.Run(ctx, func() []schedule.Step { return nil })
		}),
		start(failed, h.standby.Sinks.Watch), start(failed, claims.run), start(failed, api.Run),
	}
	h.front.SetLocal(api, front.Follower)
	err = h.hostAll(ctx, failed)
	h.front.SetLocal(nil, front.Follower)
	for _, s := range stages {
		if stopping := s.stop("views", stopHTTP); stopping != nil {
			h.log.Warn("views not stopped", "error", stopping)
		}
	}
	return err
}

// hostAll starts and stops a hostedView for each assignment, until ctx ends or a stage fails.
func (h *viewHost) hostAll(ctx context.Context, failed <-chan error) error {
	ctx, cancel := context.WithCancel(ctx)
	var running sync.WaitGroup
	defer running.Wait()
	defer cancel()
	for {
		h.mu.Lock()
		for _, v := range h.hosted {
			if _, _, ok := h.assignment(v.viewVersion); !ok {
				v.stop()
			}
		}
		for _, a := range h.assigned.Load().Views {
			if h.hosted[a.Name] != nil {
				continue
			}
			ctx, stop := context.WithCancel(ctx)
			v := &hostedView{viewVersion: a.viewVersion, host: h, stop: stop}
			h.hosted[a.Name] = v
			running.Go(func() {
				v.run(ctx)
				h.mu.Lock()
				defer h.mu.Unlock()
				delete(h.hosted, v.Name)
				h.wake()
			})
		}
		h.mu.Unlock()
		select {
		case <-h.woken:
		case err := <-failed:
			return err
		case <-ctx.Done():
		}
		if ctx.Err() != nil {
			return context.Cause(ctx)
		}
	}
}

// onDefinition is called with each new definition of a table before a row of it is stored. It pauses the views of the
// table. They then return to the leader, which decides how they continue.
func (h *viewHost) onDefinition(s *row.Schema) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.newest[s.OID] = max(h.newest[s.OID], s.ID)
	for _, v := range h.hosted {
		v.pauseIfChanged()
	}
}

// lettersOf returns the control store with which the dead letters of a view are written, or nil.
func (h *viewHost) lettersOf(view string) control.Store {
	if store, ok := h.letters.Load(view); ok {
		return store.(control.Store)
	}
	return nil
}

// newAPI creates the API for the views of this node.
func (h *viewHost) newAPI(ctx context.Context, claims *hostedClaims) (*httpapi.Server, error) {
	s, lineage := h.standby, h.standby.capture.Lineage()
	registry := prometheus.NewRegistry()
	registry.MustRegister(collectors.NewGoCollector(), collectors.NewProcessCollector(collectors.ProcessCollectorOpts{}))
	source, err := capture.OpenSource(ctx, s.cfg, s.Stores, h.state, h.log)
	if err != nil {
		return nil, err
	}
	translator, err := events.NewTranslator(s.cfg, s.contracts, lineage.Source, s.Journal, s.Registry, s.capture.Tables)
	err = errors.Join(err,
		deadletter.Register(registry, s.Letters), projectors.RegisterSinks(registry, s.Sinks.Statuses), RegisterSummaries(registry, s.Mirror))
	if err != nil {
		return nil, err
	}
	cfg := apiConfig(s.cfg, h.version, h.settings.access.Control)
	cfg.Epoch, cfg.Deployment, cfg.Embed = lineage.Epoch, lineage.Deployment, h.embedders.Query
	check := verifier{cfg: s.cfg, log: h.log, stores: s.Stores, state: h.state, source: source, folds: s.capture.Folds, ask: s.capture.RequestPosition}
	api, err := httpapi.New(cfg, httpapi.Parts{
		Node: h.front, Source: s.capture, Journal: s.Journal, Mirror: s.Mirror, Letters: s.Letters, Metrics: registry, Sinks: s.Sinks.Statuses,
		Load: s.capture.LoadStatus, Verify: check.verify, Comparison: check.comparison, Translator: translator,
		Claims:   declaredClaims(h.settings.access.Control, claims.source),
		Personal: func(table *row.Schema) []string { return s.Sealing.Rules.Columns(table, s.Registry) },
	}, h.log)
	if err != nil {
		return nil, err
	}
	h.runners.lineage, h.runners.serving = lineage, (&servedViews{log: h.log, stores: s.Stores, state: h.state, api: api}).serve
	return api, projectors.RegisterWithLag(registry, h.state.heldProjectors, nil, api.SourceLag)
}
