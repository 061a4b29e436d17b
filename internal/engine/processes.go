package engine

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/internal/process"
	"github.com/lanternist/lanternist/internal/process/executor"
	"github.com/lanternist/lanternist/internal/process/processfile"
	"github.com/lanternist/lanternist/suggest"
)

// processPrefix begins the names of the projectors of processes.
const processPrefix = "process."

// processKind has the processes, and the services that they call.
func processKind() kind {
	return kind{
		open: openProcesses, names: processNames, check: checkProcesses, describe: describeProcesses,
		adopt: func(running, next *config.Config) {
			running.Events.Processes, running.Processes = next.Events.Processes, next.Processes
		},
	}
}

// DeclaredProcesses returns the valid processes of the configuration, and the errors of all others.
func DeclaredProcesses(cfg *config.Config) (all []*process.Process, err error) {
	files, err := cfg.ProcessFiles()
	errs := []error{err}
	services, defined := slices.Sorted(maps.Keys(cfg.Processes.Services)), map[string]string{}
	for _, file := range files {
		data, err := os.ReadFile(file)
		if err != nil {
			errs = append(errs, fmt.Errorf("read processes: %w", err))
			continue
		}
		some, err := processfile.Parse(file, data)
		errs = append(errs, err)
		for _, p := range some {
			if first := defined[p.Name]; first != "" {
				errs = append(errs, p.Problemf(0, "there is a process %q already, in %s", p.Name, first))
				continue
			}
			all, defined[p.Name] = append(all, p), file
			for _, use := range p.Uses() {
				if use.Service != "" && !slices.Contains(services, use.Service) {
					errs = append(errs, p.Problemf(use.Line, "there is no service %q%s; set processes.services.%s.url in %s",
						use.Service, suggest.Hint(use.Service, services), use.Service, cfg.File))
				}
			}
		}
	}
	return all, errors.Join(append(errs, checkTargets(all))...)
}

// checkTargets reports events that are emitted to the streams of a process.
func checkTargets(all []*process.Process) error {
	var errs []error
	for _, p := range all {
		for _, use := range p.Uses() {
			for _, other := range all {
				if err := process.CheckTarget(use.Category, other.Name); err != nil {
					errs = append(errs, p.Problemf(use.Line, "%s: %v", use.Emits, err))
				}
			}
		}
	}
	return errors.Join(errs...)
}

func processNames(cfg *config.Config) (names []string) {
	all, _ := DeclaredProcesses(cfg) // DeclaredFolds reports the error
	for _, p := range all {
		names = append(names, processPrefix+p.Name)
	}
	return names
}

// executorServices returns the services of a configuration, by name.
func executorServices(cfg *config.Config) map[string]executor.Service {
	services := map[string]executor.Service{}
	for name, s := range cfg.Processes.Services {
		headers := map[string]string{}
		for header, value := range s.Headers {
			headers[header] = value.Reveal()
		}
		services[name] = executor.Service{
			URL: s.URL.Reveal(), Headers: headers, Timeout: s.Timeout.D(), Concurrency: s.Concurrency, IdempotencyHeader: s.IdempotencyHeader,
		}
	}
	return services
}

// newExecutor returns an executor on the event store of a configuration, without connecting. The caller must close its
// pool.
func newExecutor(cfg *config.Config, with executor.Config, log *slog.Logger) (*executor.Executor, error) {
	wider := *cfg
	wider.Events.Store.Connections += 4 // so that slow SQL steps delay neither decisions nor timers
	pool, err := eventStorePool(&wider)
	if err != nil {
		return nil, err
	}
	with.SQLConcurrency = cfg.Events.Store.Connections
	return executor.New(with, pool, log), nil
}

// newChecker returns an executor of the valid processes that is only used to check them. The caller must close its pool.
func newChecker(cfg *config.Config) (*executor.Executor, error) {
	all, _ := DeclaredProcesses(cfg) // DeclaredFolds reports the error
	return newExecutor(cfg, executor.Config{Processes: all, Services: executorServices(cfg)}, Quiet)
}

// openProcesses opens the executor, to which the objects add processes and services. Without them, it serves locks.
func openProcesses(_ context.Context, h *host) (s service, err error) {
	objects := &processObjects{host: h, isStoreCaptured: func() bool { return eventStoreOf(h.state.get().tables.captured()) != nil }}
	if s.objects = objects.kinds(); h.cfg.Events.Store.URL.IsZero() {
		return s, nil
	}
	x, err := newExecutor(h.cfg, executor.Config{Rows: newProcessRows(h).read, Marks: h.Control}, h.log)
	if err != nil {
		return s, badinput.Mark(err)
	}
	objects.executor = x
	h.OnClose(func() error {
		x.Pool().Close()
		return nil
	})
	s.tasks = append(s.tasks, func(ctx context.Context) { h.serveStream(ctx, "processes", x.Run) })
	s.expose = func(parts *httpapi.Parts) error {
		return errors.Join(x.Register(parts.Metrics), exposeProcesses(h, x, parts))
	}
	return s, nil
}
