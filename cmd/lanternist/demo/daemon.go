package demo

import (
	"context"
	"errors"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/examples/shop"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/views/plan"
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
	finish(ctx context.Context, lsn pglogrepl.LSN, compare func([]daemon.Documents) (shop.Comparison, error)) (*Summary, error)
}

// singleDaemon is a deployment in this process.
type singleDaemon struct {
	*daemon.Daemon
	options *Options
}

// runDaemon runs a daemon during the demonstration.
func (c *demonstration) runDaemon(ctx context.Context, perform func(context.Context, deployment) error) (err error) {
	d, err := daemon.OpenDeployment(ctx, c.cfg, c.Log(c.cfg.Log), daemon.Options{Load: c.Progress("load tables", "rows")})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, d.Close()) }()
	return d.While(ctx, func(running context.Context, n *daemon.Daemon) error {
		return perform(running, singleDaemon{n, &c.Options})
	})
}

func (d singleDaemon) awaitViews(ctx context.Context) (int64, error) {
	err := d.WaitUntilRunning(ctx, d.options.Progress("build views", "documents"))
	return d.LoadStatus().Rows, err
}

func (d singleDaemon) progress() (events uint64, all []projectors.Status) {
	for _, r := range d.Projectors() {
		all = append(all, r.Status())
	}
	return d.Events(), all
}

func (d singleDaemon) apply(ctx context.Context) error {
	change, err := d.Prepare(ctx, plan.Options{})
	if err != nil {
		return err
	}
	return change.Run(ctx, func([]wire.Step) {})
}

func (d singleDaemon) finish(ctx context.Context, lsn pglogrepl.LSN, compare func([]daemon.Documents) (shop.Comparison, error)) (*Summary, error) {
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
