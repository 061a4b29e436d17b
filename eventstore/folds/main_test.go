package folds

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
	"go.uber.org/goleak"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a source with an event store, and what follows it, in a folder that outlives it.
type world struct {
	t    *testing.T
	db   *devstack.Database
	cfg  cdc.Config
	dir  string
	slot pglogrepl.LSN

	control control.Store
	schemas *schemas.Registry
	journal *journal.Journal
	mirror  *mirror.Mirror
	reader  *cdc.Reader
	pump    *ingest.Pump
	loader  *ingest.Loader
	tables  *ingest.Tables
	catalog []*row.Schema
	set     *Set

	stop         func()
	beforeFinish func(context.Context) // called when a build has loaded its rows; may be nil
}

func newWorld(t *testing.T) *world {
	t.Helper()
	db := devstack.Postgres(t)
	if _, err := migrations.Apply(t.Context(), db.Conn(t.Context())); err != nil {
		t.Fatal(err)
	}
	w := &world{t: t, db: db, dir: t.TempDir(), cfg: cdc.DefaultConfig()}
	w.cfg.URL, w.cfg.Slot, w.cfg.Publication, w.cfg.Tables = db.URL(), db.Name(), db.Name(), []string{"lanternist.events"}
	w.cfg.BatchBytes = 32 << 10 // so that larger transactions come in parts
	source, err := cdc.Setup(t.Context(), w.cfg)
	w.check(err)
	w.slot = source.ConfirmedFlush
	return w
}

func (w *world) check(errs ...error) {
	w.t.Helper()
	if err := errors.Join(errs...); err != nil {
		w.t.Fatal(err)
	}
}

// start opens and runs everything as a starting daemon does, until stop.
func (w *world) start(declared string) {
	w.t.Helper()
	ctx, log := w.t.Context(), slog.New(slog.DiscardHandler)
	var err error
	w.control, err = control.OpenPebble(filepath.Join(w.dir, "control"), log)
	w.check(err)
	w.schemas, err = schemas.Open(ctx, w.control)
	w.check(err)
	engine, err := segments.Open(filepath.Join(w.dir, "journal"), segments.Config{}, log)
	w.check(err)
	w.journal, err = journal.Open(ctx, engine, w.schemas, journal.Config{}, log)
	w.check(err)
	w.mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(w.dir, "mirror"), CacheSize: 16 << 20, MemTableSize: 4 << 20}, w.schemas, log)
	w.check(err)
	w.catalog, err = ingest.LoadCatalog(ctx, w.cfg, w.schemas, w.cfg.Tables)
	w.check(err)
	w.set, err = Open(ctx, compiled(w.t, declared), w.control, w.schemas, log)
	w.check(err)
	w.check(ingest.CatchUp(ctx, w.journal, w.mirror))
	w.check(w.set.Attach(w.mirror, func() *row.Schema { return w.catalog[0] }))

	w.reader, err = cdc.NewReader(w.cfg, w.schemas, log)
	w.check(err)
	w.pump = ingest.NewPump(ingest.PumpConfig{Slot: w.slot, MaxBatch: 64 << 10, Deriver: w.set}, w.reader, w.journal, w.mirror, w.control, log)
	w.loader = ingest.NewLoader(ingest.LoadConfig{}, w.cfg, w.schemas, w.mirror, w.reader.RequestPosition, log)
	w.tables = ingest.NewTables(w.cfg, w.schemas, w.pump, w.loader, w.mirror, w.catalog, log)
	w.check(w.tables.Open(ctx))

	running, cancel := context.WithCancel(ctx)
	g, running := errgroup.WithContext(running)
	g.Go(func() error { return w.pump.Run(running) })
	g.Go(func() error { return w.loader.Run(running) })
	g.Go(func() error { return w.tables.Start(running) })
	g.Go(func() error { return w.set.Run(running, w.pump.Do, w.after) })
	w.stop = func() {
		w.t.Helper()
		cancel()
		if err := g.Wait(); !errors.Is(err, context.Canceled) {
			w.t.Error(err)
		}
		w.check(w.mirror.Close(), w.journal.Close(), w.control.Close())
	}
}

