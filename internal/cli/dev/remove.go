package dev

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/config"
	"github.com/lanternist/lanternist/internal/base/delay"
	"github.com/lanternist/lanternist/internal/cloud/pgconnect"
	"github.com/lanternist/lanternist/internal/engine"
	"github.com/lanternist/lanternist/internal/engine/capture"
	"github.com/lanternist/lanternist/internal/engine/sinks"
)

// serverTimeout limits one step on one server, such as a removal.
const serverTimeout = 15 * time.Second

// remove removes what a run has in the sinks and the source. cfg is a result of withName. The publication is dropped
// even if a sink is away, because only it can affect the application.
func remove(ctx context.Context, cfg *config.Config) error {
	var errs []error
	for _, step := range []func(context.Context, *config.Config) error{removeIndexes, removeKeys, removeSchema, removePublication} {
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
	client, err := sinks.CacheClient(cfg, nil, engine.Quiet)
	if client == nil {
		return err
	}
	holdings, err := client.Holdings(ctx)
	for _, h := range holdings {
		err = errors.Join(err, client.Drop(ctx, h.View))
	}
	return errors.Join(err, client.Close())
}

func removeSchema(ctx context.Context, cfg *config.Config) error {
	if cfg.Postgres == nil {
		return nil
	}
	return ifDatabaseExists(ctx, cfg.Postgres.URL, func(conn *pgx.Conn) error {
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
				err = delay.For(ctx, pollInterval)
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
