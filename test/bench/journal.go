package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/internal/broadcast"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
)

func (r *round) journalTask() task {
	return task{Source: r.database.url, Slot: r.slot("journal"), Dir: filepath.Join(r.dir, "journal"), Mark: r.backlog.mark, Subject: items}
}

func prepareJournal(ctx context.Context, r *round) error {
	_, err := r.worker(ctx, "journal-load", r.journalTask())
	return err
}

func measureJournal(ctx context.Context, r *round) ([]sample, error) {
	report, err := r.worker(ctx, "journal-drain", r.journalTask())
	if err != nil {
		return nil, err
	}
	p := report.Phases[0]
	// The mark may be reached one change before the end of the backlog.
	if p.Operations != r.backlog.changes && p.Operations != r.backlog.changes-1 {
		return nil, fmt.Errorf("%d changes are in the journal, the backlog has %d", p.Operations, r.backlog.changes)
	}
	return []sample{p.sample("journal", "journal and mirror, no sink")}, nil
}

// path is the part of the daemon between the source and the projectors, connected as in the daemon.
type path struct {
	log     *slog.Logger
	control control.Store
	tables  []*row.Schema
	journal *journal.Journal
	mirror  *mirror.Mirror
	reader  *cdc.Reader
	pump    *ingest.Pump
	loader  *ingest.Loader
	closers []func() error
}

// onPath returns a worker that opens a path in the task's folder, calls work, and closes the path.
func onPath(work func(context.Context, task, *path) (report, error)) func(context.Context, task) (report, error) {
	return func(ctx context.Context, t task) (r report, err error) {
		if err := os.MkdirAll(t.Dir, 0o700); err != nil {
			return r, err
		}
		p, err := openPath(ctx, t)
		if err != nil {
			return r, err
		}
		defer func() { err = errors.Join(err, p.close()) }()
		return work(ctx, t, p)
	}
}

// openPath opens a path with the defaults of the configuration.
func openPath(ctx context.Context, t task) (p *path, err error) {
	var cfg config.Config
	cfg.SetDefaults()
	log := slog.New(slog.NewTextHandler(os.Stderr, nil))
	p = &path{log: log}
	defer func() {
		if err != nil {
			err = errors.Join(err, p.close())
		}
	}()
	source := cdc.DefaultConfig()
	source.URL, source.Slot, source.Publication, source.Tables = t.Source, t.Slot, publication, t.Subject.Tables
	source.BatchBytes = int(cfg.Source.BatchBytes)
	setup, err := cdc.Setup(ctx, source)
	if err != nil {
		return p, err
	}
	store, err := control.OpenPebble(filepath.Join(t.Dir, "control"), log)
	if err != nil {
		return p, err
	}
	p.control = store
	p.closers = append(p.closers, store.Close)
	registry, err := schemas.Open(ctx, store)
	if err != nil {
		return p, err
	}
	if p.tables, err = catalog(ctx, t.Source, t.Subject.Tables...); err != nil {
		return p, err
	}
	for i, schema := range p.tables {
		if p.tables[i], err = registry.Register(ctx, schema); err != nil {
			return p, err
		}
	}
	engine, err := segments.Open(filepath.Join(t.Dir, "journal"), segments.Config{}, log)
	if err != nil {
		return p, err
	}
	retention := journal.Retention{Age: cfg.Journal.Retention.Age.D(), Size: int64(cfg.Journal.Retention.Size)}
	if p.journal, err = journal.Open(ctx, engine, registry, journal.Config{Retention: retention}, log); err != nil {
		return p, errors.Join(err, engine.Close())
	}
	p.closers = append(p.closers, p.journal.Close)
	p.mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(t.Dir, "mirror"), CacheSize: int64(cfg.Mirror.Cache)}, registry, log)
	if err != nil {
		return p, err
	}
	p.closers = append(p.closers, p.mirror.Close)
	filling, stop := context.WithCancel(ctx)
	stopped := make(chan error, 1)
	go func() { stopped <- p.mirror.RunSummaries(filling) }()
	p.closers = append(p.closers, func() error {
		stop()
		return <-stopped
	})
	if p.reader, err = cdc.NewReader(source, registry, log); err != nil {
		return p, err
	}
	maxBatch := min(8*source.BatchBytes, p.journal.MaxInline()*9/10)
	captures := func(s *row.Schema) bool { return slices.Contains(t.Subject.Tables, s.QualifiedName()) }
	p.pump = ingest.NewPump(ingest.PumpConfig{Slot: setup.ConfirmedFlush, MaxBatch: maxBatch, Captures: captures},
		p.reader, p.journal, p.mirror, store, log)
	load := ingest.LoadConfig{Workers: cfg.Snapshot.Workers, Session: cfg.Snapshot.Session.D(), RangeRows: cfg.Snapshot.RangeRows}
	p.loader = ingest.NewLoader(load, source, registry, p.mirror, p.reader.RequestPosition, log)
	return p, nil
}

// catalog reads the definitions of tables.
func catalog(ctx context.Context, url string, tables ...string) ([]*row.Schema, error) {
	conn, err := cdc.Connect(ctx, cdc.Config{URL: url})
	if err != nil {
		return nil, err
	}
	defer conn.Close(context.WithoutCancel(ctx))
	return cdc.LoadCatalog(ctx, conn, tables)
}

// close closes what is open, the last first.
func (p *path) close() error {
	var errs []error
	for _, v := range slices.Backward(p.closers) {
		errs = append(errs, v())
	}
	return errors.Join(errs...)
}

// errDone stops a pump or a relay that has done its work.
var errDone = errors.New("done")

// during runs the pump until f returns.
func (p *path) during(ctx context.Context, f func(context.Context) error) error {
	return running(ctx, []*ingest.Pump{p.pump}, f)
}

// running runs components until f returns.
func running[T interface{ Run(context.Context) error }](ctx context.Context, components []T, f func(context.Context) error) error {
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	ended := make(chan error, len(components))
	for _, c := range components {
		go func() {
			err := c.Run(ctx)
			stop(err) // f must also end if a component has ended by itself
			ended <- err
		}()
	}
	err := f(ctx)
	stop(errDone)
	for range components {
		if runErr := <-ended; !errors.Is(runErr, errDone) {
			err = errors.Join(err, runErr)
		}
	}
	return err
}

// load loads the tables into the mirror.
func (p *path) load(ctx context.Context) error {
	return p.during(ctx, func(ctx context.Context) error { return p.loader.Load(ctx, p.tables...) })
}

// loadJournal creates the slot and loads the table into the mirror.
func loadJournal(ctx context.Context, _ task, p *path) (report, error) {
	return report{}, p.load(ctx)
}

// drainJournal follows the stream until the mirror, and durably the journal, have everything before the mark.
func drainJournal(ctx context.Context, t task, p *path) (r report, err error) {
	watch, err := startWatch()
	if err != nil {
		return r, err
	}
	var measured phase
	err = p.during(ctx, func(ctx context.Context) (err error) {
		if err := broadcast.Until(ctx, p.mirror.Progress, func(at mirror.Progress) bool { return at.LSN >= t.Mark }); err != nil {
			return err
		}
		measured, err = watch.stop(0)
		return err
	})
	measured.Operations = int(p.pump.Events()) // the pump counts a batch after the mirror shows it
	return report{Phases: []phase{measured}}, err
}
