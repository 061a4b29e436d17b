package dev

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// catalogQuery returns a text that changes with the application's tables, columns and keys, but not with TRUNCATE. It
// also returns whether one of the tables $1 is missing.
const catalogQuery = `
	SELECT coalesce(sum(hashtextextended(ROW(c.oid, n.nspname, c.relname, c.relreplident, c.relacl, i.indkey,
	                                         a.attnum, a.attname, a.atttypid, a.atttypmod)::text, 0)), 0)::text,
	       EXISTS (SELECT FROM unnest($1::oid[]) o WHERE NOT EXISTS (SELECT FROM pg_class WHERE oid = o))
	  FROM pg_class c
	  JOIN pg_namespace n ON n.oid = c.relnamespace
	  JOIN pg_attribute a ON a.attrelid = c.oid AND a.attnum > 0
	  LEFT JOIN pg_index i ON i.indrelid = c.oid AND i.indisprimary
	 WHERE c.relkind IN ('r', 'p') AND n.nspname !~ '^(pg_|lanternist_|information_schema$)'`

// readCatalog runs catalogQuery.
func readCatalog(ctx context.Context, conn *pgx.Conn, oids []uint32) (stamp string, dropped bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, serverTimeout)
	defer cancel()
	if err := conn.QueryRow(ctx, catalogQuery, oids).Scan(&stamp, &dropped); err != nil {
		return "", false, fmt.Errorf("read the tables of the source: %w", err)
	}
	return stamp, dropped, nil
}
