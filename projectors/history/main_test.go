package history_test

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

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/projectors/asof"
	"github.com/lanternist/lanternist/projectors/history"
	"github.com/lanternist/lanternist/schemas"
	"github.com/lanternist/lanternist/store/control"
	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/store/journal/segments"
	"github.com/lanternist/lanternist/store/mirror"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/views"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

// world is a database with its journal and mirror, and a service beside them.
type world struct {
	*history.Service
	t       testing.TB
	db      *devstack.Database
	journal *journal.Journal
	mirror  *mirror.Mirror
	moments *asof.Service
	reader  *cdc.Reader
	catalog []*row.Schema
	view    *views.View
}

// follow follows tables of a database until the test ends, for a view of them.
func follow(t testing.TB, db *devstack.Database, definition string, tables ...string) *world {
	t.Helper()
	ctx, log, dir := t.Context(), slog.New(slog.DiscardHandler), t.TempDir()
	w := &world{t: t, db: db}
	cfg := cdc.DefaultConfig()
	cfg.URL, cfg.Slot, cfg.Publication, cfg.Tables = db.URL(), db.Name(), db.Name(), tables
	if _, isBenchmark := t.(*testing.B); !isBenchmark {
		cfg.BatchBytes = 16 << 10 // so that larger transactions come in parts
	}
	source, err := cdc.Setup(ctx, cfg)
	check(t, err)
	kv, err := control.OpenPebble(filepath.Join(dir, "control"), log)
	check(t, err)
	registry, err := schemas.Open(ctx, kv)
	check(t, err)
	engine, err := segments.Open(filepath.Join(dir, "journal"), segments.Config{}, log)
	check(t, err)
	w.journal, err = journal.Open(ctx, engine, registry, journal.Config{CacheBytes: 64 << 10}, log)
	check(t, err)
	w.mirror, err = mirror.Open(mirror.Config{Dir: filepath.Join(dir, "mirror"), CacheSize: 8 << 20, MemTableSize: 1 << 20}, registry, log)
	check(t, err)
	check(t, ingest.CatchUp(ctx, w.journal, w.mirror))
	catalog, err := ingest.LoadCatalog(ctx, cfg, registry, tables)
	check(t, err)
	w.reader, err = cdc.NewReader(cfg, registry, log)
	check(t, err)
	w.catalog = catalog
	w.view = w.compile(definition)
	check(t, w.mirror.EnsureIndexes(ctx, w.view.Indexes()))

	pump := ingest.NewPump(ingest.PumpConfig{Slot: source.ConfirmedFlush, MaxBatch: 2 * cfg.BatchBytes}, w.reader, w.journal, w.mirror, kv, log)
	loader := ingest.NewLoader(ingest.LoadConfig{Workers: 2}, cfg, registry, w.mirror, w.reader.RequestPosition, log)
	loader.Add(catalog...)
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	done := make(chan error, 2)
	go func() { done <- pump.Run(running) }()
	go func() { done <- loader.Run(running) }()
	t.Cleanup(func() {
		stop()
		if err := errors.Join(<-done, <-done); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
		check(t, errors.Join(w.mirror.Close(), w.journal.Close(), kv.Close()))
	})
	devstack.Eventually(t, time.Minute, func() error {
		for _, s := range catalog {
			if !w.mirror.Loaded(s.OID) {
				return fmt.Errorf("%s is not loaded", s.QualifiedName())
			}
		}
		return nil
	})
	w.moments = asof.New(asof.Config{Dir: filepath.Join(dir, "asof"), Epoch: "e", Patience: time.Minute},
		asof.Parts{Control: kv, Schemas: registry, Journal: w.journal, Mirror: w.mirror, Source: w}, log)
	w.bound(history.Config{})
	return w
}

// compile returns a view of the tables.
func (w *world) compile(definition string) *views.View {
	w.t.Helper()
	definitions, err := views.Parse("view.yaml", []byte(definition))
	check(w.t, err)
	compiled, err := views.Compile(definitions, w.catalog)
	check(w.t, err)
	return compiled[0]
}

// bound replaces the service by one with other bounds.
func (w *world) bound(cfg history.Config) {
	w.Service = history.New(cfg, w.moments, w.journal, w.mirror)
}

// Now implements asof.Source.
func (w *world) Now(ctx context.Context) (now time.Time, end pglogrepl.LSN, err error) {
	conn := w.db.Conn(ctx)
	defer conn.Close(context.WithoutCancel(ctx))
	var text string
	if err := conn.QueryRow(ctx, "SELECT clock_timestamp(), pg_current_wal_flush_lsn()::text").Scan(&now, &text); err != nil {
		return now, 0, err
	}
	end, err = pglogrepl.ParseLSN(text)
	return now, end, err
}

// RequestKeepalive implements asof.Source.
func (w *world) RequestKeepalive() { w.reader.RequestKeepalive() }

// now returns the position before which everything has committed that was executed.
func (w *world) now() asof.Moment {
	w.t.Helper()
	_, lsn, err := w.Now(w.t.Context())
	check(w.t, err)
	return asof.Moment{LSN: lsn}
}

// do executes statements, a transaction each, and returns the moment after them.
func (w *world) do(statements ...string) asof.Moment {
	w.t.Helper()
	w.db.Exec(statements...)
	return w.now()
}

// at returns the body of a document as of a moment; "" if the document did not exist.
func (w *world) at(id string, m asof.Moment) string {
	w.t.Helper()
	past, err := w.At(w.t.Context(), w.view, id, m)
	check(w.t, err)
	return string(past.Body)
}

// changes returns a page, which must exist.
func (w *world) changes(id string, r history.Range) *history.Page {
	w.t.Helper()
	page, err := w.Changes(w.t.Context(), w.view, id, r)
	check(w.t, err)
	return page
}

func check(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
