package cdc

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// countedBytes is the size up to which the rows of a table are counted. The planner assumes that a table that was never
// analyzed has at least ten full pages.
const countedBytes = 1 << 20

// estimateLockWait is how long an estimate waits for a table that is locked.
const estimateLockWait = 500 * time.Millisecond

// EstimateRows returns the number of rows of each table, or -1 for a table that is locked or may not be read. It counts
// the rows of tables of up to 1 MiB, and returns the planner's estimate for larger ones.
func EstimateRows(ctx context.Context, cfg Config, tables []*row.Schema) ([]int64, error) {
	conn, err := Connect(ctx, cfg.withDefaults())
	if err != nil {
		return nil, err
	}
	defer closeConn(conn.PgConn())
	estimates := make([]int64, len(tables))
	for i, s := range tables {
		estimates[i] = -1
		var rows int64
		err := readOnly(ctx, conn, estimateLockWait, func() (err error) {
			rows, err = countOrEstimate(ctx, conn, s)
			return err
		})
		if ctx.Err() != nil || conn.IsClosed() {
			return nil, fmt.Errorf("estimate rows: %w", err)
		}
		if err == nil {
			estimates[i] = rows
		}
	}
	return estimates, nil
}

func countOrEstimate(ctx context.Context, conn *pgx.Conn, s *row.Schema) (rows int64, err error) {
	name := tableName{Namespace: s.Namespace, Name: s.Name}.sql()
	from := name
	if !s.Partitioned {
		from = "ONLY " + name
	}
	var small bool // the size of a foreign partition is not known
	err = conn.QueryRow(ctx, `SELECT sum(pg_relation_size(oid)) <= $2 AND bool_and(relkind <> 'f') FROM pg_class
		WHERE oid IN (SELECT $1::text::regclass UNION SELECT relid FROM pg_partition_tree($1::text::regclass))`, name, countedBytes).Scan(&small)
	if err != nil {
		return 0, err
	}
	if !small {
		return estimateRows(ctx, conn, from)
	}
	err = conn.QueryRow(ctx, "SELECT count(*) FROM "+from).Scan(&rows)
	return rows, err
}
