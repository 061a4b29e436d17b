package cdc

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pgx/v5"
)

// CurrentName returns the current name of a table of the configuration. known has the OIDs of tables that had this
// name. If a table of this name exists, name is a pattern, or known is empty, CurrentName returns name. Otherwise it
// returns the name of a table in known that still exists, or "" if all of them were dropped.
func CurrentName(ctx context.Context, conn *pgx.Conn, name string, known []uint32) (string, error) {
	names, err := parseTables([]string{name})
	if err != nil {
		return "", err
	}
	if names[0].isPattern() || len(known) == 0 {
		return name, nil
	}
	var now tableName
	err = conn.QueryRow(ctx, `
		SELECT n.nspname, c.relname FROM pg_class c, LATERAL (SELECT nspname FROM pg_namespace WHERE oid = c.relnamespace LIMIT 1) n
		 WHERE c.oid = ANY($3::oid[] || (SELECT oid FROM pg_class WHERE relname = $2 AND relnamespace = to_regnamespace(quote_ident($1))))
		   AND c.relkind IN ('r', 'p', 'v', 'm', 'f')
		 ORDER BY n.nspname = $1 AND c.relname = $2 DESC, n.nspname, c.relname LIMIT 1`,
		names[0].Namespace, names[0].Name, known).Scan(&now.Namespace, &now.Name)
	switch {
	case errors.Is(err, pgx.ErrNoRows):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("find table %s: %w", name, err)
	case now == names[0]:
		return name, nil
	}
	return now.String(), nil
}
