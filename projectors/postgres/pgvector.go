package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors"
)

const hintVectors = "install pgvector 0.8 or later on the server of the postgres section, and run there as a superuser: CREATE EXTENSION vector"

// vectorSchema returns the schema of pgvector. If the database lacks the extension, it tries to create it.
func (c *Client) vectorSchema(ctx context.Context) (schema string, err error) {
	var version string
	find := func(from querier) error {
		return from.QueryRow(ctx, `SELECT n.nspname::text, e.extversion FROM pg_extension e JOIN pg_namespace n ON n.oid = e.extnamespace
			WHERE e.extname = 'vector'`).Scan(&schema, &version)
	}
	if err = find(c.pool); errors.Is(err, pgx.ErrNoRows) {
		err = c.pool.transact(ctx, func(tx *pgx.Conn) error {
			// Not in the schema of the views: that is dropped with the last view, and others may use the extension by then.
			if _, err := tx.Exec(ctx, fmt.Sprintf(`SELECT pg_advisory_xact_lock(%d); CREATE EXTENSION IF NOT EXISTS vector SCHEMA public`, int64(advisoryLock))); err != nil {
				return err
			}
			return find(tx)
		})
		if isLasting(err) || code(err) == codeUndefinedFile || code(err) == codeUndefinedSchema {
			return "", projectors.Fatalf(hintVectors, "the embedding section needs pgvector: %w", err)
		}
	}
	if err != nil {
		return "", classify(err)
	}
	return schema, checkVectorVersion(version)
}

func checkVectorVersion(version string) error {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil || major == 0 && minor < 8 {
		return projectors.Fatalf("install pgvector 0.8 or later, and run: ALTER EXTENSION vector UPDATE", "the database has pgvector %s, which misses matches of filters", version)
	}
	return nil
}

// CheckVectors returns an error unless the server has a pgvector that an embedding section can use. It changes nothing.
func (c *Client) CheckVectors(ctx context.Context) error {
	var version string
	err := c.pool.QueryRow(ctx, `SELECT coalesce(installed_version, default_version) FROM pg_available_extensions WHERE name = 'vector'`).Scan(&version)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return projectors.Fatalf(hintVectors, "the embedding section needs pgvector, which the server does not have")
	case err != nil:
		return fmt.Errorf("look for pgvector: %w", err)
	}
	return checkVectorVersion(version)
}
