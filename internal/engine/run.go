package engine

import (
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/ingest"
	"github.com/lanternist/lanternist/internal/base/badinput"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/row"
)

// How long each stage may take to stop, in this order.
const (
	stopIngest     = 15 * time.Second // to end what is being received, journaled, loaded and archived
	stopDrain      = 5 * time.Second  // to apply what has been journaled
	stopProjectors = 15 * time.Second // to end what is being written, and to save checkpoints
	stopHTTP       = 10 * time.Second
	stopFull       = time.Second // for ingest while a disk is full: it only waits, and loses nothing
)

// errStuck is wrapped by the error of a stage that did not stop in time. The stores that it uses are then not closed.
// This loses no durable data.
var errStuck = errors.New("did not stop in time")

// maintenanceEvery is how often the journal is trimmed and learns what the mirror still needs.
const maintenanceEvery = 15 * time.Second

// Daemon is a running deployment.
type Daemon struct {
	*Deployment
	listener   net.Listener // of the API; nil: it opens its own
	reader     *cdc.Reader
	pump       *ingest.Pump
	loader     *ingest.Loader
	tables     *ingest.Tables
	reconciler *reconciler
	api        *httpapi.Server
	slots      slotWatch

	services services

	swapping sync.Mutex // held while the views of the API are changed
}

// newDaemon creates the parts that run, and starts none of them. The API closes the listener; if it is nil, the API
// opens its own.
func newDaemon(d *Deployment, listener net.Listener) (*Daemon, error) {
	source := d.sourceConfig()
	reader, err := cdc.NewReader(source, d.Registry, d.log)
	if err != nil {
		return nil, err
	}
	n := &Daemon{Deployment: d, listener: listener, reader: reader}
	reader.Expect(*d.source)
	source = n.thisSource()
	n.pump = ingest.NewPump(ingest.PumpConfig{Slot: d.source.ConfirmedFlush, MaxBatch: n.maxBatch(), Deriver: n.deriver()},
		reader, d.Journal, d.Mirror, d.Control, d.log)
	n.loader = ingest.NewLoader(ingest.LoadConfig{
		Workers: d.cfg.Snapshot.Workers, Rate: d.cfg.Snapshot.Rate, Session: d.cfg.Snapshot.Session.D(), RangeRows: d.cfg.Snapshot.RangeRows,
	}, source, d.Registry, d.Mirror, reader.RequestPosition, d.log)
	n.tables = ingest.NewTables(source, d.Registry, n.pump, n.loader, d.Mirror, d.state.get().tables.captured(), d.log)
	n.reconciler = &reconciler{Deployment: d, tables: n.tables}
	d.host.past.source.keepalive = reader.RequestKeepalive
	d.host.pump, d.host.thisSource, d.host.deployed = n.pump, n.thisSource, n.Deployed
	if n.host.consumers, err = NewConsumers(d.cfg, d.contracts); err != nil {
		return nil, badinput.Mark(err)
	}
	n.host.warnOfConsumers(context.Background())
	if n.services, err = openServices(context.Background(), n.host); err != nil {
		return nil, err
	}
	if n.api, err = newAPI(n); err != nil {
		return nil, err
	}
	return n, nil
}

// thisSource returns the configuration of the source for queries to the known server only. After a major upgrade
// another server has the same address, and the queries fail. So nothing on it is treated as a change until the reader
// notices the upgrade.
func (n *Daemon) thisSource() cdc.Config {
	source := n.sourceConfig()
	source.SystemID = n.source.ControlID
	return source
}

// maxBatch returns the largest batch for the journal: one received piece with the rows before the changes, and never
// more than the log can store as one entry.
func (n *Daemon) maxBatch() int {
	return min(8*int(n.cfg.Source.BatchBytes), n.Journal.MaxInline()*9/10)
}

// run runs all parts until ctx ends or one of them fails. Then it stops them in the order of the data: receiving,
// journal and mirror first, then the projectors with their checkpoints, then the API. Waiting requests are answered at
// once. A stage that does not stop in time is logged and left running.
func (n *Daemon) run(ctx context.Context) error {
	failed := make(chan error, 3)
	api := start(failed, n.api.Run)
	projecting := start(failed, n.project)
	ingesting := start(failed, n.runIngest)

	var cause error
	select {
	case <-ctx.Done():
		n.log.Info("stopping", "why", context.Cause(ctx).Error())
	case cause = <-failed:
		if lost := n.disks.lost(); lost != nil {
			cause = lost
		}
		n.log.Error("stopping", "error", cause)
	case <-n.disks.journal.Lost():
	case <-n.disks.mirror.Lost():
	case <-n.disks.control.Lost():
	}
	if err := n.disks.lost(); err != nil {
		return err // nothing can be drained; a goroutine may wait for the disk for ever
	}
	patience := stopIngest
	if len(n.disks.waiting()) > 0 {
		patience = stopFull
	}
	err := errors.Join(cause, n.stopped("receiving", ingesting, patience))
	if len(n.disks.waiting()) == 0 { // a write would wait with them
		n.recordStop()
	}
	n.drain()
	n.api.Drain()
	err = errors.Join(err, n.stopped("projectors", projecting, stopProjectors), n.stopped("api", api, stopHTTP))
	if len(n.disks.waiting()) == 0 {
		n.saveConsumers()
	}
	if err == nil {
		n.log.Info("stopped", "slot", n.cfg.Source.Slot, "note", "until the next start Postgres retains WAL for this slot; "+removeHint(n.cfg))
	}
	return err
}

