package daemon

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/callers"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/resources"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors/vectors"
	"github.com/lanternist/lanternist/store/journal"
)

// Options has the settings that are not in the configuration.
type Options struct {
	Version   string           // of the program: status and the archive's files name it
	AcceptGap bool             // continue although changes are missing in the journal
	Load      capture.Progress // shows how far tables are loaded; may be nil
	HangUps   HangUps          // each makes the daemon apply its configuration, as soon as it runs
	// Adopt makes a node of a cluster replace the stored tables, views and settings by those of its files. It is refused
	// while another node leads.
	Adopt bool
	// Derive changes each configuration that an apply has read, as the caller has changed the first one. It may be nil.
	Derive func(*config.Config)

	slot *cdc.TemporarySlot // set by ServeTemporary

	leader    *Cluster         // set for the leader of a cluster
	access    *callers.Control // of the process; if it is nil, a deployment makes its own
	embedders *vectors.Set     // of a node; if it is nil, a deployment makes its own
	lockWait  time.Duration    // see stores.Options
	serving   bool             // set by prepare; commands do not wait for the source
	again     bool             // see capture.Source.AllowOutage
	applied   *accepted        // what an earlier daemon of the process had in force; nil for the first
	lobby     *httpapi.Lobby   // of a daemon without a cluster

	carried *atomic.Pointer[begunApply] // from one daemon of the process to the next; set by prepare
}

// prepare sets what all daemons of a process share, and the limits of the process.
func (o *Options) prepare(cfg *config.Config, log *slog.Logger) (err error) {
	o.lockWait, o.serving, o.carried = stores.DaemonLockWait, true, &atomic.Pointer[begunApply]{}
	resources.BoundMemory(cfg)
	resources.LogLoweredLive(cfg, log)
	if o.access, err = callers.NewControl(cfg, log); err != nil {
		return diag.BadInput(err)
	}
	return stores.CheckStateExists(cfg)
}

// Serve runs a daemon without a cluster until ctx ends or a person must act. After a promotion, an upgrade or an
// outage of the source it opens everything again, with the settings and texts of the start or of the last apply.
func Serve(ctx context.Context, cfg *config.Config, log *slog.Logger, o Options) (err error) {
	if err := o.prepare(cfg, log); err != nil {
		return err
	}
	switch {
	case cfg.Cluster != nil:
		return errors.New(cfg.File + " has a cluster section, so package node must run it")
	case o.Adopt:
		return diag.BadInput(errors.New("--adopt is for a node of a cluster, and " + cfg.File + " has no cluster section; remove the flag"))
	}
	entrance, err := httpapi.Enter(ctx, startupConfig(cfg, o), log) // if that fails, nothing is created in the source
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, entrance.Close()) }()
	cfg = WithTexts(cfg)
	for {
		applied, err := serveOnce(ctx, cfg, log, entrance, o)
		switch {
		case ctx.Err() != nil || errors.Is(err, ErrStuck):
			return err
		case errors.Is(err, capture.ErrResumable):
			log.Info("starting again", "why", err)
		case isNewSource(err):
			log.Warn("source promoted or upgraded, starting again", "why", err)
		default:
			return err
		}
		if applied != nil {
			cfg, o.applied = applied.cfg, applied
		}
		if o.again = true; !stores.AwaitState(ctx, cfg) {
			return nil
		}
	}
}

// isNewSource reports whether a daemon has ended because its source was promoted or upgraded.
func isNewSource(err error) bool {
	return errors.Is(err, cdc.ErrPromoted) || errors.Is(err, capture.ErrUpgraded)
}

// accepted is what a start or an apply has put in force.
type accepted struct {
	cfg      *config.Config
	keepData bool
}

