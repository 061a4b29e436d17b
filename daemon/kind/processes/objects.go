package processes

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/delivery/consumers"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/views/plan"
)

// servicePrefix begins the names of the objects of the HTTP services that processes call.
const servicePrefix = "service."

// removedWithProcess follows "deleted:" in the plan's line for a removed process.
const removedWithProcess = "its position in the journal, but no event of its instances"

// describeProcesses returns the objects of the services and the valid processes of a configuration.
func describeProcesses(cfg *config.Config) (all []plan.Object, err error) {
	var errs []error
	for name := range cfg.Processes.Services {
		o, err := describeService(cfg, name)
		all, errs = append(all, o), append(errs, err)
	}
	declared, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	for _, p := range declared {
		o, err := describeProcess(cfg, p)
		all, errs = append(all, o), append(errs, err)
	}
	return all, errors.Join(errs...)
}

func describeService(cfg *config.Config, name string) (plan.Object, error) {
	o, err := kind.DescribeObject(cfg, servicePrefix+name, "processes.services."+name)
	o.OnChange = "open calls end with the old settings"
	return o, err
}

func describeProcess(cfg *config.Config, p *process.Process) (plan.Object, error) {
	o, err := kind.DescribeObject(cfg, Prefix+p.Name)
	o.Settings = append(o.Settings, plan.Setting{Name: "definition", Value: p.Hash()})
	o.OnChange, o.Rules = "open instances continue with it", events.DigestRules(cfg)
	o.Backlog.Note = removedWithProcess
	return o, err
}

// processObjects adds processes and their services to one executor, and changes and removes them.
type processObjects struct {
	*kind.Host
	rules    *events.Rules
	executor *executor.Executor // nil without an event store
	// isStoreCaptured reports whether the journal gets the events of the event store.
	isStoreCaptured func() bool
}

// ObjectKinds returns the kinds of services and processes. Services come first, because processes wait for them.
// x is nil without an event store. isStoreCaptured reports whether the journal gets the events of that store.
func ObjectKinds(h *kind.Host, rules *events.Rules, x *executor.Executor, isStoreCaptured func() bool) []*kind.ObjectKind {
	p := &processObjects{Host: h, rules: rules, executor: x, isStoreCaptured: isStoreCaptured}
	return []*kind.ObjectKind{
		{Name: strings.TrimSuffix(servicePrefix, "."), Wanted: p.wantedServices},
		{Name: strings.TrimSuffix(Prefix, "."), Wanted: p.wanted, Stored: p.stored, Forget: p.forget, Resumes: true},
	}
}

func (p *processObjects) wantedServices(_ context.Context, t kind.Target) (all []*kind.Definition, err error) {
	services := executorServices(t.Config)
	for _, name := range slices.Sorted(maps.Keys(services)) {
		def := &kind.Definition{Open: func(ctx context.Context, o kind.Opening) (*kind.Instance, error) {
			if p.executor == nil {
				return &kind.Instance{}, nil
			}
			p.executor.PutService(name, services[name])
			if !o.Starting {
				if err := p.executor.RepeatBlocked(ctx, name); err != nil {
					p.Logger.Warn("blocked calls are repeated only after their pause", "service", name, "error", err)
				}
			}
			return &kind.Instance{Release: func() { p.executor.RemoveService(name) }}, nil
		}}
		if def.Object, err = describeService(t.Config, name); err != nil {
			return nil, err
		}
		all = append(all, def)
	}
	return all, nil
}

