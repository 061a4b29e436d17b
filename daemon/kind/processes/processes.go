package processes

import (
	"context"
	"log/slog"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/eventstore/process/inspect"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/secret"
)

// Prefix begins the names of the projectors of processes.
const Prefix = "process."

// Kind has the processes, and the services that they call.
func Kind() kind.Kind {
	return kind.Kind{
		Names: processNames, Check: checkProcesses, Describe: describeProcesses,
		Adopt: func(running, next *config.Config) {
			running.Events.Processes, running.Texts.Processes, running.Processes = next.Events.Processes, next.Texts.Processes, next.Processes
		},
	}
}

func processNames(cfg *config.Config) (names []string) {
	all, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	for _, p := range all {
		names = append(names, Prefix+p.Name)
	}
	return names
}

// executorServices returns the services of a configuration, by name.
func executorServices(cfg *config.Config) map[string]executor.Service {
	services := map[string]executor.Service{}
	for name, s := range cfg.Processes.Services {
		headers, renewable := map[string]string{}, map[string]*secret.Value{}
		for header, value := range s.Headers {
			headers[header], renewable[header] = value.Reveal(), value.Renewable()
		}
		services[name] = executor.Service{
			URL: s.URL.Reveal(), Headers: headers, Timeout: s.Timeout.D(), Concurrency: s.Concurrency, IdempotencyHeader: s.IdempotencyHeader,
			CAFile: cfg.Path(s.CAFile), RenewableURL: s.URL.Renewable(), RenewableHeaders: renewable,
		}
	}
	return services
}

// newExecutor returns an executor on the event store of a configuration, without connecting. The caller must close its
// pool. guard may be nil.
func newExecutor(cfg *config.Config, guard kind.SourceGuard, with executor.Config, log *slog.Logger) (*executor.Executor, error) {
	wider := *cfg
	wider.Events.Store.Connections += 4 // so that slow SQL steps delay neither decisions nor timers
	pool, err := events.StorePool(&wider, guard)
	if err != nil {
		return nil, err
	}
	with.SQLConcurrency, with.AllMetadata = cfg.Events.Store.Connections, cfg.Privacy == nil
	return executor.New(with, pool, log), nil
}

// newChecker returns an executor of the valid processes that is only used to check them. The caller must close its
// pool.
func newChecker(cfg *config.Config) (*executor.Executor, error) {
	all, _ := events.DeclaredProcesses(cfg) // events.DeclaredFolds reports the error
	return newExecutor(cfg, nil, executor.Config{Processes: all, Services: executorServices(cfg)}, slog.New(slog.DiscardHandler))
}

// Open opens the executor, to which the objects add processes and services. Without them, it serves locks.
func Open(h *kind.Host, rules *events.Rules) (s kind.Service, err error) {
	isStoreCaptured := func() bool { return events.StoreTable(h.State().CapturedTables()) != nil }
	if h.Config.Events.Store.URL.IsZero() {
		return kind.Service{Objects: ObjectKinds(h, rules, nil, isStoreCaptured)}, nil
	}
	x, err := newExecutor(h.Config, h.Guard, executor.Config{Rows: newProcessRows(h).read, Marks: h.Control}, h.Logger)
	if err != nil {
		return s, diag.BadInput(err)
	}
	s.Objects = ObjectKinds(h, rules, x, isStoreCaptured)
	h.OnClose(func() error {
		x.Pool().Close()
		return nil
	})
	s.Tasks = append(s.Tasks, func(ctx context.Context) { h.ServeStream(ctx, "processes", x.Run) })
	s.Expose = func(parts *httpapi.Parts) error {
		scan := inspect.ScanFolds(h.Mirror, func() []*row.Schema { return h.State().FoldTables() })
		parts.Processes = httpapi.Processes{Executor: x, Inspector: inspect.New(x, scan)}
		parts.Locks = inspect.NewLocks(x.Pool())
		return x.Register(parts.Metrics)
	}
	return s, nil
}

// AnyOpen reports whether a state has an open process.
func AnyOpen(now kind.State) bool {
	return slices.ContainsFunc(now.InstanceValues(), func(value any) bool {
		_, ok := value.(*processFeed)
		return ok
	})
}