// serveOnce is Serve until everything is opened again. applied is nil if this daemon has not started.
func serveOnce(ctx context.Context, cfg *config.Config, log *slog.Logger, entrance *httpapi.Entrance, o Options) (applied *accepted, err error) {
	disks := stores.NewDisks(cfg, log)
	entrance.Disks().Set(disks.Waiting)
	d, err := openUnlessStuck(reportWaits(ctx, entrance.Report, log), cfg, log, disks, o)
	if err != nil {
		if ctx.Err() != nil && !errors.Is(err, stores.ErrWaits) && !errors.Is(err, stores.ErrDisk) {
			log.Info("stopped while starting", "slot", cfg.Source.Slot, "note", "Postgres retains WAL for this slot if it was created already; "+removeHint(cfg))
			return nil, nil
		}
		if o.again && errors.Is(err, journal.ErrUnreachable) {
			entrance.Report("it waits for the server of its journal")
			return nil, capture.Resume(ctx, err)
		}
		return nil, stores.ExplainDamage(cfg, err)
	}
	entrance.Report("")
	if d.options.lobby, err = entrance.Lobby(ctx, log); err != nil {
		return nil, errors.Join(err, d.Close())
	}
	n, err := newDaemon(d)
	if err != nil {
		return nil, errors.Join(d.explainSlot(ctx, d.resumable(ctx, capture.Interrupted(ctx, d.source, err))), d.Close())
	}
	err = d.runAndClose(ctx, n)
	return n.applied.Load(), err
}

// runAndClose runs the daemon of a deployment, and then closes the deployment unless a part still uses it.
func (d *Deployment) runAndClose(ctx context.Context, n *Daemon) error {
	err := n.run(ctx)
	if errors.Is(err, ErrStuck) {
		return errors.Join(err, n.disks.Stuck())
	}
	return errors.Join(d.resumable(ctx, stores.ExplainDamage(d.cfg, err)), d.closeUnlessStuck())
}

// resumable returns capture.ErrResumable for an error that follows from a restart of the state's server, or from a
// connection to Postgres that was closed while a part used it.
func (d *Deployment) resumable(ctx context.Context, err error) error {
	if err == nil || ctx.Err() != nil || !d.options.serving || !d.StateRestarted() && !errors.Is(err, pgconn.ErrConnClosed) {
		return err
	}
	return capture.Resume(ctx, err)
}

// While runs the daemon of an open deployment until do returns. The context of do ends if the daemon fails.
func (d *Deployment) While(ctx context.Context, do func(ctx context.Context, n *Daemon) error) error {
	n, err := newDaemon(d)
	if err != nil {
		return err
	}
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	ended := make(chan error, 1)
	go func() {
		ended <- n.run(ctx)
		stop(errors.New("the daemon ended"))
	}()
	err = do(ctx, n)
	stop(errors.New("it is done"))
	return errors.Join(err, <-ended)
}

// stuckEvery is how often the disks are checked while the stores are opened or closed.
const stuckEvery = 100 * time.Millisecond

// openUnlessStuck opens a deployment, which can wait for a disk without limit. It gives up if a disk fails, or if the
// daemon is stopped while a disk is full. The stores are then left as they are.
func openUnlessStuck(ctx context.Context, cfg *config.Config, log *slog.Logger, disks stores.Disks, o Options) (d *Deployment, err error) {
	done := make(chan struct{})
	go func() {
		defer close(done)
		d, err = openDeploymentOn(ctx, cfg, log, disks, o)
	}()
	tick := time.NewTicker(stuckEvery)
	defer tick.Stop()
	for {
		select {
		case <-done:
			return d, err
		case <-tick.C:
		}
		if lost := disks.Lost(); lost != nil {
			return nil, lost
		}
		if ctx.Err() == nil {
			continue
		}
		if stuck := disks.Stuck(); stuck != nil {
			return nil, stuck
		}
	}
}

// closeUnlessStuck closes the stores unless a disk prevents that.
func (d *Deployment) closeUnlessStuck() error {
	if d.disks.Err() != nil {
		return nil // the error was returned before
	}
	closed := make(chan error, 1)
	go func() { closed <- d.Close() }()
	tick := time.NewTicker(stuckEvery)
	defer tick.Stop()
	for {
		select {
		case err := <-closed:
			return err
		case <-tick.C:
		}
		if err := d.disks.Stuck(); err != nil {
			return err
		}
	}
}
