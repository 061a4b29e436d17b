package executor

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
)

// writersQuery returns the open transactions that have written events: those in $1, or all if that is null. A transaction
// keeps its locks until it is visible. Every role may read pg_locks.
const writersQuery = `SELECT virtualtransaction FROM pg_locks
	WHERE relation = 'lanternist.events'::regclass AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
	  AND mode = 'RowExclusiveLock' AND granted AND ($1::text[] IS NULL OR virtualtransaction = ANY ($1))`

// awaitWriters waits until the transactions that are writing events now have ended, or until enough reports true.
//
// Postgres streams a commit before other sessions see it. That lasts a moment, or until a synchronous standby has
// answered. So an event of the journal that the event store lacks is not known to be lost before this returns.
func (x *Executor) awaitWriters(ctx context.Context, enough func() (bool, error)) error {
	ctx, cancel := context.WithTimeout(ctx, queryTimeout)
	defer cancel()
	waits := backoff.New(backoff.Config{Min: 2 * time.Millisecond, Max: 500 * time.Millisecond})
	var writers []string
	for {
		if found, err := enough(); err != nil || found {
			return err
		}
		rows, _ := x.pool.Query(ctx, writersQuery, writers) // CollectRows returns the error
		var err error
		if writers, err = pgx.CollectRows(rows, pgx.RowTo[string]); err != nil || len(writers) == 0 {
			return err
		}
		if err := waits.Wait(ctx); err != nil {
			return fmt.Errorf("wait for the open transactions that have appended events (virtualtransaction %v in pg_locks): %w", writers, err)
		}
	}
}
