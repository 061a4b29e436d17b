package capture

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pgx/v5"
	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/cdc/ingest"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/stores"
	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/store/cluster"
)

// Capture has the parts that read a source whose journal is open.
type Capture struct {
	*outageWatch
	Reader *cdc.Reader
	Pump   *ingest.Pump
	Tables *ingest.Tables

	source *Source
	loader *ingest.Loader
	slots  slotWatch
	server *serverWatch

	current time.Time // when the journal last had all changes; set only by a detached start
}

// New creates the parts and starts none of them. tables are the captured ones. deriver may be nil. It stores which
// tables have which names before a consumer begins, so that every later replacement is noticed.
func New(ctx context.Context, s *Source, tables []*row.Schema, deriver ingest.Deriver) (*Capture, error) {
	open := s.stores
	reader, err := cdc.NewReader(s.Config(), open.Registry, s.log)
	if err != nil {
		return nil, err
	}
	reader.Expect(*s.source)
	c := &Capture{Reader: reader, source: s, server: &serverWatch{source: s, lost: make(chan struct{}, 1)}}
	pinned := c.server.config()
	c.outageWatch = &outageWatch{source: s, stats: c.Stats}
	// A batch is one received piece with the rows before the changes, and never more than the log can store as one entry.
	maxBatch := min(8*int(s.cfg.Source.BatchBytes), open.Journal.MaxInline()*9/10)
	c.Pump = ingest.NewPump(ingest.PumpConfig{
		Slot: s.source.ConfirmedFlush, MaxBatch: maxBatch, Deriver: deriver, Role: s.roleOf, Epoch: s.epoch(),
		SendTenants: config.HealingOf(s.cfg).Follows,
	}, reader, open.Journal, open.Mirror, open.Control, s.log)
	c.loader = ingest.NewLoader(loadConfig(s.cfg), pinned, open.Registry, open.Mirror, reader.RequestPosition, s.log)
	c.Tables = ingest.NewTables(pinned, open.Registry, c.Pump, c.loader, open.Mirror, tables, s.log)
	if s.isDetached() { // Tables stays closed, so its changes wait
		c.current, err = lastCurrent(ctx, s.stores.Journal)
		return c, err
	}
	return c, c.Tables.Open(ctx)
}

// roleOf returns what the rows of a table mean to consumers.
func (s *Source) roleOf(table *row.Schema) ingest.Role {
	name := table.QualifiedName()
	isNamed := func(o config.Outbox) bool {
		return o.Table == name || (&envelopes.Outbox{Table: o.Table}).Names(s.stores.Registry.Lineage(table.OID))
	}
	switch {
	case event.IsEventStore(table):
		return ingest.EventStore
	case name == "lanternist.outbox" || slices.ContainsFunc(cmp.Or(s.deployed.ConfigInForce(), s.cfg).Events.Outbox, isNamed):
		return ingest.Outbox
	}
	return ingest.Ordinary
}

func loadConfig(cfg *config.Config) ingest.LoadConfig {
	c := cfg.Snapshot
	return ingest.LoadConfig{Workers: c.Workers, Rate: c.Rate, Session: c.Session.D(), RangeRows: c.RangeRows}
}

// Progress shows the progress of long work.
type Progress interface {
	Set(done, total int64) // total is 0 when it is not known
	Finish()
}

// Hooks connect a running Capture with the rest of the daemon.
type Hooks struct {
	// OnDefinition is called with each new definition of a table, before a row of it is stored.
	OnDefinition func(*row.Schema)
	// OnTables and OnGone are Changed and Gone of ingest.WatchConfig.
	OnTables, OnGone func([]ingest.TableState)
	OnRewrite        func()         // ingest.WatchConfig.Rewritten
	Adopter          ingest.Adopter // may be nil
	// Jobs last as long as Run. Each blocks until its context ends. The error of one stops all.
	Jobs []func(context.Context) error
	Load Progress // shows how far tables are loaded; may be nil
	// Roster returns the nodes of a cluster, without a request. The journal keeps what they need. It may be nil.
	Roster func() cluster.Roster
}