// wanted returns the processes of a configuration. It refuses those that cannot run, and changes that would strand
// instances.
func (p *processObjects) wanted(ctx context.Context, t kind.Target) (all []*kind.Definition, err error) {
	declared, invalid := events.DeclaredProcesses(t.Config)
	types, err := events.LoadContracts(t.Config)
	if errors.Join(invalid, err) != nil || processfile.UseContracts(types, declared...) != nil {
		return nil, nil //nolint:nilerr // the kinds of rules and folds report it
	}
	if p.executor == nil {
		if t.File != nil && len(declared) > 0 && !t.File.Events.Store.URL.IsZero() { // otherwise the configuration is invalid
			return nil, t.File.Problem("events.store.url", "processes need it, and it takes effect only at a start; restart the daemon")
		}
		return nil, nil
	}
	var deployed Deployed
	if deployed.Names, err = Recorded(ctx, p.Control); err != nil {
		return nil, err
	}
	if t.File != nil { // a start does not refuse the removal of a service, because it cannot tell one
		deployed.Services = Among(t.Now.DescribeObjects()).Services
	}
	errs, since := []error{p.admit(ctx, t, declared, deployed)}, time.Now().UTC()
	for _, one := range declared {
		def := &kind.Definition{Value: one, Ready: func(now kind.State) bool { return hasServices(now, one) }}
		var tables consumers.Tables
		def.Open = func(ctx context.Context, o kind.Opening) (*kind.Instance, error) {
			return p.open(ctx, &processFeed{
				host: p.Host, pool: p.executor.Pool(), rules: p.rules, isStoreCaptured: p.isStoreCaptured,
				process: one, names: namesOf(one, tables),
				policy: t.Config.Projectors.Policy(def.Name), wantedSince: since,
			}, o)
		}
		if def.Object, err = describeProcess(t.Config, one); err != nil {
			return nil, err
		}
		if tables, err = events.BindColumns(ctx, p.Host, t, def, columnsOf(one)); err != nil {
			return nil, err
		}
		if t.File != nil && t.Changes(&def.Object) {
			var refused error
			def.Warnings, refused = p.checkChanged(ctx, t, one, declared, !slices.Contains(deployed.Names, one.Name))
			errs = append(errs, refused)
		}
		warnings, refused := p.admitChange(ctx, t, one)
		def.Warnings = append(def.Warnings, warnings...)
		all, errs = append(all, def), append(errs, refused)
	}
	return all, errors.Join(errs...)
}

// hasServices reports whether the services that a process calls have their wanted settings.
func hasServices(now kind.State, p *process.Process) bool {
	return !slices.ContainsFunc(p.Uses(), func(use process.Use) bool {
		return use.Service != "" && !now.ObjectStatus(servicePrefix+use.Service).Current
	})
}

// open opens the feed of a process, and makes the executor use its definition.
func (p *processObjects) open(ctx context.Context, feed *processFeed, o kind.Opening) (*kind.Instance, error) {
	one := feed.process
	feed.decider = p.executor.Decider(one)
	if feed.decider.Rename = feed.names.RenameStored; o.Previous != nil {
		feed.rewound = o.Previous.Value.(*processFeed).rewound
	}
	if err := feed.open(ctx, o.After); err != nil {
		return nil, fmt.Errorf("process %s: %w", one.Name, err)
	}
	p.executor.PutProcess(one)
	return &kind.Instance{
		Projector: feed.projector, Tasks: []func(context.Context){feed.run, feed.upgrade, feed.listEarlierStarts}, Value: feed,
		// An instance may have started, or entered a state, since the configuration was checked.
		Retire: func(ctx context.Context, next *kind.Definition) error {
			var successor *process.Process
			if next != nil {
				successor = next.Value.(*process.Process)
			}
			if err := feed.decider.Retire(ctx, successor); err != nil {
				return fmt.Errorf("%w. The old definition keeps running, and the daemon tries again every second; "+
					"to end that, apply the old definition", err)
			}
			return nil
		},
		Release: func() { p.executor.RemoveProcess(one.Name) },
		Backlog: func() plan.Backlog {
			return plan.Backlog{Events: feed.projector.Status().LagEvents, Note: removedWithProcess}
		},
	}, nil
}

// Recorded returns the names of the processes that have a record.
func Recorded(ctx context.Context, store control.Store) (names []string, err error) {
	err = control.ListKeys(ctx, store, processRecords, func(key string) error {
		names = append(names, strings.TrimPrefix(key, processRecords))
		return nil
	})
	return names, err
}

// stored returns the objects that have a record or a checkpoint. Without an event store it returns none, because
// whether they have instances is not known.
func (p *processObjects) stored(ctx context.Context) ([]string, error) {
	if p.executor == nil {
		return nil, nil
	}
	names, err := p.StoredStreams(ctx, Prefix)
	recorded, errRecords := Recorded(ctx, p.Control)
	for _, name := range recorded {
		names = append(names, Prefix+name)
	}
	return names, errors.Join(err, errRecords)
}

// forget removes what is stored about a process. If it is configured again, it begins as a new one. The record goes
// first, because one without a checkpoint means that inputs were lost; a checkpoint alone is continued.
func (p *processObjects) forget(ctx context.Context, object string) error {
	return control.Apply(ctx, p.Control,
		control.Op{Key: processRecords + strings.TrimPrefix(object, Prefix), Delete: true},
		control.Op{Key: earlierRecords + strings.TrimPrefix(object, Prefix), Delete: true},
		control.Op{Key: events.BindingRecords + object, Delete: true},
		control.Op{Key: kind.StreamCheckpoints + object, Delete: true})
}
