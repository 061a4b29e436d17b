package daemon

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/schedule"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/projectors/tracing"
	"github.com/lanternist/lanternist/store/deadletter"
	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/plan"
)

// runners creates the projectors of views, and deletes what removed ones have left.
type runners struct {
	cfg    *config.Config
	log    *slog.Logger
	stores *stores.Stores
	state  *stateStore
	steps  *schedule.Scheduler

	definitions *definitions
	compiler    *compiler
	pauses      *pauser
	recorder    *recorder
	dutyOf      func(view string) Duty // returns nil without a cluster
	terms       *stores.Terms          // nil in a cluster
	dispatcher  projectors.Dispatcher

	// These are set before the first projector is created.
	lineage capture.Lineage
	tracer  *tracing.Tracer // nil if traces are off
	vectors *projectors.Vectors
	access  *callers.Control // nil: no view has rules
	// serving makes the API read a view from its present projectors. It is set before any of them runs.
	serving func(view string)
}

// create adds the missing projectors to the record, and then to the state. So the next process knows of them
// if they create anything. running means that the daemon runs.
func (rs *runners) create(ctx context.Context, running bool) (_ []*runner, err error) {
	if !running {
		if err := rs.recordRules(ctx, true); err != nil {
			return nil, err
		}
		if err := rs.resumeMoves(ctx); err != nil {
			return nil, err
		}
	}
	now := rs.state.get()
	var added []*runner
	defer func() {
		for _, p := range added {
			if err != nil {
				rs.stores.Journal.Release(p.Name())
			}
		}
	}()
	for _, v := range now.filter(deployedView.needsProjectors) {
		for _, sink := range v.missingSinks() {
			p := rs.runnerFor(v, sink, running)
			added = append(added, p)
			if rs.pauses.update(p); len(p.Paused()) > 0 {
				continue
			}
			if err := rs.compiler.acceptDefinitions(ctx, v.wanted, now.tables); err != nil {
				return nil, err
			}
		}
	}
	err = rs.recorder.recordAndUpdate(ctx, func(next *state) {
		for _, p := range added {
			next.dropRemoved(p.Name()) // it continues with the documents of an earlier view of its name, or retires them
			next.changeView(p.view().Name(), func(v *deployedView) {
				v.projectors, v.standbys = append(slices.Clip(v.projectors), p), without(v.standbys, p)
			})
		}
	})
	if err != nil {
		return nil, err
	}
	if running {
		rs.pauses.update() // a table may have changed meanwhile
	}
	return added, nil
}

// runnerFor returns the standby that has built the wanted view in a sink, or else a new projector.
func (rs *runners) runnerFor(v deployedView, sink string, running bool) *runner {
	for _, p := range v.standbys {
		if p.sink == sink && p.Configured().View.Same(v.wanted) {
			return p
		}
	}
	replaced := v.shownProjectors()
	p := rs.makeRunner(rs.definitions.place(v.wanted, sink), running || len(replaced) > 0)
	p.replaces = replaced
	return p
}