// removeHint returns what to run if there is no next start.
func removeHint(cfg *config.Config) string {
	return "if there is no next start, run: lanternist remove --config " + cfg.File
}

// recordStop updates the record of identities, which helps the next start.
func (n *Daemon) recordStop() {
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	if err := n.countDecoded(ctx); err != nil {
		n.log.Debug("slot not counted", "error", err)
	}
	if err := n.saveIdentity(ctx); err != nil {
		n.log.Warn("identity not written", "error", err)
	}
}

// saveConsumers stores what consumers have read, including what they read while the API stopped.
func (n *Daemon) saveConsumers() {
	ctx, cancel := context.WithTimeout(context.Background(), countTimeout)
	defer cancel()
	if err := n.host.consumers.Save(ctx, n.Control); err != nil {
		n.log.Warn("account of consumers not kept", "error", err)
	}
}

// stopped stops a stage and logs how long that took.
func (n *Daemon) stopped(name string, s *stage, limit time.Duration) error {
	began := time.Now()
	err := s.stop(name, limit)
	if took := time.Since(began).Round(time.Millisecond); errors.Is(err, errStuck) {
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
		return fmt.Errorf("%s %w (%v)", name, errStuck, limit)
	}
}

// runIngest reads the source, loads missing tables and maintains journal and mirror.
func (n *Daemon) runIngest(ctx context.Context) error {
	if err := n.tables.Open(ctx); err != nil {
		return err
	}
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return n.pump.Run(ctx) })
	g.Go(func() error {
		defer n.showLoad()()
		return n.loader.Run(ctx)
	})
	n.Registry.OnNew(func(s *row.Schema) {
		n.onDefinition(s)
		n.tables.Look()
	})
	g.Go(func() error {
		if err := n.tables.Start(ctx); err != nil {
			return err
		}
		return n.tables.Watch(ctx, ingest.WatchConfig{Every: n.cfg.Source.SchemaCheck.D(), Changed: n.reconciler.onTables, Gone: n.onGone})
	})
	g.Go(func() error { return n.runFolds(ctx) })
	g.Go(func() error { return n.maintain(ctx) })
	g.Go(func() error { return n.slots.run(ctx, n.thisSource(), n.warnOfHolder, (&writeGuard{daemon: n}).look) })
	g.Go(func() error { return n.Sinks.Watch(ctx) })
	g.Go(func() error { return n.Mirror.Watch(ctx) })
	g.Go(func() error { return n.host.consumers.Run(ctx, n.Control, n.log) })
	for _, s := range n.services {
		for _, job := range s.jobs {
			g.Go(func() error { return job(ctx) })
		}
	}
	g.Go(func() error { return keepMemory(ctx) })
	return n.explain(g.Wait())
}

// showLoad shows the progress of loads until the returned function is called.
func (n *Daemon) showLoad() (stop func()) {
	bar := n.options.Load
	if bar == nil {
		return func() {}
	}
	done, drawn := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(drawn)
		defer bar.Finish()
		tick := time.NewTicker(200 * time.Millisecond)
		defer tick.Stop()
		loading := false
		for {
			select {
			case <-tick.C:
				switch p := n.loader.Progress(); {
				case p.Loading:
					bar.Set(p.Rows, p.Total)
					loading = true
				case loading:
					bar.Finish()
					loading = false
				}
			case <-done:
				return
			}
		}
	}()
	return func() {
		close(done)
		<-drawn
	}
}

// maintain regularly makes the mirror durable, so that the journal need not keep what it has. It also trims the journal
// of a quiet source.
func (n *Daemon) maintain(ctx context.Context) error {
	tick := time.NewTicker(maintenanceEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
		durable, err := n.Mirror.Sync()
		if err != nil {
			return fmt.Errorf("make mirror durable: %w", err)
		}
		n.Journal.Retain(mirrorReader, durable)
		if err := n.Journal.Trim(ctx); err != nil && ctx.Err() == nil {
			return fmt.Errorf("trim journal: %w", err)
		}
		if err := n.saveIdentity(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// warnOfHolder logs a transaction that makes the source retain WAL.
func (n *Daemon) warnOfHolder(h *cdc.SlotHolder, retained uint64) {
	n.log.Warn("an open transaction holds the source's log", "bytes", retained, "by", h.String())
}

// drain gives the projectors a moment to apply what is in the journal, so that the next start has little to do.
func (n *Daemon) drain() {
	ctx, cancel := context.WithTimeout(context.Background(), stopDrain)
	defer cancel()
	head, _ := n.Mirror.Progress()
	for _, r := range n.state.get().projectors() {
		if n.Sinks.Find(r.sink).Circuit.Status().State != projectors.CircuitClosed {
			n.log.Warn("projector is behind while stopping: its sink does not take writes", "projector", r.Name())
			continue
		}
		if s := r.Status(); s.State == projectors.StateRunning {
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
	for _, s := range n.services {
		for _, task := range s.tasks {
			running.Go(func() { task(ctx) })
		}
	}
	return n.reconciler.reconcile(ctx)
}
