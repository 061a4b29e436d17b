package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/test/devstack"
)

// upsertBatch is the number of statements that are sent before their answers are read. They are one transaction.
const upsertBatch = 1000

// The relay that is the limit of live-postgres writes to a table with only a primary key.
const (
	upsertTable = "CREATE TABLE IF NOT EXISTS raw (id text PRIMARY KEY, version bigint NOT NULL, doc jsonb NOT NULL)"
	upsert      = `INSERT INTO raw VALUES ($1, $2, $3)
		ON CONFLICT (id) DO UPDATE SET version = excluded.version, doc = excluded.doc WHERE raw.version <= excluded.version`
)

// viewsDatabase returns the URL of the database for views. It is on the source's server and is created when it is first
// used.
func (r *round) viewsDatabase(ctx context.Context) (string, error) {
	name := r.database.name + "_views"
	if r.viewsURL == "" {
		if err := execAll(ctx, r.database.server, "CREATE DATABASE "+name); err != nil {
			return "", fmt.Errorf("create database %s: %w", name, err)
		}
		r.viewsURL = devstack.OnDatabase(r.database.server, name)
	}
	return r.viewsURL, nil
}

// dropViews removes the database for views, if there is one.
func (r *round) dropViews(ctx context.Context) error {
	if r.viewsURL == "" {
		return nil
	}
	return execAll(ctx, r.database.server, "DROP DATABASE "+r.database.name+"_views WITH (FORCE)")
}

// sendUpserts writes documents in batches. Their versions begin after first.
func sendUpserts(ctx context.Context, pool *pgxpool.Pool, documents []document, first int) error {
	for len(documents) > 0 {
		n := min(upsertBatch, len(documents))
		var batch pgx.Batch
		for i, d := range documents[:n] {
			batch.Queue(upsert, d.id, first+i+1, d.body)
		}
		if err := pool.SendBatch(ctx, &batch).Close(); err != nil {
			return fmt.Errorf("upsert: %w", err)
		}
		documents, first = documents[n:], first+n
	}
	return nil
}

// relayToPostgres writes documents by upserts.
func relayToPostgres(pool *pgxpool.Pool) func(context.Context, []document) error {
	version := 0
	return func(ctx context.Context, documents []document) error {
		version += len(documents)
		return sendUpserts(ctx, pool, documents, version)
	}
}