// after returns a position after lsn, and makes the stream reach it.
func (w *world) after(ctx context.Context, lsn pglogrepl.LSN) (pglogrepl.LSN, error) {
	if w.beforeFinish != nil {
		w.beforeFinish(ctx)
	}
	after, err := cdc.PositionAfter(ctx, w.cfg, lsn)
	w.reader.RequestPosition(after)
	return after, err
}

// reach waits until the mirror has everything that is committed now, and all folds are complete.
func (w *world) reach() {
	w.t.Helper()
	var text string
	w.check(w.db.Conn(w.t.Context()).QueryRow(w.t.Context(), "SELECT pg_current_wal_flush_lsn()::text").Scan(&text))
	until, err := pglogrepl.ParseLSN(text)
	w.check(err)
	devstack.Eventually(w.t, time.Minute, func() error {
		w.reader.RequestPosition(until)
		if p, _ := w.mirror.Progress(); p.LSN < until {
			return fmt.Errorf("mirror is at %v, want %v", p.LSN, until)
		}
		return w.pump.Do(w.t.Context(), func(context.Context) error {
			for _, t := range w.set.all() {
				if !t.built.Load() || !w.set.current(t) {
					return fmt.Errorf("fold %s is not built", t.Name)
				}
			}
			return nil
		})
	})
}

// compiled returns the folds of a text.
func compiled(t *testing.T, text string) []*envelopes.Fold {
	t.Helper()
	if text == "" {
		return nil
	}
	parsed, err := envelopes.ParseFolds("folds.yaml", []byte(text))
	if err != nil {
		t.Fatal(err)
	}
	ready, err := envelopes.CompileFolds(parsed, nil)
	if err != nil {
		t.Fatal(err)
	}
	return ready
}

// replay folds all events that the source has, from nothing.
func (w *world) replay(f *envelopes.Fold) map[string]string {
	w.t.Helper()
	session, err := cdc.OpenSession(w.t.Context(), w.cfg)
	w.check(err)
	defer session.Close()
	streams := map[string]map[int64]*envelopes.StoredEvent{}
	w.check(session.Copy(w.t.Context(), w.catalog[0], cdc.Range{}, func(rows []row.Row) error {
		for _, r := range rows {
			e, err := envelopes.ReadStored(w.catalog[0], append(row.Row(nil), r...))
			if err != nil {
				return err
			}
			if streams[e.Stream] == nil {
				streams[e.Stream] = map[int64]*envelopes.StoredEvent{}
			}
			streams[e.Stream][e.Version] = e
		}
		return nil
	}))
	want := map[string]string{}
	for name, events := range streams {
		if len(name) <= len(f.Category) || name[:len(f.Category)+1] != f.Category+"-" {
			continue
		}
		var is row.Row
		for v := int64(1); len(events) > 0; v++ {
			e := events[v]
			if e == nil {
				continue
			}
			delete(events, v)
			is, _ = f.Next(is, e) // an error is in the row
		}
		if is != nil {
			want[name] = string(is)
		}
	}
	return want
}

// shown returns a row as readable text.
func shown(r row.Row) (text string) {
	for _, v := range r.Values(nil) {
		text += fmt.Sprintf("%c %s | ", v.Kind, v.Text)
	}
	return text
}

// compare compares every row of every fold with a replay of what the source has.
func (w *world) compare() (rows int) {
	w.t.Helper()
	w.reach()
	snapshot, err := w.mirror.Snapshot(w.t.Context())
	w.check(err)
	defer snapshot.Close()
	for _, t := range w.set.all() {
		want := w.replay(t.Fold)
		w.check(snapshot.Scan(t.schema.OID, nil, func(key []byte, rec mirror.Record) error {
			rows++
			name := string(key[:len(key)-1])
			if is, ok := want[name]; !ok || is != string(rec.Row) {
				w.t.Errorf("fold %s: %s is\n%s, replayed\n%s", t.Name, name, shown(rec.Row), shown(row.Row(is)))
			}
			delete(want, name)
			return nil
		}))
		for name := range want {
			w.t.Errorf("fold %s: %s is missing", t.Name, name)
		}
	}
	return rows
}
