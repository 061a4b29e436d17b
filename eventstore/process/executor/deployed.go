package executor

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/lanternist/lanternist/eventstore/process"
)

// deployed has the processes and services of an executor at one moment. A value is immutable.
type deployed struct {
	processes []*process.Process
	names     []string           // of the processes
	callers   map[string]*caller // by target
}

// process returns the definition with a name, or nil.
func (d *deployed) process(name string) *process.Process {
	if at := slices.Index(d.names, name); at >= 0 {
		return d.processes[at]
	}
	return nil
}

// calls reports whether a definition has a step that calls a service.
func (d *deployed) calls(service string) bool {
	return slices.ContainsFunc(d.processes, func(p *process.Process) bool {
		return slices.ContainsFunc(p.Uses(), func(use process.Use) bool { return use.Service == service })
	})
}

// now returns the present processes and services.
func (x *Executor) now() *deployed { return x.deployed.Load() }

// change publishes a changed copy of what is deployed, and wakes all goroutines.
func (x *Executor) change(edit func(next *deployed)) {
	x.changing.Lock()
	defer x.changing.Unlock()
	next := &deployed{processes: slices.Clone(x.now().processes), callers: maps.Clone(x.now().callers)}
	edit(next)
	for _, p := range next.processes {
		next.names = append(next.names, p.Name)
	}
	x.deployed.Store(next)
	for _, s := range []signal{x.changed, x.recount, x.clock.wake} {
		s.raise()
	}
	for _, c := range next.callers {
		c.wake.raise()
	}
}

// measure calls record unless a process was removed. So a late result does not bring its metrics back.
func (x *Executor) measure(name string, record func()) {
	x.changing.RLock()
	defer x.changing.RUnlock()
	if x.Process(name) != nil {
		record()
	}
}

// PutProcess adds a process, or replaces the one with its name. Timers and open calls continue. The deciders of the
// replaced definition must be retired.
func (x *Executor) PutProcess(p *process.Process) {
	x.change(func(next *deployed) {
		if at := slices.Index(x.now().names, p.Name); at >= 0 {
			next.processes[at] = p
		} else {
			next.processes = append(next.processes, p)
		}
	})
}

// RemoveProcess removes a process and its metrics. Its deciders must be retired.
func (x *Executor) RemoveProcess(name string) {
	x.change(func(next *deployed) {
		next.processes = slices.DeleteFunc(next.processes, func(p *process.Process) bool { return p.Name == name })
		x.metrics.forget(prometheus.Labels{"process": name})
	})
}

// PutService adds a service, or changes the one with its name. Calls that are leased already keep the old settings.
func (x *Executor) PutService(name string, s Service) {
	x.change(func(next *deployed) {
		if next.callers[name] == nil {
			next.callers[name] = newCaller(x, name)
		}
		c := newClient(s)
		next.callers[name].removed.Store(false)
		next.callers[name].settings.Swap(&callerSettings{workers: c.Concurrency, timeout: c.Timeout, client: c}).closeConnections()
	})
}

// RemoveService removes a service and its metrics as soon as no definition and no stored call needs it. Until then its
// calls are made as before.
func (x *Executor) RemoveService(name string) {
	x.change(func(next *deployed) {
		if c := next.callers[name]; c != nil {
			c.removed.Store(true)
		}
	})
}

// dropIfUnused removes the caller of a removed service if it has no work left, and reports whether it did.
func (c *caller) dropIfUnused(ctx context.Context) (dropped bool, err error) {
	if !c.removed.Load() || c.x.now().calls(c.target) || c.leased.Load() > 0 || c.storing.Load() > 0 {
		return false, nil
	}
	if len(c.x.Processes()) > 0 { // otherwise the table need not exist
		var needed bool
		const query = "SELECT EXISTS (SELECT FROM lanternist.pending WHERE kind = 'call' AND target = $1)"
		if err := c.x.pool.QueryRow(ctx, query, c.target).Scan(&needed); err != nil || needed {
			return false, err
		}
	}
	c.x.change(func(next *deployed) {
		if dropped = c.removed.Load() && !next.calls(c.target); dropped {
			delete(next.callers, c.target)
			c.x.metrics.forget(prometheus.Labels{"service": c.target})
		}
	})
	return dropped, nil
}

// runCallers runs the callers, also those that are added later, until the context ends.
func (x *Executor) runCallers(ctx context.Context) {
	var running sync.WaitGroup
	defer running.Wait()
	for started := map[string]*caller{}; ctx.Err() == nil; {
		present := x.now().callers
		for target, c := range present {
			if started[target] != c {
				running.Go(func() { c.run(ctx) })
			}
		}
		started = present
		select {
		case <-x.changed:
		case <-ctx.Done():
		}
	}
}

// ErrRetired is the error of a decider whose definition was replaced or removed.
var ErrRetired = errors.New("the process was changed or removed")

// Retire ends the work of the decider, so that the definition next can take over. A nil next removes the process. If
// that would strand or harm instances, Retire returns why, and the decider continues. No decision is stored between
// this check and the end.
func (d *Decider) Retire(ctx context.Context, next *process.Process) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	var problems []error
	var err error
	if next == nil {
		problems, err = d.x.CheckRemoval(ctx, d.process.Name)
	} else {
		problems, err = d.x.checkSuccessor(ctx, d.process, next)
	}
	if err := errors.Join(append(problems, err)...); err != nil {
		return err
	}
	d.retired = true
	return nil
}

// CheckRemoval returns a problem if a process has instances that have not ended. The process need not be configured.
func (x *Executor) CheckRemoval(ctx context.Context, name string) (problems []error, err error) {
	active, err := x.Active(ctx, name)
	if active.Count > 0 {
		problems = append(problems, fmt.Errorf("the process %s is not configured any more, which would strand %v; "+
			"keep it until they have ended, or cancel them first", name, active))
	}
	return problems, err
}