// Run reads the source, loads missing tables and maintains journal and mirror, until the context ends or a part fails.
func (c *Capture) Run(ctx context.Context, hooks Hooks) error {
	s := c.source
	s.stores.Registry.OnNew(func(def *row.Schema) {
		hooks.OnDefinition(def)
		c.Tables.Look()
	})
	g, ctx := errgroup.WithContext(ctx)
	hooks = s.lead(hooks)
	g.Go(func() error {
		if s.isDetached() {
			return c.awaitSource(ctx)
		}
		return c.outlast(ctx, s.explain(c.read(ctx, hooks)))
	})
	g.Go(func() error { return s.maintain(ctx) })
	g.Go(func() error { return s.stores.Mirror.Watch(ctx) })
	g.Go(func() error { return stores.ExitAtStateCopy(ctx, s.cfg, s.stores.Backend) })
	for _, job := range hooks.Jobs {
		g.Go(func() error { return s.explain(job(ctx)) }) // a job can return the stream's error before read does
	}
	return g.Wait()
}

// read runs the parts that need the source.
func (c *Capture) read(ctx context.Context, hooks Hooks) error {
	s := c.source
	g, ctx := errgroup.WithContext(ctx)
	g.Go(func() error { return c.Pump.Run(ctx) })
	g.Go(func() error {
		defer c.showLoad(hooks.Load)()
		return c.loader.Run(ctx)
	})
	g.Go(func() error {
		if err := c.Tables.Start(ctx); isConnectionError(err) {
			return fmt.Errorf("%w: %w", errUnexamined, err)
		} else if err != nil {
			return err
		}
		return c.Tables.Watch(ctx, ingest.WatchConfig{
			Every: s.cfg.Source.SchemaCheck.D(), Changed: hooks.OnTables, Gone: hooks.OnGone, Rewritten: hooks.OnRewrite,
			Adopter: hooks.Adopter, Followed: s.cfg.Cluster != nil,
		})
	})
	g.Go(func() error { return c.server.run(ctx) })
	g.Go(func() error {
		guard := &writeGuard{source: s, tables: c.Tables}
		return c.slots.run(ctx, c.server.config(), c.warnOfHolder, func(ctx context.Context, conn *pgx.Conn) []string {
			if err := c.server.mark(ctx, conn); err != nil && ctx.Err() == nil {
				s.log.Warn("position of new table definitions not stored, trying again", "error", err)
			}
			return guard.look(ctx, conn)
		})
	})
	return g.Wait()
}

// SlotStatus returns how much log the slot retains on the server, or nil if that is not known.
func (c *Capture) SlotStatus() *wire.SlotStatus { return c.slots.latest.Load() }

// showLoad shows the progress of loads until the returned function is called.
func (c *Capture) showLoad(bar Progress) (stop func()) {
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
				switch p := c.loader.Progress(); {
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

// maintenanceEvery is how often the journal is trimmed and learns what the mirror still needs.
const maintenanceEvery = 15 * time.Second

// pressedPause replaces maintenanceEvery while a full journal waits for the mirror.
const pressedPause = 250 * time.Millisecond

// maintain regularly makes the mirror durable, so that the journal need not keep what it has. It also trims the journal
// of a quiet source.
func (s *Source) maintain(ctx context.Context) error {
	tick := time.NewTicker(maintenanceEvery)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		case <-s.stores.Journal.Pressed(mirrorReader):
			if err := backoff.Sleep(ctx, pressedPause); err != nil {
				return context.Cause(ctx)
			}
		}
		durable, err := s.stores.Mirror.Sync()
		if err != nil {
			return fmt.Errorf("make mirror durable: %w", err)
		}
		s.stores.Journal.Retain(mirrorReader, durable)
		if err := s.stores.Journal.Trim(ctx); err != nil && ctx.Err() == nil {
			return fmt.Errorf("trim journal: %w", err)
		}
		if err := s.saveIdentity(ctx); err != nil && ctx.Err() == nil {
			return err
		}
	}
}

// warnOfHolder logs a transaction that makes the source retain WAL.
func (c *Capture) warnOfHolder(h *cdc.SlotHolder, retained uint64) {
	c.source.log.Warn("an open transaction holds the source's log", "bytes", retained, "by", h.String())
}

// LoadStatus returns the progress of loading tables.
func (c *Capture) LoadStatus() wire.LoadStatus {
	p := c.loader.Progress()
	p.Failing = append(p.Failing, c.Tables.Failing()...)
	return loadStatus(p)
}

func loadStatus(p ingest.LoadProgress) wire.LoadStatus {
	s := wire.LoadStatus{Loading: p.Loading, Rows: p.Rows, Total: p.Total}
	for _, t := range p.Failing {
		s.Failing = append(s.Failing, wire.LoadError(t))
	}
	return s
}
