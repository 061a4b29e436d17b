package capture

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/jackc/pglogrepl"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/identity"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/folds"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
)

const (
	// copyCheck is how often a running copy looks for more tables.
	copyCheck = 50 * time.Millisecond
	// foldRetry is the wait after a fold could not be built.
	foldRetry = 500 * time.Millisecond
	// copyAttempts is how often the remaining tables may fail before the withheld columns are read again.
	copyAttempts = 5
)

// errCopied ends a copy that has all tables.
var errCopied = errors.New("all tables are loaded")

// copier loads into a follower's mirror the tables that the leader has completed. It implements mirror.Loads. One
// goroutine calls start and stop.
type copier struct {
	cfg    *config.Config
	log    *slog.Logger
	stores *stores.Stores
	source identity.Source
	folds  func() []*envelopes.Fold
	ask    func(pglogrepl.LSN)

	wanted  atomic.Pointer[map[uint32]cluster.TableLoad] // nil while stopped
	loader  atomic.Pointer[ingest.Loader]                // nil while no copy runs
	problem atomic.Pointer[string]                       // the last error that is not the loader's; may be nil

	cancel context.CancelFunc
	done   chan struct{} // closed when the goroutine has ended; nil if none was started
}

// start loads those of the tables that are missing. Since the last stop, no table may have got another load.
func (c *copier) start(ctx context.Context, wanted map[uint32]cluster.TableLoad) {
	c.wanted.Store(&wanted)
	if c.done != nil {
		select {
		case <-c.done:
			c.cancel()
		default:
			return
		}
	}
	if tables, built := c.missing(); len(tables)+len(built) == 0 {
		return
	}
	done := make(chan struct{})
	ctx, c.cancel = context.WithCancel(ctx)
	c.done = done
	go func() {
		defer close(done)
		c.run(ctx)
	}()
}

// stop ends all loads. When it returns, they write nothing more. The ranges that are done stay done.
func (c *copier) stop() {
	if c.done != nil {
		c.cancel()
		<-c.done
		c.done = nil
	}
	c.wanted.Store(nil)
}

// Dropping implements mirror.Loads. A table that a follower drops concerns no other node.
func (c *copier) Dropping(uint32) error { return nil }

// Completing implements mirror.Loads.
func (c *copier) Completing(oid uint32, _ pglogrepl.LSN, _ time.Time) (pglogrepl.LSN, time.Time, error) {
	if wanted := c.wanted.Load(); wanted != nil && (*wanted)[oid].Complete() {
		return (*wanted)[oid].At, (*wanted)[oid].By, nil
	}
	return 0, time.Time{}, errors.New("the leader does not follow the table any more")
}

// missing returns the wanted tables that the mirror lacks: those of the source, and those of folds.
func (c *copier) missing() (tables, built []*row.Schema) {
	for oid := range *c.wanted.Load() {
		switch s, known := c.stores.Registry.Latest(oid); {
		case !known || c.stores.Mirror.Loaded(oid):
		case folds.Owns(oid):
			built = append(built, s)
		default:
			tables = append(tables, s)
		}
	}
	return tables, built
}

// run repeats copy until no table is missing, or ctx ends.
func (c *copier) run(ctx context.Context) {
	defer c.problem.Store(nil)
	waits := backoff.New(backoff.Config{})
	for {
		err := c.copy(ctx)
		if errors.Is(err, errCopied) || ctx.Err() != nil {
			return
		}
		c.report(err)
		if waits.Wait(ctx) != nil {
			return
		}
	}
}

// report logs an error, unless it is the same as the last one.
func (c *copier) report(err error) {
	if last := c.problem.Swap(new(err.Error())); last == nil || *last != err.Error() {
		c.log.Warn("tables not loaded, trying again", "error", err)
	}
}

