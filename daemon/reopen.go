package daemon

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views/plan"
)

// The stream, the loads and the mirror's files all depend on source.exclude_columns, and a column can be purged only
// while nothing reads it. So an apply that changes the list opens the deployment again, as a failover of the source does.
// Requests wait meanwhile. The next daemon of the process continues the apply.

// errReopen ends a daemon whose successor is to exclude other columns.
var errReopen = fmt.Errorf("%w with other excluded columns", capture.ErrResumable)

// begunApply is an apply that was accepted.
type begunApply struct {
	target  *target
	plan    *plan.Plan
	options plan.Options
	file    string
	request context.Context // has the values of its request, for an apply that begins later
}

// changeOf returns the part of an apply that follows its acceptance.
func (n *Daemon) changeOf(a *begunApply) *httpapi.Change {
	return &httpapi.Change{Plan: a.plan, File: a.file, Run: func(ctx context.Context, steps func([]wire.Step)) (err error) {
		progress := newApplyProgress(n.reconciler, a.plan, n.LoadStatus, steps)
		switch {
		case n.options.carriedApply() == a:
		case a.plan.Stage == plan.StagePrepare:
			err = a.prepare(ctx, n, progress)
		case a.plan.Stage == plan.StageSwitch && a.request != nil:
			err = a.switchPrepared(ctx, n, progress)
		default:
			err = n.reconciler.apply(ctx, a.target, a.options, progress)
		}
		if n.options.carriedApply() == a {
			close(n.reopen) // Prepare allows no second change
			<-ctx.Done()
			return nil
		}
		if err != nil && n.life.Err() != nil { // no step has failed: the next daemon continues them
			<-ctx.Done()
		}
		return err
	}}
}

// reopens reports whether the daemon has begun to stop, and the next one of the process follows.
func (n *Daemon) reopens() bool {
	cause := context.Cause(n.life)
	return errors.Is(cause, capture.ErrResumable) || isNewSource(cause) || cause != nil && n.stores.StateRestarted()
}

// readTarget is target for a request. Only problems of the configuration are a RefusedError. A source that is away, or a
// daemon that stops, causes other errors, which hide such problems.
func (n *Daemon) readTarget(ctx context.Context, o plan.Options) (*target, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	defer context.AfterFunc(n.life, cancel)() // otherwise the API cuts the request off without an answer
	if leader := n.options.leader; leader != nil {
		leader.Placer.AwaitRollbacks(ctx) // the apply must undo them
	}
	t, problems, err := n.target(ctx, o)
	switch {
	case n.life.Err() != nil:
		return nil, errors.New("the daemon is stopping, or is about to open its stores again; try again")
	case ctx.Err() != nil:
		return nil, context.Cause(ctx)
	case err != nil:
		return nil, err
	case len(problems) > 0:
		return nil, &httpapi.RefusedError{Problems: problems}
	}
	return t, nil
}

// resumeApply continues the apply for which the deployment was opened again. The API does not answer yet.
func (n *Daemon) resumeApply(ctx context.Context) error {
	a := n.options.carriedApply()
	if a == nil {
		return nil
	}
	n.options.carried.Store(nil)
	if l := n.options.leader; l != nil {
		stored := l.Settings.Target()
		if p := n.state.get().preparation; p != nil {
			stored = p.Target
		}
		if len(stored.Differences(a.target.files.Target)) > 0 || !capture.SameExclusions(n.cfg, a.target.sinks) {
			return nil // another leader has applied other files since
		}
	}
	n.resumed.Store(a)
	return n.api.Apply(ctx, a.options)
}

// carriedApply returns the apply that the next daemon continues, or nil.
func (o Options) carriedApply() *begunApply {
	if o.carried == nil {
		return nil
	}
	return o.carried.Load()
}

// checkReopen returns what keeps the deployment from being opened with other excluded columns. usable has the captured
// tables without these columns, and those of folds.
func (n *Daemon) checkReopen(cfg *config.Config, usable []*row.Schema) error {
	if n.options.carried == nil {
		return errors.New("source.exclude_columns cannot change outside `lanternist run`; restart the daemon, which also applies the other changes")
	}
	return CheckPrivacy(cfg, usable, n.stores.Registry)
}

// isReloading reports whether a plan changes the excluded columns, and a table is not loaded yet.
func (a *applyProgress) isReloading() bool {
	tables := a.state.get().tables
	return len(a.plan.Exclusions) > 0 && slices.ContainsFunc(tables.captured(), func(s *row.Schema) bool {
		return !a.stores.Mirror.Loaded(s.OID) && tables.problems[s.QualifiedName()] == ""
	})
}
