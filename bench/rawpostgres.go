package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"golang.org/x/sync/errgroup"
)

// Kinds of raw writes to Postgres.
const (
	upsertNew     = "new"     // into an empty table
	upsertReplace = "replace" // into the same table, so each document replaces a row
)

// upsertBatch is the number of statements that are sent before their answers are read. They are one transaction.
const upsertBatch = 1000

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
		r.viewsURL = onDatabase(r.database.server, name)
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

// measureRawPostgres writes the backlog's documents with a plain client: on one connection, and with the best number of
// writers.
func measureRawPostgres(ctx context.Context, r *round) ([]sample, error) {
	url, err := r.viewsDatabase(ctx)
	if err != nil {
		return nil, err
	}
	var single []sample
	best := map[string]sample{}
	for _, writers := range rawWriters {
		report, err := r.worker(ctx, "upsert", task{
			Source: r.database.url, Postgres: url, Operations: r.backlog.changes, Writers: writers, Subject: items,
		})
		if err != nil {
			return nil, err
		}
		for _, p := range report.Phases {
			best[p.Name] = faster(best[p.Name], p.rawSample(sinkPostgres, p.Name, writers))
			if writers == 1 {
				single = append(single, p.rawSample(sinkPostgres, p.Name+" (one)", writers))
			}
		}
	}
	return append(single, best[upsertNew], best[upsertReplace]), nil
}

// writePostgres writes each document once into an empty table, then as many as there are changes. At the end it removes
// the table.
func writePostgres(ctx context.Context, t task) (r report, err error) {
	documents, err := loadDocuments(ctx, t.Source, t.Subject.Truth)
	if err != nil {
		return r, err
	}
	pool, err := pgxpool.New(ctx, t.Postgres)
	if err != nil {
		return r, fmt.Errorf("url of Postgres: %w", err)
	}
	defer pool.Close()
	if _, err := pool.Exec(ctx, upsertTable); err != nil {
		return r, err
	}
	defer func() {
		_, dropErr := pool.Exec(context.WithoutCancel(ctx), "DROP TABLE raw")
		err = errors.Join(err, dropErr)
	}()
	version := 0
	for _, phase := range []struct {
		kind  string
		count int
	}{{upsertNew, len(documents)}, {upsertReplace, t.Operations}} {
		todo := operations(documents, phase.count)
		watch, err := startWatch()
		if err != nil {
			return r, err
		}
		g, gctx := errgroup.WithContext(ctx)
		for w := range t.Writers {
			from, to := share(len(todo), w, t.Writers)
			g.Go(func() error { return sendUpserts(gctx, pool, todo[from:to], version+from) })
		}
		if err := g.Wait(); err != nil {
			return r, err
		}
		p, err := watch.stop(phase.kind, len(todo))
		if err != nil {
			return r, err
		}
		r.Phases, version = append(r.Phases, p), version+len(todo)
	}
	return r, nil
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
