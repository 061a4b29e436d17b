package events

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/kind"
	"github.com/lanternist/lanternist/eventstore"
	"github.com/lanternist/lanternist/eventstore/process/executor"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/store/cluster"
)

// NewStore returns the client with which the API appends events, or nil if the configuration has no connection for
// it. It connects at the first request.
func NewStore(h *kind.Host) (*eventstore.Store, error) {
	if h.Config.Events.Store.URL.IsZero() {
		return nil, nil
	}
	pool, err := StorePool(h.Config, h.Guard)
	if err != nil {
		return nil, diag.BadInput(err)
	}
	h.OnClose(func() error {
		pool.Close()
		return nil
	})
	return eventstore.New(pool), nil
}

// StorePool returns a pool for events.store.url, without connecting. The caller must close it. guard may be nil.
func StorePool(c *config.Config, guard kind.SourceGuard) (*pgxpool.Pool, error) {
	conf, err := pgconnect.Parse(c.Events.Store.URL.Renewable())
	if err != nil {
		return nil, fmt.Errorf("events.store.url: %w", err)
	}
	conf.RuntimeParams["application_name"] = "lanternist: event store"
	if c.Cluster != nil { // a take-over ends these connections, whose transactions lock streams
		conf.RuntimeParams["application_name"] = cluster.ApplicationName(c.Source.Slot, c.Cluster.Node) + " event store"
	}
	pool, err := conf.Pool(func(pool *pgxpool.Config) {
		pool.MaxConns, pool.BeforeConnect = int32(min(c.Events.Store.Connections, 1<<15)), (&poolerProbe{url: conf}).configure
		if guard != nil {
			pool.PrepareConn = admitting(guard)
		}
	})
	if err != nil {
		return nil, fmt.Errorf("events.store.url: %w", err)
	}
	return pool, nil
}

// admitFor is how long a connection is used after the guard has admitted it. A pooler may lead it to another server.
const admitFor = time.Second

// admitting returns a pgxpool.Config.PrepareConn that closes the connections which a guard refuses.
func admitting(guard kind.SourceGuard) func(context.Context, *pgx.Conn) (bool, error) {
	const key = "admitted"
	return func(ctx context.Context, conn *pgx.Conn) (bool, error) {
		data := conn.PgConn().CustomData()
		if at, ok := data[key].(time.Time); ok && time.Since(at) < admitFor {
			return true, nil
		}
		data[key] = time.Now()
		err := guard.Admit(ctx, conn)
		return err == nil, err
	}
}

// poolerProbe finds out whether the connections of a pool lead to a connection pooler.
type poolerProbe struct {
	url    *pgconnect.Config
	pooled atomic.Pointer[bool]
}

// configure makes a connection behind a pooler use unnamed statements. Named ones would stay in the shared session,
// where they collide with those of other clients.
func (p *poolerProbe) configure(ctx context.Context, conf *pgx.ConnConfig) error {
	pooled := p.pooled.Load()
	if pooled == nil {
		conn, err := p.url.Connect(ctx)
		if err != nil {
			return err
		}
		defer capture.CloseQuietly(conn)
		found, err := pgconnect.Pooled(ctx, &conf.Config, conn.PgConn())
		if err != nil {
			return err
		}
		pooled = &found
		p.pooled.Store(pooled)
	}
	if *pooled && conf.DefaultQueryExecMode == pgx.QueryExecModeCacheStatement {
		conf.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe
	}
	return nil
}

// CheckStore checks whether events can be appended, and whether they return as events of the source.
func CheckStore(ctx context.Context, cfg *config.Config) []kind.Problem {
	ctx, cancel := context.WithTimeout(ctx, kind.CheckTimeout)
	defer cancel()
	types := checkEventTypes(ctx, cfg)
	if cfg.Events.Store.URL.IsZero() {
		return types
	}
	wrong := func(err error, fix string) []kind.Problem {
		return []kind.Problem{{Where: "event store", What: err.Error(), Fix: fix}}
	}
	pool, err := StorePool(cfg, nil)
	if err != nil {
		return wrong(err, "see that events.store.url is right")
	}
	defer pool.Close()
	there, err := databaseOf(ctx, pool)
	if err != nil {
		return wrong(err, "see that events.store.url is right and that the database runs")
	}
	if err := eventstore.New(pool).Check(ctx); err != nil {
		return wrong(err, "run: lanternist migrations apply; or let an administrator run the output of: lanternist migrations print --role ROLE")
	}
	if source, err := cdc.Connect(ctx, capture.SourceConfig(cfg)); err == nil { // else the check of the source reports it
		defer source.Close(context.WithoutCancel(ctx))
		if here, err := databaseOf(ctx, source); err != nil || here != there {
			return wrong(errors.Join(errOtherDatabase, err), "name the same database, with a role that may append")
		}
	}
	var mayEmit bool
	if err := pool.QueryRow(ctx, "SELECT "+executor.MayEmit).Scan(&mayEmit); err != nil {
		return wrong(err, "see that the database runs")
	} else if !mayEmit {
		types = append(types, kind.Problem{
			Where: "event store", What: "appends and SQL steps lose their context, such as a traceparent", Warning: true,
			Fix: "grant EXECUTE on the functions pg_logical_emit_message to the role of events.store.url",
		})
	}
	if !listsEventStore(cfg) {
		return []kind.Problem{{Where: "event store", What: "events that are appended are not captured", Fix: "add lanternist.events to source.tables", Warning: true}}
	}
	return types
}

// listsEventStore reports whether source.tables includes the table of the event store.
func listsEventStore(cfg *config.Config) bool {
	return slices.Contains(cfg.Source.Tables, "lanternist.events") || slices.Contains(cfg.Source.Tables, "lanternist.*")
}

var errOtherDatabase = errors.New("events.store.url names another database than source.url: tokens of what is appended there mean nothing here")

// databaseOf returns an identifier of the database behind a connection. It does not depend on the role and the address.
func databaseOf(ctx context.Context, conn interface {
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
}) (name string, err error) {
	err = conn.QueryRow(ctx, "SELECT system_identifier || ' ' || current_database() FROM pg_control_system()").Scan(&name)
	return name, err
}