// makeRunner returns a projector that does not run yet.
func (rs *runners) makeRunner(def placement, added bool) *runner {
	sink, name := def.sink, def.View.Name()
	p := &runner{sink: sink, owner: rs, state: rs.state, duty: rs.dutyOf(name), added: added, access: rs.access, registry: rs.stores.Registry}
	cfg := projectors.Config{
		Name: name + "." + sink, Sink: sink, Epoch: rs.lineage.Epoch,
		Epochs: rs.lineage.Epochs, Gap: rs.lineage.Gap, Deployments: rs.lineage.Deployments, MayBeBackup: rs.lineage.MayBeBackup,
		KeepGenerations: zeroAsNone(rs.cfg.Projectors.KeepGenerations), VerifySample: zeroAsNone(rs.cfg.Projectors.VerifySample),
		InPlace: config.HealingOf(rs.cfg).Follows,
		Vectors: rs.vectors, Dispatcher: &rs.dispatcher,
		Lease:        rs.leaseOf(name),
		Switch:       func(v *views.View) (bool, <-chan struct{}) { return mayPromote(p, v) },
		Compile:      rs.definitions.compileFor(def),
		AllowMissing: func() bool { return rs.state.get().view(name).allowMissing },
		Replaces: func() (list []*projectors.Runner) {
			for _, other := range p.replaces {
				if !other.removed.Load() {
					list = append(list, other.Runner)
				}
			}
			return list
		},
		Serving: func(projectors.Definition) { rs.serving(name) },
		Changed: func() {
			if added && !p.announced.Load() && hasDocuments(p) {
				rs.serving(name)
				p.announced.Store(true)
			}
			if (p.resumed || p.duty != nil) && !p.opened.Load() && p.Runner.Status().State != projectors.StateStarting {
				rs.serving(name)
				p.opened.Store(true)
			}
			rs.steps.Wake()
		},
	}
	if rs.tracer != nil {
		cfg.Tracer = rs.tracer
	}
	if sink == sinks.Postgres {
		cfg.Workers = sinks.PostgresWorkers
	}
	cfg = rs.stores.Sinks.WithPolicy(cfg, rs.cfg.Projectors.Policy(cfg.Name), sink)
	p.Runner = projectors.NewRunner(cfg, def.View, def.Store, rs.stores.Mirror, rs.stores.Journal, rs.stores.Letters, rs.log)
	rs.definitions.addStoredDefinitions(def)
	// The journal keeps everything for the projector until the projector reports what it needs.
	rs.stores.Journal.Retain(cfg.Name, 0)
	return p
}

// retire deletes the documents of a removed projector, unless they are to be kept, and its dead letters.
func (rs *runners) retire(ctx context.Context, p plan.Projector, keep bool) error {
	rs.stores.Journal.Release(p.Name)
	switch sink := rs.stores.Sinks.Find(p.Sink); {
	case keep:
	case sink == nil:
		rs.log.Warn("documents of a removed view stay where they are: their sink is not configured any more", "view", p.View, "sink", p.Sink)
	default:
		if err := rs.dropOwn(ctx, sink, p.View); err != nil {
			return fmt.Errorf("retire %s: %w", p.Name, err)
		}
	}
	_, err := rs.stores.Letters.DiscardAll(ctx, deadletter.Filter{View: p.View, WithStubs: true}, func(l *deadletter.Letter) bool {
		return l.Projector == p.Name || strings.HasPrefix(l.Projector, p.Name+"-g")
	}, nil)
	if err != nil {
		return fmt.Errorf("discard dead letters of %s: %w", p.Name, err)
	}
	if err := rs.recorder.recordAndUpdate(ctx, func(next *state) { next.dropRemoved(p.Name) }); err != nil {
		return err
	}
	rs.log.Info("view retired", "view", p.View, "sink", p.Sink, "documents_kept", keep)
	return nil
}

// dropOwn removes a view from a sink, unless its live generation belongs to another deployment.
func (rs *runners) dropOwn(ctx context.Context, s *sinks.OpenSink, view string) error {
	infos, err := s.Generations(ctx, view)
	if err != nil {
		return err
	}
	if live, ok := sinks.LiveGeneration(infos); ok && errors.Is(projectors.Owned(live, view, s.Name, rs.lineage.Deployments), projectors.ErrForeign) {
		rs.log.Warn("documents of a removed view stay where they are: they belong to another deployment",
			"view", view, "sink", s.Name, "deployment", live.Deployment)
		return nil
	}
	return s.DropUnder(ctx, view, rs.leaseOf(view))
}

// leaseOf returns the right to write a view.
func (rs *runners) leaseOf(view string) sink.Lease {
	if rs.terms != nil {
		return rs.terms.Lease()
	}
	return rs.dutyOf(view)
}

// recordRules stores the rules in force. At a start, it first reads the earlier ones.
func (rs *runners) recordRules(ctx context.Context, starting bool) error {
	if rs.access == nil {
		return nil
	}
	if starting {
		if err := rs.access.LoadVersions(ctx, rs.stores.Control); err != nil {
			return err
		}
	}
	return rs.access.StoreVersions(ctx, rs.stores.Control)
}
