package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

const hintVectors = "install pgvector 0.8 or later on the server of the postgres section, and run there as a superuser: CREATE EXTENSION vector"

// createPgvector does not use the schema of the views: that is dropped with the last view, and others may use the
// extension by then.
const createPgvector = "CREATE EXTENSION IF NOT EXISTS vector SCHEMA public;"

// pgvector is the installed extension, as the role of a connection sees it.
type pgvector struct {
	schema, version, role string
	usable                bool // the role has USAGE on the schema
}

// findPgvector returns pgx.ErrNoRows if the database lacks the extension.
func findPgvector(ctx context.Context, from querier) (e pgvector, err error) {
	err = from.QueryRow(ctx, `SELECT n.nspname::text, e.extversion, current_user::text, has_schema_privilege(n.oid, 'USAGE')
		FROM pg_extension e JOIN pg_namespace n ON n.oid = e.extnamespace WHERE e.extname = 'vector'`).Scan(&e.schema, &e.version, &e.role, &e.usable)
	return e, err
}

// vectorSchema returns the schema of pgvector. If the database lacks the extension, it tries to create it.
func (c *Client) vectorSchema(ctx context.Context) (string, error) {
	return c.preparePgvector(ctx, true)
}

// preparePgvector is vectorSchema, but rolls the creation back unless keep is set. Only an attempt shows whether a role
// may create the extension, because hosted services have their own rules.
func (c *Client) preparePgvector(ctx context.Context, keep bool) (schema string, err error) {
	e, err := findPgvector(ctx, c.pool)
	if errors.Is(err, pgx.ErrNoRows) {
		err = c.pool.transact(ctx, func(tx *pgx.Conn) (err error) {
			if _, err := tx.Exec(ctx, fmt.Sprintf(`SELECT pg_advisory_xact_lock(%d); SAVEPOINT attempt; %s`, int64(advisoryLock), createPgvector)); err != nil {
				return err
			}
			if e, err = findPgvector(ctx, tx); err == nil && !keep {
				_, err = tx.Exec(ctx, `ROLLBACK TO attempt`)
			}
			return err
		})
		if isLasting(err) || code(err) == codeUndefinedFile || code(err) == codeUndefinedSchema {
			hint := hintVectors
			if code(err) == codeDenied {
				hint = createPgvector + asSuperuser
			}
			return "", sink.Fatalf(hint, "the embedding section needs pgvector: %w", err)
		}
	}
	if err != nil {
		return "", classify(err)
	}
	if !e.usable {
		return "", sink.Fatalf(grantUsage(e.schema, e.role)+asSuperuser, "the embedding section needs pgvector, but the user may not use its schema %s", e.schema)
	}
	return e.schema, checkVectorVersion(e.version)
}

// asSuperuser follows a statement in a hint.
const asSuperuser = " -- as a superuser, in the database of postgres.url"

func grantUsage(schema, role string) string {
	return fmt.Sprintf("GRANT USAGE ON SCHEMA %s TO %s;", quote(schema), quote(role))
}

// VectorSQL returns the statements that let a role use pgvector. They can be run again. If the client cannot connect,
// as before its role exists, they assume that the extension is missing or in the schema public.
func (c *Client) VectorSQL(ctx context.Context, role string) string {
	schema := "public"
	if e, err := findPgvector(ctx, c.pool); err == nil {
		schema = e.schema
	}
	return createPgvector + "\n" + grantUsage(schema, role)
}

func checkVectorVersion(version string) error {
	var major, minor int
	if _, err := fmt.Sscanf(version, "%d.%d", &major, &minor); err != nil || major == 0 && minor < 8 {
		return sink.Fatalf("install pgvector 0.8 or later, and run: ALTER EXTENSION vector UPDATE", "the database has pgvector %s, which misses matches of filters", version)
	}
	return nil
}

// CheckVectors returns an error unless the server has a pgvector that the role can use or create. It changes nothing.
func (c *Client) CheckVectors(ctx context.Context) error {
	var version string
	err := c.pool.QueryRow(ctx, `SELECT coalesce(installed_version, default_version) FROM pg_available_extensions WHERE name = 'vector'`).Scan(&version)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return sink.Fatalf(hintVectors, "the embedding section needs pgvector, which the server does not have")
	case err != nil:
		return fmt.Errorf("look for pgvector: %w", err)
	}
	if err = checkVectorVersion(version); err == nil {
		_, err = c.preparePgvector(ctx, false)
	}
	return err
}
