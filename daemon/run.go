package daemon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind/events"
	"github.com/lanternist/lanternist/daemon/resources"
	"github.com/lanternist/lanternist/daemon/shared"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/projectors/sink"
)

// How long each stage may take to stop, in this order.
const (
	stopIngest     = 15 * time.Second // to end what is being received, journaled, loaded and archived
	stopDrain      = 5 * time.Second  // to apply what has been journaled
	stopProjectors = 15 * time.Second // to end what is being written, and to save checkpoints
	stopHTTP       = 10 * time.Second
	stopSaving     = 2 * time.Second // to store what consumers have read
	stopFull       = time.Second     // for ingest while a disk is full: it only waits, and loses nothing
)

// LogStopping names the record of the log that says why the daemon stops.
const LogStopping = "stopping"

// ErrStuck is wrapped by the error of a stage that did not stop in time. The stores that it uses are then not closed.
// This loses no durable data.
var ErrStuck = errors.New("did not stop in time")

// Daemon is a running deployment.
type Daemon struct {
	cfg     *config.Config
	log     *slog.Logger
	options Options
	folds   *folds.Set

	stores     *stores.Stores
	disks      stores.Disks
	source     *capture.Source
	capture    *capture.Capture
	state      *stateStore
	reconciler *reconciler
	host       *host
	services   services
	api        *httpapi.Server

	applied atomic.Pointer[accepted]
	reopen  chan struct{}   // closed by an apply that changes the excluded columns
	life    context.Context // ends, with the cause, when the daemon begins to stop
	end     context.CancelCauseFunc
	resumed atomic.Pointer[begunApply] // what the next Prepare returns; usually nil
	latest  *begunApply                // that was accepted; guarded by reconciler.accessMu
}

// newDaemon creates the parts that run, and starts none of them.
func newDaemon(d *Deployment) (*Daemon, error) {
	c, err := capture.New(context.Background(), d.source, d.state.get().tables.captured(), d.folds)
	if err != nil {
		return nil, err
	}
	n := &Daemon{
		cfg: d.cfg, log: d.log, options: d.options, folds: d.folds, reopen: make(chan struct{}),
		stores: d.Stores, disks: d.disks, source: d.source, capture: c, state: d.state, reconciler: d.reconciler, host: d.host,
	}
	n.life, n.end = context.WithCancelCause(context.Background())
	n.reconciler.tables = c.Tables
	d.host.past.SetKeepalive(c.Reader.RequestKeepalive)
	d.host.pump, d.host.folds, d.host.thisSource, d.host.deployed = c.Pump, d.folds, d.source.PinnedConfig, n.Deployed
	if n.host.rules, err = events.OpenRules(context.Background(), n.host.Host); err != nil {
		return nil, err
	}
	if n.host.consumers, err = events.NewConsumers(d.cfg, n.host.rules.Contracts()); err != nil {
		return nil, diag.BadInput(err)
	}
	n.host.warnOfConsumers(context.Background())
	if n.services, err = openServices(context.Background(), n.host); err != nil {
		return nil, err
	}
	if n.api, err = newAPI(n); err != nil {
		return nil, err
	}
	return n, n.setApplied(context.Background(), d.cfg, d.state.get().keepData)
}

// setApplied records what is in force. A cluster needs the stored files only during a preparation.
func (n *Daemon) setApplied(ctx context.Context, cfg *config.Config, keepData bool) error {
	n.applied.Store(&accepted{cfg, keepData})
	if cfg.Cluster != nil {
		return nil
	}
	return shared.WriteFiles(ctx, n.stores.Control, cfg)
}

// run runs all parts until ctx ends or one of them fails. Then it stops them in the order of the data: receiving,
// journal and mirror first, then the projectors with their checkpoints, then the API. Waiting requests are answered at
// once. A stage that does not stop in time is logged and left running.
func (n *Daemon) run(ctx context.Context) error {
	if err := n.resumeApply(ctx); err != nil {
		return err
	}
	failed := make(chan error, 3)
	api := start(failed, n.api.Run)
	projecting := start(failed, n.project)
	ingesting := start(failed, n.runIngest)
	listening, stopListening := context.WithCancel(ctx)
	var hangUps sync.WaitGroup
	hangUps.Go(func() { n.options.HangUps.serve(listening, n.options.access.AuditHangUp(n.hangUp)) })
	defer hangUps.Wait()
	leader := n.options.leader
	if leader != nil {
		defer leader.Role.Begin(listening, n.api, n.capture)()
	}

	var cause error
	journalLost, mirrorLost, controlLost := n.disks.Failures()
	select {
	case <-ctx.Done():
		n.log.Info(LogStopping, "why", context.Cause(ctx).Error())
	case cause = <-failed:
		if lost := n.disks.Lost(); lost != nil {
			cause = lost
		}
		if !errors.Is(cause, capture.ErrResumable) && !n.stores.StateRestarted() {
			n.log.Error(LogStopping, "error", cause)
		}
	case <-n.reopen:
		cause = errReopen
	case <-journalLost:
	case <-mirrorLost:
	case <-controlLost:
	}
	stopListening()
	n.end(cause)
	if err := n.disks.Lost(); err != nil {
		return err // nothing can be drained; a goroutine may wait for the disk for ever
	}
	if leader != nil {
		return errors.Join(cause, n.resign(leader.Role, cmp.Or(cause, context.Cause(ctx)), ingesting, projecting, api))
	}
	patience := stopIngest
	if len(n.disks.Waiting()) > 0 {
		patience = stopFull
	}
	err := errors.Join(cause, n.stopped("receiving", ingesting, patience))
	if len(n.disks.Waiting()) == 0 { // a write would wait with them
		n.source.RecordStop()
	}
	if !errors.Is(cause, capture.ErrResumable) && !n.stores.StateRestarted() {
		n.drain(stopDrain)
	}
	n.api.Drain()
	err = errors.Join(err, n.stopped("projectors", projecting, stopProjectors), n.stopped("api", api, stopHTTP))
	if len(n.disks.Waiting()) == 0 {
		n.saveConsumers()
	}
	if err == nil {
		LogLastStop(n.cfg, n.log)
	}
	return err
}

