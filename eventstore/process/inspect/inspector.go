// Package inspect answers an operator's questions about running processes, and takes and releases their semantic locks.
//
// Counts and lists scan the process's fold in the mirror, so they are slightly behind the source. Their memory does
// not depend on the number of instances. A single instance is read from its stream in the source, and is current.
package inspect

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/diag"
)

// Inspector reads the instances of an executor. It is safe for concurrent use.
type Inspector struct {
	executor *executor.Executor
	store    *eventstore.Store
	scan     Scan
}

// New returns an inspector.
func New(x *executor.Executor, scan Scan) *Inspector {
	return &Inspector{executor: x, store: eventstore.New(x.Pool()), scan: scan}
}

// ProcessOverview describes all processes.
type ProcessOverview struct {
	Processes []ProcessSummary `json:"processes"`
	Pauses    []executor.Pause `json:"pauses,omitempty"`
	Blocked   []BlockedCalls   `json:"blocked,omitempty" doc:"Calls that wait because of a configuration error."`
	Instances []InstanceRow    `json:"instances,omitempty" doc:"Only with status=: the oldest of each process."`
}

// ProcessSummary has the numbers of a process's instances.
type ProcessSummary struct {
	Name      string       `json:"name"`
	Start     string       `json:"start" doc:"The event type that starts an instance."`
	Paused    bool         `json:"paused"`
	Instances int          `json:"instances"`
	Stuck     int          `json:"stuck" doc:"Instances that are stuck or overdue."`
	States    []StateCount `json:"states"`
}

// StateCount is the number of instances with one state and status.
type StateCount struct {
	State     string         `json:"state"`
	Status    process.Status `json:"status"`
	Instances int            `json:"instances"`
	Oldest    time.Time      `json:"oldest"`
}

// BlockedCalls is the number of blocked calls to a service, with one of their errors.
type BlockedCalls struct {
	Service string `json:"service"`
	Calls   int    `json:"calls"`
	Error   string `json:"error"`
}

// Overview counts the instances of all processes. With a status, it also lists up to limit instances of each.
func (i *Inspector) Overview(ctx context.Context, status process.Status, limit int) (o ProcessOverview, err error) {
	o.Processes = []ProcessSummary{}
	if len(i.executor.Processes()) == 0 {
		return o, nil // the source need not have the tables
	}
	if o.Pauses, err = i.executor.Pauses(ctx); err != nil {
		return o, err
	}
	for _, p := range i.executor.Processes() {
		s, found := ProcessSummary{Name: p.Name, Start: p.Start, States: []StateCount{}}, pager{Status: status, Limit: limit}
		s.Paused = slices.ContainsFunc(o.Pauses, func(z executor.Pause) bool { return z.Kind == executor.KindProcess && z.Name == p.Name })
		if err := i.scan(ctx, p.Name, func(r InstanceRow) {
			s.count(r)
			if status != "" {
				found.add(r)
			}
		}); err != nil {
			return o, err
		}
		o.Processes, o.Instances = append(o.Processes, s), append(o.Instances, found.page().Instances...)
	}
	rows, err := i.executor.Pool().Query(ctx, `SELECT `+executor.CalledService+`, count(*), coalesce(min(error), '') FROM lanternist.pending
		WHERE kind = 'call' AND blocked GROUP BY 1 ORDER BY 1`)
	if err != nil {
		return o, fmt.Errorf("count blocked calls: %w", err)
	}
	o.Blocked, err = pgx.CollectRows(rows, pgx.RowToStructByPos[BlockedCalls])
	return o, err
}

func (s *ProcessSummary) count(r InstanceRow) {
	s.Instances++
	if r.needsOperator() {
		s.Stuck++
	}
	at, found := slices.BinarySearchFunc(s.States, r, func(c StateCount, r InstanceRow) int {
		return cmp.Or(cmp.Compare(c.Status, r.Status), cmp.Compare(c.State, r.State))
	})
	if !found {
		s.States = slices.Insert(s.States, at, StateCount{State: r.State, Status: r.Status, Oldest: r.Since})
	}
	s.States[at].Instances++
	if r.Since.Before(s.States[at].Oldest) {
		s.States[at].Oldest = r.Since
	}
}

// process returns a process. The error wraps executor.ErrNotFound.
func (i *Inspector) process(name string) (*process.Process, error) {
	if p := i.executor.Process(name); p != nil {
		return p, nil
	}
	var names []string
	for _, p := range i.executor.Processes() {
		names = append(names, p.Name)
	}
	return nil, fmt.Errorf("process %q %w%s", name, executor.ErrNotFound, diag.Suggestion(name, names))
}
