package main

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// otherKinds returns the kind of each relation that has columns and is no table, by OID.
func otherKinds(ctx context.Context, conn *pgx.Conn) (kinds map[uint32]string, err error) {
	err = conn.QueryRow(ctx, `SELECT json_object_agg(oid,
		       CASE relkind WHEN 'm' THEN 'a materialized view' WHEN 'v' THEN 'an SQL view' ELSE 'a foreign table' END)
		  FROM pg_class WHERE relkind IN ('m', 'v', 'f')`).Scan(&kinds)
	if err != nil {
		return nil, fmt.Errorf("read the kinds of relations: %w", err)
	}
	return kinds, nil
}
