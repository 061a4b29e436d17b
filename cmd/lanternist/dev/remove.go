package dev

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/daemon/config"
	"github.com/lanternist/lanternist/daemon/sinks"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/output"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// serverTimeout limits one step on one server, such as a removal.
const serverTimeout = 15 * time.Second

// remove removes what a run has in the sinks and the source. cfg is a result of withName. The publication is dropped
// even if a sink is away, because only it can affect the application.
func remove(ctx context.Context, cfg *config.Config, out *printer) error {
	removeViews := func(ctx context.Context, cfg *config.Config) error { return removeSchema(ctx, cfg, out) }
	var errs []error
	for _, step := range []func(context.Context, *config.Config) error{removeIndexes, removeKeys, removeViews, removePublication} {
		limited, cancel := context.WithTimeout(ctx, serverTimeout)
		errs = append(errs, step(limited, cfg))
		cancel()
	}
	if err := errors.Join(errs...); err != nil {
		return fmt.Errorf("remove %s: %w", cfg.Source.Slot, err)
	}
	return nil
}

func removeIndexes(ctx context.Context, cfg *config.Config) (err error) {
	client, err := sinks.SearchClient(cfg, nil)
	if client == nil {
		return err
	}
	defer func() { err = errors.Join(err, client.Close(ctx)) }()
	holdings, err := client.Holdings(ctx)
	if err != nil {
		return err
	}
	for _, h := range holdings {
		if err := client.DeleteIndex(ctx, h.Index); err != nil {
			return err
		}
	}
	terms, exists, err := client.TermsIndex(ctx)
	if !exists {
		return err
	}
	return client.DeleteIndex(ctx, terms)
}

func removeKeys(ctx context.Context, cfg *config.Config) error {
	client, err := sinks.CacheClient(cfg, nil, daemon.Quiet)
	if client == nil {
		return err
	}
	holdings, err := client.Holdings(ctx)
	for _, h := range holdings {
		err = errors.Join(err, client.Drop(ctx, h.View))
	}
	return errors.Join(err, client.Close())
}

// readersQuery returns the SQL views in other schemas that read a relation of the schema $1.
const readersQuery = `
SELECT ARRAY(SELECT DISTINCT reader.oid::regclass::text
  FROM pg_class own
  JOIN pg_depend d ON d.refclassid = 'pg_class'::regclass AND d.refobjid = own.oid AND d.classid = 'pg_rewrite'::regclass
  JOIN pg_rewrite r ON r.oid = d.objid
  JOIN pg_class reader ON reader.oid = r.ev_class AND reader.relnamespace <> own.relnamespace
 WHERE own.relnamespace = to_regnamespace($1) ORDER BY 1)`

// removeSchema prints the user's SQL views that are dropped with the schema.
func removeSchema(ctx context.Context, cfg *config.Config, out *printer) error {
	if cfg.Postgres == nil {
		return nil
	}
	return ifDatabaseExists(ctx, cfg.Postgres.URL, func(conn *pgx.Conn) error {
		var readers []string
		if err := conn.QueryRow(ctx, readersQuery, cfg.Postgres.Schema).Scan(&readers); err != nil {
			return err
		}
		if len(readers) > 0 {
			out.print(output.EscapeLine(listed("Dropping the SQL views that read the temporary schema, and all that depend on them", readers)))
		}
		_, err := conn.Exec(ctx, "DROP SCHEMA IF EXISTS "+pgx.Identifier{cfg.Postgres.Schema}.Sanitize()+" CASCADE")
		return err
	})
}

// removePublication also waits until the server has dropped the slot, so that the database can be dropped next.
func removePublication(ctx context.Context, cfg *config.Config) error {
	return ifDatabaseExists(ctx, cfg.Source.URL, func(conn *pgx.Conn) error {
		_, err := conn.Exec(ctx, "DROP PUBLICATION IF EXISTS "+pgx.Identifier{cfg.Source.Publication}.Sanitize())
		for exists := true; exists && err == nil; {
			err = conn.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_replication_slots WHERE slot_name = $1)`, cfg.Source.Slot).Scan(&exists)
			if exists && err == nil {
				err = backoff.Sleep(ctx, pollInterval)
			}
		}
		return err
	})
}

func ifDatabaseExists(ctx context.Context, url config.Secret, do func(*pgx.Conn) error) error {
	conn, err := pgconnect.Connect(ctx, url.Renewable())
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok && refusal.Code == "3D000" {
		return nil
	}
	if err != nil {
		return err
	}
	defer capture.CloseQuietly(conn)
	return do(conn)
}