// LogLastStop logs that no daemon reads the slot any more.
func LogLastStop(cfg *config.Config, log *slog.Logger) {
	log.Info("stopped", "slot", cfg.Source.Slot, "note", "until the next start Postgres retains WAL for this slot; "+removeHint(cfg))
}

// removeHint returns what to run if there is no next start.
func removeHint(cfg *config.Config) string {
	return "if there is no next start, run: lanternist remove --config " + cfg.File
}

// saveConsumers stores what consumers have read, including what they read while the API stopped.
func (n *Daemon) saveConsumers() {
	ctx, cancel := context.WithTimeout(context.Background(), stopSaving)
	defer cancel()
	if err := n.host.consumers.Save(ctx, n.stores.Control); err != nil {
		n.log.Warn("account of consumers not kept", "error", err)
	}
}

// stopped stops a stage and logs how long that took.
func (n *Daemon) stopped(name string, s *stage, limit time.Duration) error {
	began := time.Now()
	err := s.stop(name, limit)
	if took := time.Since(began).Round(time.Millisecond); errors.Is(err, ErrStuck) {
		n.log.Error(name+" not stopped", "after", took)
	} else {
		n.log.Info(name+" stopped", "took", took)
	}
	return err
}

// ErrStop is the cause that ends the context of a stage.
var ErrStop = errors.New("stage stopped")

// stage is a part of the daemon with a goroutine of its own.
type stage struct {
	cancel context.CancelCauseFunc
	done   chan error
}

// start runs a stage. If it ends before it is stopped, its error is sent to failed.
func start(failed chan<- error, run func(context.Context) error) *stage {
	ctx, cancel := context.WithCancelCause(context.Background())
	s := &stage{cancel: cancel, done: make(chan error, 1)}
	go func() {
		err := run(ctx)
		if ctx.Err() == nil {
			if err == nil {
				err = errors.New("a stage ended by itself")
			}
			failed <- err
			err = nil
		}
		if errors.Is(err, ErrStop) || errors.Is(err, context.Canceled) {
			err = nil
		}
		s.done <- err
	}()
	return s
}

// stop stops the stage and waits for its end.
func (s *stage) stop(name string, limit time.Duration) error {
	s.cancel(ErrStop)
	select {
	case err := <-s.done:
		return err
	case <-time.After(limit):
		return fmt.Errorf("%s %w (%v)", name, ErrStuck, limit)
	}
}

// drain gives the projectors a moment to apply what is in the journal, so that the next start has little to do.
func (n *Daemon) drain(limit time.Duration) {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	head, _ := n.stores.Mirror.Progress()
	for _, r := range n.state.get().projectors() {
		if n.stores.Sinks.Find(r.sink).Circuit.Status().State != sink.CircuitClosed {
			n.log.Warn("projector is behind while stopping: its sink does not take writes", "projector", r.Name())
			continue
		}
		if s := r.Status(); s.State == projectors.StateRunning && isHeld(r.duty) {
			if _, err := r.Wait(ctx, head.LSN); err != nil {
				n.log.Warn("projector is behind while stopping", "projector", r.Name(), "until", head.LSN.String())
			}
		}
	}
}

// project runs reconcile, which runs the projectors of views, and the tasks of all services until the context ends.
func (n *Daemon) project(ctx context.Context) error {
	var running sync.WaitGroup
	defer running.Wait()
	for _, s := range n.services.list {
		for _, task := range s.Tasks {
			running.Go(func() { task(ctx) })
		}
	}
	return n.reconciler.reconcile(ctx)
}

// runIngest runs the capture, and the jobs that stop with it.
func (n *Daemon) runIngest(ctx context.Context) error {
	jobs := []func(context.Context) error{
		n.runFolds, n.stores.Sinks.Watch, resources.KeepMemory,
		func(ctx context.Context) error { return n.host.consumers.Run(ctx, n.stores.Control, n.log) },
	}
	for _, s := range n.services.list {
		jobs = append(jobs, s.Jobs...)
	}
	r := n.reconciler
	hooks := capture.Hooks{OnDefinition: r.pauses.onDefinition, OnTables: r.onTables, OnGone: r.pauses.onGone, Jobs: jobs, Load: n.options.Load}
	hooks.OnRewrite = func() { r.pauses.update() }
	hooks.Adopter = adopter{n.cfg, n.stores.Registry, n.state}
	if l := n.options.leader; l != nil {
		hooks.Roster = l.Roster
	}
	if lease := n.stores.Alone(); lease != nil {
		hooks.Jobs = append(hooks.Jobs, func(ctx context.Context) error {
			select {
			case <-lease.Lost():
				return fmt.Errorf("another process has taken this one's place: stop this one: %w", lease.Confirm(ctx))
			case <-ctx.Done():
				return context.Cause(ctx)
			}
		})
	}
	return n.capture.Run(ctx, hooks)
}
