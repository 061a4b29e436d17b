package events

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/processfile"
	"github.com/lanternist/lanternist/internal/diag"
)

// DeclaredProcesses returns the valid processes of the configuration, and the errors of all others.
func DeclaredProcesses(cfg *config.Config) (all []*process.Process, err error) {
	files, err := cfg.Texts.Processes.OrRead(cfg.ProcessFiles)
	errs := []error{err}
	services, defined := slices.Sorted(maps.Keys(cfg.Processes.Services)), map[string]string{}
	for _, file := range files {
		if file.Err != nil {
			errs = append(errs, fmt.Errorf("read processes: %w", file.Err))
			continue
		}
		some, err := processfile.Parse(file.Path, file.Text)
		errs = append(errs, err)
		for _, p := range some {
			if first := defined[p.Name]; first != "" {
				errs = append(errs, p.Problemf(0, "there is a process %q already, in %s", p.Name, first))
				continue
			}
			all, defined[p.Name] = append(all, p), file.Path
			for _, use := range p.Uses() {
				if use.Service != "" && !slices.Contains(services, use.Service) {
					errs = append(errs, p.Problemf(use.Line, "there is no service %q%s; set processes.services.%s.url in %s",
						use.Service, diag.Suggestion(use.Service, services), use.Service, cfg.File))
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
