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

func processKind() kind { return kind{open: openProcesses, names: processNames, check: checkProcesses} }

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

// newExecutor returns an executor of the valid processes, without connecting. The caller must close its pool. rows may
// be nil if the executor makes no calls.
func newExecutor(cfg *config.Config, rows executor.ReadRows, log *slog.Logger) (*executor.Executor, error) {
	all, _ := DeclaredProcesses(cfg) // DeclaredFolds reports the error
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
	wider := *cfg
	wider.Events.Store.Connections += 4 // so that slow SQL steps delay neither decisions nor timers
	pool, err := eventStorePool(&wider)
	if err != nil {
		return nil, err
	}
	return executor.New(executor.Config{Processes: all, Services: services, SQLConcurrency: cfg.Events.Store.Connections, Rows: rows}, pool, log), nil
}

// openProcesses opens the executor and a projector for each process. Without processes, the executor serves locks.
func openProcesses(ctx context.Context, h *host) (s service, err error) {
	if h.cfg.Events.Store.URL.IsZero() {
		return s, nil
	}
	x, err := newExecutor(h.cfg, newProcessRows(h).read, h.log)
	if err != nil {
		return s, badinput.Mark(err)
	}
	h.OnClose(func() error {
		x.Pool().Close()
		return nil
	})
	removed, err := h.admitProcesses(ctx, x)
	if err != nil {
		return s, err
	}
	for _, name := range removed {
		if err := h.forgetProcess(ctx, name); err != nil {
			return s, err
		}
	}
	for _, p := range x.Processes() {
		feed, err := openProcessFeed(ctx, h, p, x.Decider(p))
		if err != nil {
			return s, fmt.Errorf("process %s: %w", p.Name, err)
		}
		s.projectors, s.tasks = append(s.projectors, feed.projector), append(s.tasks, feed.run, feed.upgrade)
	}
	s.tasks = append(s.tasks, func(ctx context.Context) { h.serveStream(ctx, "processes", x.Run) })
	s.expose = func(parts *httpapi.Parts) error {
		return errors.Join(x.Register(parts.Metrics), exposeProcesses(h, x, parts))
	}
	return s, nil
}
