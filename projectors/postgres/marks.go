package postgres

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// session is the use of a generation under one term. Its marks are the generation's rows of _writers. Each write uses one
// row, a slot, and is counted there in its own transaction.
type session = sink.Session[counts]

// counts has the number of writes that were acknowledged, by slot.
type counts []atomic.Int64

func newCounts(stored []int64) counts {
	c := make(counts, len(stored))
	for slot, writes := range stored {
		c[slot].Store(writes)
	}
	return c
}

// within reports whether the stored numbers include all writes.
func (c counts) within(stored []int64) bool {
	for slot := range c {
		if stored[slot] < c[slot].Load() {
			return false
		}
	}
	return true
}

// hasMarks returns " AND " and the condition that the server has the term and the acknowledged writes of a session. For
// nil it returns "". identity is the number of the parameter with the generation's identity. It appends to args.
func (c *Client) hasMarks(s *session, identity int, args *[]any) string {
	if s == nil {
		return ""
	}
	acknowledged := make([]int64, len(s.Writes))
	for slot := range acknowledged {
		acknowledged[slot] = s.Writes[slot].Load()
	}
	*args = append(*args, acknowledged)
	return fmt.Sprintf(` AND (SELECT count(*) FROM %s AS w WHERE w.identity = $%d AND w.writes >= ($%d::bigint[])[w.slot + 1]%s) = %d`,
		c.table(writersTable), identity, len(*args), slotHasTerm(s.Term), len(acknowledged))
}

// lacksMarks reports whether hasMarks has failed because the schema is missing, or is a copy from before it had terms.
func lacksMarks(err error) bool { return isMissing(err) || code(err) == codeUndefinedColumn }

// readCounts returns the numbers of writes that the server has, by slot. It first adds slots if the client has more
// connections than the one that created the generation.
func (s *Store) readCounts(ctx context.Context, r *record, term uint64) (writes []int64, err error) {
	c := s.client
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	err = c.pool.transact(ctx, func(tx *pgx.Conn) error {
		if err := s.holdTerm(ctx, tx, term); err != nil {
			return err
		}
		_, err := tx.Exec(ctx, `INSERT INTO `+c.table(writersTable)+` (identity, slot) SELECT identity, n FROM `+c.table(generationsTable)+
			`, generate_series(0, $2::int - 1) AS n WHERE identity = $1 ON CONFLICT DO NOTHING`, r.identity, cap(c.writers))
		if err == nil {
			err = s.stampWriters(ctx, tx, term)
		}
		if err != nil {
			return err
		}
		return tx.QueryRow(ctx, `SELECT ARRAY(SELECT writes FROM `+c.table(writersTable)+` WHERE identity = $1 AND slot < $2 ORDER BY slot)`,
			r.identity, cap(c.writers)).Scan(&writes)
	})
	if err == nil && len(writes) != cap(c.writers) {
		err = fmt.Errorf("%w: %w", sink.ErrNoGeneration, sink.ErrLost)
	}
	return writes, orLost(err)
}

// lose ends the session, and returns an error that wraps sink.ErrLost.
func (g *generation) lose() error {
	return fmt.Errorf("generation %d of %s: %w", g.number, g.store.view, g.Lose())
}
