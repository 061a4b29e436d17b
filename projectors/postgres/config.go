package postgres

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/projectors"
)

// Config names the database and the schema. Zero fields have their defaults.
type Config struct {
	// URL of the database, as libpq takes it. It must lead to the server itself or to a pooler in session mode.
	// Required.
	URL string
	// Schema holds all tables and SQL views. The user needs the right to create it, or to create tables in it. Default
	// "lanternist_views".
	Schema string
	// Connections is the maximum number of connections. Half of them write, the others read. Default 16.
	Connections int
	// Timeout bounds a statement that reads or writes documents. Default 30s.
	Timeout time.Duration
	// Tombstones is how long a deletion is remembered, so that an older write cannot undo it. Default 1h.
	Tombstones time.Duration
	// Circuit is shared with the projectors that write to this database. While it is open, reads are refused at once.
	// Default: none.
	Circuit *projectors.Circuit
}

// DefaultSchema is the schema of a configuration that names none.
const DefaultSchema = "lanternist_views"

func (c Config) withDefaults() Config {
	if c.Schema == "" {
		c.Schema = DefaultSchema
	}
	if c.Connections <= 0 {
		c.Connections = 16
	}
	if c.Timeout <= 0 {
		c.Timeout = 30 * time.Second
	}
	if c.Tombstones <= 0 {
		c.Tombstones = time.Hour
	}
	return c
}

// sessionSettings make results and waiting times independent of the settings of server, database and role. The client
// bounds its statements itself. A search concatenates two ordered parts, which parallel workers would mix.
const sessionSettings = `SET timezone = 'UTC'; SET datestyle = 'ISO'; SET search_path = pg_catalog; SET synchronous_commit = on;
SET default_transaction_isolation = 'read committed'; SET statement_timeout = 0; SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0; SET client_min_messages = warning; SET jit = off; SET max_parallel_workers_per_gather = 0`

// pool returns a pool that connects when it is first used. onConnect is called with each new connection.
func (c Config) pool(onConnect func(context.Context, *pgx.Conn) error) (*pgxpool.Pool, error) {
	settings, err := pgxpool.ParseConfig(c.URL)
	if err != nil {
		return nil, errors.New("postgres url: not a URL or connection string of Postgres") // pgx quotes parts of the password
	}
	settings.MaxConns, settings.MinConns = int32(c.Connections), 0
	settings.ConnConfig.RuntimeParams["application_name"] = "lanternist views"
	if settings.ConnConfig.ConnectTimeout == 0 {
		settings.ConnConfig.ConnectTimeout = 10 * time.Second
	}
	settings.AfterConnect = func(ctx context.Context, conn *pgx.Conn) error {
		if _, err := conn.Exec(ctx, sessionSettings); err != nil {
			return fmt.Errorf("configure session: %w", err)
		}
		registerArrays(conn.TypeMap())
		return onConnect(ctx, conn)
	}
	pool, err := pgxpool.NewWithConfig(context.Background(), settings)
	if err != nil {
		return nil, fmt.Errorf("postgres url: %w", err)
	}
	return pool, nil
}

// orDiscard returns the log, or one that discards everything.
func orDiscard(log *slog.Logger) *slog.Logger {
	if log == nil {
		return slog.New(slog.DiscardHandler)
	}
	return log
}
