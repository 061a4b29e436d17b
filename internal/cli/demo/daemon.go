package demo

import (
	"context"
	"errors"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/plan"
	"github.com/lanternist/lanternist/projectors"
)

// deployment is what the demo shows: a daemon in this process, or the nodes of a cluster.
type deployment interface {
	// awaitViews blocks until all views are built, and returns the number of loaded rows.
	awaitViews(ctx context.Context) (rows int64, err error)
	// progress returns the number of journaled events, and the state of each projector.
	progress() (events uint64, all []projectors.Status)
	// apply puts the files in force, and waits for the new views.
	apply(ctx context.Context) error
	// finish waits until all projectors have reached a position, and passes their documents to compare. It returns
	// the counts and the result.
	finish(ctx context.Context, lsn pglogrepl.LSN, compare func([]engine.Documents) (shop.Comparison, error)) (*Summary, error)
}

// daemon is a deployment in this process.
type daemon struct {
	*engine.Daemon
	options *Options
}

// runDaemon runs a daemon during the demonstration.
func (c *demonstration) runDaemon(ctx context.Context, perform func(context.Context, deployment) error) (err error) {
	d, err := engine.OpenDeployment(ctx, c.cfg, c.Log(c.cfg.Log), engine.Options{Load: c.Progress("load tables", "rows")})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	return d.While(ctx, func(running context.Context, n *engine.Daemon) error { return perform(running, daemon{n, &c.Options}) })
}

func (d daemon) awaitViews(ctx context.Context) (int64, error) {
	err := d.WaitUntilRunning(ctx, d.options.Progress("build views", "documents"))
	return d.LoadStatus().Rows, err
}

func (d daemon) progress() (events uint64, all []projectors.Status) {
	for _, r := range d.Projectors() {
		all = append(all, r.Status())
	}
	return d.Events(), all
}

func (d daemon) apply(ctx context.Context) error {
	change, err := d.Prepare(ctx, plan.Options{})
	if err != nil {
		return err
	}
	return change.Run(ctx, func([]httpapi.Step) {})
}

func (d daemon) finish(ctx context.Context, lsn pglogrepl.LSN, compare func([]engine.Documents) (shop.Comparison, error)) (*Summary, error) {
	if err := d.WaitApplied(ctx, lsn); err != nil {
		return nil, err
	}
	result, err := compare(d.Documents())
	if err != nil {
		return nil, err
	}
	events, all := d.progress()
	return newSummary(result, events, all), nil
}
