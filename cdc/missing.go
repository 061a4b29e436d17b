package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// loadMissing sets Missing for columns of partitioned tables. When a column is added, Postgres stores its value for
// older rows with each partition, not with the partitioned table. A value is used only if it came from ALTER TABLE on
// the partitioned table, in which case both catalog rows have the same xmin. Any other value came with an attached
// partition, and does not apply to other partitions.
func loadMissing(ctx context.Context, conn *pgx.Conn, definitions map[uint32]*row.Schema) error {
	var roots []uint32
	for oid, s := range definitions {
		if s.Partitioned {
			roots = append(roots, oid)
		}
	}
	if len(roots) == 0 {
		return nil
	}
	// The LIMIT keeps the planner from joining the columns of all tables by name first.
	rows, _ := conn.Query(ctx, withPartitions+`
		SELECT t.root, ra.attnum, min(array_to_string(a.attmissingval, ''))
		  FROM partitions t JOIN pg_attribute a ON a.attrelid = t.relid AND a.atthasmissing,
		       LATERAL (SELECT attnum FROM pg_attribute WHERE attrelid = t.root AND attname = a.attname AND xmin = a.xmin LIMIT 1) ra
		 GROUP BY t.root, ra.attnum HAVING count(DISTINCT array_to_string(a.attmissingval, '')) = 1`, roots) // ForEachRow returns the error
	var oid uint32
	var number int16
	var value string
	_, err := pgx.ForEachRow(rows, []any{&oid, &number, &value}, func() error {
		columns := definitions[oid].Columns
		for i := range columns {
			if columns[i].Number == number {
				missing := value
				columns[i].Missing = &missing
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("read defaults of partitions: %w", err)
	}
	return nil
}
