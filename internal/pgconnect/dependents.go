package pgconnect

import (
	"context"

	"github.com/jackc/pgx/v5"
)

// This file finds the objects of Postgres that would make a DROP fail. It reads only the catalog, and so locks none of
// them.

// Querier is a connection or a pool.
type Querier interface {
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
}

// Dependents returns a sentence for each object that depends on some relations of a schema, and is not dropped with them. If
// relations is nil, it is about all objects of the schema.
func Dependents(ctx context.Context, from Querier, schema string, relations []string) ([]string, error) {
	rows, _ := from.Query(ctx, `WITH RECURSIVE dropped AS (
  SELECT classid, objid FROM pg_depend WHERE refclassid = 'pg_namespace'::regclass AND refobjid = (SELECT oid FROM pg_namespace WHERE nspname = $1)
    AND ($2::text[] IS NULL OR classid = 'pg_class'::regclass AND objid IN (SELECT oid FROM pg_class WHERE relname = ANY ($2)))
  UNION SELECT d.classid, d.objid FROM dropped o JOIN pg_depend d ON (d.refclassid, d.refobjid) = (o.classid, o.objid)
    WHERE d.deptype IN ('a', 'i') AND d.objsubid = 0)
SELECT DISTINCT format('%s depends on %s', CASE WHEN w.rulename = '_RETURN' THEN pg_describe_object('pg_class'::regclass, w.ev_class, 0)
    ELSE pg_describe_object(d.classid, d.objid, d.objsubid) END, pg_describe_object(d.refclassid, d.refobjid, 0))
FROM dropped o JOIN pg_depend d ON (d.refclassid, d.refobjid) = (o.classid, o.objid)
  LEFT JOIN pg_rewrite w ON d.classid = 'pg_rewrite'::regclass AND w.oid = d.objid
WHERE d.deptype = 'n' AND (d.classid, d.objid) NOT IN (SELECT * FROM dropped) ORDER BY 1`, schema, relations) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[string])
}