// copy runs a loader until it returns errCopied or fails.
func (c *copier) copy(ctx context.Context) error {
	source, err := c.sourceConfig(ctx)
	if err != nil {
		return err
	}
	loader := ingest.NewLoader(loadConfig(c.cfg), source, c.stores.Registry, c.stores.Mirror, c.ask, c.log)
	c.loader.Store(loader)
	defer c.loader.Store(nil)
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return loader.Run(ctx) })
	g.Go(func() error {
		purged, nextFold := map[uint32]bool{}, time.Time{}
		return backoff.Every(ctx, copyCheck, func() error {
			tables, built := c.missing()
			if len(tables)+len(built) == 0 {
				return errCopied
			}
			if err := c.purge(ctx, tables, purged); err != nil {
				return err
			}
			loader.Add(tables...)
			if time.Now().After(nextFold) && !c.build(ctx, built) {
				nextFold = time.Now().Add(foldRetry)
			}
			return allFailing(loader.Progress().Failing, len(tables))
		})
	})
	return g.Wait()
}

// sourceConfig returns how tables are read. It refuses another source than the leader's.
func (c *copier) sourceConfig(ctx context.Context) (source cdc.Config, err error) {
	source = SourceConfig(c.cfg)
	if source.Columns, err = ingest.ReadColumnMemory(ctx, c.stores.Control); err != nil {
		return source, err
	}
	now, err := cdc.Look(ctx, source)
	if err != nil {
		return source, fmt.Errorf("look at the source: %w", err)
	}
	if was := c.source; now.SystemID != was.SystemID || now.Timeline != was.Timeline || now.DatabaseOID != was.DatabaseOID {
		return source, fmt.Errorf("source.url is database %s of system %s at timeline %d, but the leader reads database %s of system %s at timeline %d",
			now.Database, now.SystemID, now.Timeline, was.Database, was.SystemID, was.Timeline)
	}
	source.SystemID = now.ControlID
	return source, nil
}

// purge removes the earlier rows of tables from the disk before their load begins, because a column may have been
// excluded. purged has the tables that need no more check.
func (c *copier) purge(ctx context.Context, tables []*row.Schema, purged map[uint32]bool) error {
	if len(c.cfg.Source.ExcludeColumns) == 0 {
		return nil
	}
	var oids []uint32
	for _, s := range tables {
		_, begun, err := c.stores.Mirror.LoadState(s.OID)
		if err != nil {
			return err
		}
		if !begun && !purged[s.OID] {
			oids = append(oids, s.OID)
		}
		purged[s.OID] = true
	}
	if len(oids) == 0 {
		return nil
	}
	return c.stores.Mirror.Purge(ctx, oids...)
}

// build builds the tables of folds, and reports whether all are complete.
func (c *copier) build(ctx context.Context, tables []*row.Schema) (ok bool) {
	ok = true
	for _, s := range tables {
		err := fmt.Errorf("the leader has the fold of %s, and this node does not: give this node the leader's files", s.QualifiedName())
		if f := folds.Of(c.folds(), s); f != nil {
			err = folds.Copy(ctx, f, s, c.stores.Control, c.stores.Mirror)
		}
		if err != nil && !errors.Is(err, folds.ErrNotReady) && ctx.Err() == nil {
			c.report(err)
		}
		ok = ok && err == nil
	}
	return ok
}

// allFailing returns an error if each of the remaining tables has failed copyAttempts times.
func allFailing(failing []ingest.TableError, remaining int) error {
	if remaining == 0 || len(failing) < remaining {
		return nil
	}
	for _, t := range failing {
		if t.Attempts < copyAttempts {
			return nil
		}
	}
	return fmt.Errorf("load %s: %s", failing[0].Table, failing[0].Error)
}

// progress returns the progress of the running copy.
func (c *copier) progress() ingest.LoadProgress {
	if l := c.loader.Load(); l != nil {
		return l.Progress()
	}
	return ingest.LoadProgress{}
}

// explain returns why a table is not loaded yet.
func (c *copier) explain(s *row.Schema) string {
	why := "it is loading " + s.QualifiedName()
	for _, t := range c.progress().Failing {
		if t.Table == s.QualifiedName() {
			return why + ": " + t.Error
		}
	}
	if problem := c.problem.Load(); problem != nil {
		return why + ": " + *problem
	}
	return why
}
