package postgres

import (
	"context"
	"fmt"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// hintPublications is what can be done about a publication of all tables.
const hintPublications = "use another database of the server in the url of the postgres section, or have the publication name its tables"

// Check returns an error if the client may not create its tables, if the database cannot store all characters, or if a
// publication would include the tables. It creates nothing.
func (c *Client) Check(ctx context.Context) error {
	var role string
	var mayCreate bool
	err := c.pool.QueryRow(ctx, `SELECT current_user::text, CASE WHEN to_regnamespace($1) IS NULL THEN has_database_privilege(current_database(), 'CREATE')
		ELSE has_schema_privilege(to_regnamespace($1)::oid, 'CREATE') AND has_schema_privilege(to_regnamespace($1)::oid, 'USAGE') END`,
		quote(c.cfg.Schema)).Scan(&role, &mayCreate)
	if err != nil {
		return classify(err)
	}
	if !mayCreate {
		hint := SchemaSQL(c.cfg.Schema, role) + asSuperuser
		return sink.Fatalf(hint, "the user may not create tables in schema %s", c.cfg.Schema)
	}
	if err := c.checkEncoding(ctx, c.pool); err != nil {
		return classify(err)
	}
	return classify(c.unpublished(ctx, c.pool))
}

// SchemaSQL returns the statements that let a role keep views in a schema. They can be run again.
func SchemaSQL(schema, role string) string {
	return fmt.Sprintf("CREATE SCHEMA IF NOT EXISTS %[1]s AUTHORIZATION %[2]s;\nGRANT USAGE, CREATE ON SCHEMA %[1]s TO %[2]s;", quote(schema), quote(role))
}

// unpublished returns an error if a publication would include every new table: its subscribers, which do not have the
// table, would stop.
func (c *Client) unpublished(ctx context.Context, from querier) error {
	rows, _ := from.Query(ctx, `SELECT pubname::text FROM pg_publication WHERE puballtables ORDER BY pubname`) // CollectRows returns the error
	names, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return err
	}
	if len(names) > 0 {
		return sink.Fatalf(hintPublications, "publication %s is FOR ALL TABLES: it would include the tables of views, and its subscribers would stop", strings.Join(names, ", "))
	}
	var inSchema bool // publications of whole schemas came with Postgres 15
	if err := from.QueryRow(ctx, `SELECT to_regclass('pg_catalog.pg_publication_namespace') IS NOT NULL AND to_regnamespace($1) IS NOT NULL`, quote(c.cfg.Schema)).Scan(&inSchema); err != nil || !inSchema {
		return err
	}
	err = from.QueryRow(ctx, `SELECT EXISTS (SELECT FROM pg_publication_namespace WHERE pnnspid = to_regnamespace($1)::oid)`, quote(c.cfg.Schema)).Scan(&inSchema)
	if err == nil && inSchema {
		return sink.Fatalf(hintPublications, "a publication includes schema %s, which holds views: its subscribers would stop", c.cfg.Schema)
	}
	if err != nil {
		return fmt.Errorf("read publications: %w", err)
	}
	return nil
}
