package postgres

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"
)

// marksLong reports whether writers set _long. While the first index that needs it is built, readers do not use it yet.
func (l *layout) marksLong() bool {
	return l.HasLong || slices.ContainsFunc(l.fieldIndexes(), func(x fieldIndex) bool { return x.limited })
}

// addLongColumn adds _long if only the wanted layout has it. Postgres rewrites no row for that.
func (s *Store) addLongColumn(ctx context.Context, r, wanted *record) error {
	if r.marksLong() || !wanted.HasLong {
		return nil
	}
	return s.exclusively(ctx, dropWait, []string{r.table}, func(tx *pgx.Conn) error {
		if err := s.yieldToReaders(ctx, tx, r.table); err != nil {
			return err
		}
		// The first lock ends an autovacuum, and delays neither reads nor writes.
		_, err := tx.Exec(ctx, fmt.Sprintf(`LOCK %s IN SHARE UPDATE EXCLUSIVE MODE; SET LOCAL lock_timeout = %d;
ALTER TABLE %[1]s ADD COLUMN IF NOT EXISTS _long boolean DEFAULT false`, s.client.table(r.table), promoteWait.timeout.Milliseconds()))
		return err
	})
}

// markedMax is how many rows one statement of markLong locks.
const markedMax = 2000

// markLong corrects _long after a change of the indexes. It locks rows after it has found them, in the order of writes.
func (s *Store) markLong(ctx context.Context, r *record) error {
	if !r.marksLong() {
		return nil
	}
	c, fence := s.client, generation{store: s, session: &session{Term: s.term.Load()}}
	sql := fmt.Sprintf(`UPDATE %s SET _long = %s WHERE _id = ANY (ARRAY(SELECT _id FROM %[1]s WHERE _id = ANY ($1) ORDER BY _id FOR UPDATE))`,
		c.table(r.table), r.isLong()) + fence.whileTermHolds()
	find := fmt.Sprintf(`SELECT ARRAY(SELECT _id FROM %s WHERE _deleted IS NULL AND _long IS DISTINCT FROM %s LIMIT %d)`, c.table(r.table), r.isLong(), markedMax)
	for more := true; more; {
		var ids []string
		if err := c.pool.QueryRow(ctx, find).Scan(&ids); err != nil {
			return err
		}
		done, err := c.pool.Exec(ctx, sql, ids)
		if err != nil {
			return err
		}
		more = done.RowsAffected() == markedMax
	}
	_, err := c.pool.Exec(ctx, `ANALYZE `+c.table(r.table)+` (_long)`)
	return err
}

// isLong returns the condition that a row does not fit an index; see fieldIndex.fits.
func (l *layout) isLong() string {
	list := []string{"false"}
	for _, x := range l.fieldIndexes() {
		size, one := "octet_length(_id)", " + coalesce(octet_length(%s::text), 0) + %d"
		if !x.withID {
			size = "0"
		}
		if x.list {
			one = " + (SELECT coalesce(max(octet_length(e.v::text)), 0) FROM unnest(%s) AS e(v)) + %d"
		}
		for _, c := range x.columns {
			size += fmt.Sprintf(one, quote(l.Columns[c].Name), indexValueOverhead)
		}
		if x.limited {
			list = append(list, fmt.Sprintf("%s > %d", size, indexEntryBytesMax))
		}
	}
	return "(" + strings.Join(list, " OR ") + ")"
}
