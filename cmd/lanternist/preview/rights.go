package preview

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
)

// checkRights returns an error for each table in which the role cannot read the used columns of all rows.
func (s *snapshot) checkRights(ctx context.Context, tables map[uint32]*table) error {
	var oids []uint32
	var columns []string
	for oid, t := range tables {
		for _, name := range t.used {
			oids, columns = append(oids, oid), append(columns, name)
		}
	}
	rows, _ := s.conn.Query(ctx, `
		SELECT quote_ident(current_user), c.oid::regclass::text, c.relnamespace::regnamespace::text,
		       has_schema_privilege(c.relnamespace, 'USAGE'), row_security_active(c.oid),
		       coalesce(string_agg(quote_ident(u.name), ', ' ORDER BY u.place) FILTER (WHERE NOT has_column_privilege(c.oid, u.name, 'SELECT')), '')
		  FROM unnest($1::oid[], $2::text[]) WITH ORDINALITY u(relid, name, place) JOIN pg_class c ON c.oid = u.relid
		 GROUP BY c.oid, c.relnamespace ORDER BY 2`, oids, columns) // ForEachRow returns the error
	var problems []error
	var role, name, schema, denied, lastSchema string
	var usage, filtered bool
	_, err := pgx.ForEachRow(rows, []any{&role, &name, &schema, &usage, &filtered, &denied}, func() error {
		if !usage && schema != lastSchema {
			problems = append(problems, fmt.Errorf("role %s may not use schema %s; run: GRANT USAGE ON SCHEMA %[2]s TO %[1]s", role, schema))
		}
		if denied != "" {
			problems = append(problems, fmt.Errorf("role %s may not read %s; run: GRANT SELECT (%s) ON %[2]s TO %[1]s", role, name, denied))
		}
		if filtered {
			problems = append(problems, fmt.Errorf("row-level security can hide rows of %s from role %s, and the daemon reads all rows; "+
				"use another role, or run: ALTER ROLE %[2]s BYPASSRLS", name, role))
		}
		lastSchema = schema
		return nil
	})
	if err != nil {
		return fmt.Errorf("read rights: %w", err)
	}
	if len(problems) > 0 {
		return diag.BadInput(errors.Join(problems...))
	}
	return nil
}
