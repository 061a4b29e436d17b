package cdc

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/row"
)

// hideSuccessors hides the columns of a message that look like a newly added column, but may be an excluded column that
// had this name before it was dropped. It reports whether it found any. The result is valid only for the transaction
// xid, and ingest then compares the table. The other arguments are those of hide.
func (t tableExclusions) hideSuccessors(ctx context.Context, conn *pgx.Conn, h hiddenColumns, xid uint32, rel relation, now *row.Schema, known []*row.Schema) (doubt bool, _ error) {
	if now == nil || len(t.columns) == 0 {
		return false, nil
	}
	numbers := columnNumbers(rel, append(slices.Clip(known), now))
	for _, e := range t.columns {
		at := slices.IndexFunc(numbers, func(number int16) bool { return number >= e.Number })
		isNamed := func(c relationColumn) bool { return slices.Contains(e.Names, c.name) }
		if at < 0 || h[at] || rel.columns[at].isKey || slices.ContainsFunc(rel.columns, isNamed) {
			continue
		}
		// The column is in doubt only if neither the drop nor the addition is older than the transaction.
		err := conn.QueryRow(ctx, `SELECT count(*) = 2 FROM pg_attribute
			WHERE attrelid = $1 AND (attnum = $2 AND attisdropped OR attnum = $3) AND age(xmin) BETWEEN 0 AND age($4::xid)`,
			rel.oid, e.Number, numbers[at], xid).Scan(&h[at])
		if err != nil {
			return false, fmt.Errorf("find dropped excluded columns: %w", err)
		}
		doubt = doubt || h[at]
	}
	return doubt, nil
}
