package postgres

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/projectors/sink"
)

// lockWait bounds the wait for an exclusive lock. All later readers of the relation wait, too, so each attempt is short.
type lockWait struct {
	timeout  time.Duration // of one attempt
	attempts int
}

var (
	promoteWait = lockWait{timeout: 200 * time.Millisecond, attempts: 2}
	// dropWait is above the default of deadlock_timeout: only then does Postgres cancel an autovacuum of the table.
	dropWait = lockWait{timeout: 2 * time.Second, attempts: 1}
)

// lockPause is the pause between two attempts, in which the readers that have waited continue.
const lockPause = 50 * time.Millisecond

// longReader is the age from which a transaction is not expected to end within one attempt. With a lower one, a series
// of slow queries could prevent a promotion for ever.
const longReader = 10 * time.Second

// exclusively calls locking for a change of the view's generations. The change is refused if the view has another term.
func (s *Store) exclusively(ctx context.Context, wait lockWait, relations []string, change func(tx *pgx.Conn) error) error {
	return s.client.locking(ctx, wait, relations, func(tx *pgx.Conn) error {
		if err := s.holdTerm(ctx, tx, s.term.Load()); err != nil {
			return err
		}
		return change(tx)
	})
}

// locking runs a transaction that needs exclusive locks on relations of the schema. If it does not get them in time, it
// returns sink.ErrBlocked and names the processes that use the relations.
func (c *Client) locking(ctx context.Context, wait lockWait, relations []string, change func(tx *pgx.Conn) error) error {
	pauses := backoff.New(backoff.Config{Min: lockPause, Max: lockPause})
	for attempt := 1; ; attempt++ {
		err := c.pool.transact(ctx, func(tx *pgx.Conn) error {
			if _, err := tx.Exec(ctx, fmt.Sprintf(`SET LOCAL lock_timeout = %d`, wait.timeout.Milliseconds())); err != nil {
				return err
			}
			return change(tx)
		})
		switch isNamed := errors.Is(err, sink.ErrBlocked); {
		case !isNamed && code(err) != codeLockNotAvailable && !errors.Is(err, errLongReader):
			return classify(err)
		case attempt == wait.attempts && isNamed:
			return err
		case attempt == wait.attempts:
			return c.blocked(ctx, relations)
		}
		if err := pauses.Wait(ctx); err != nil {
			return err
		}
	}
}

var errLongReader = errors.New("a long transaction has read the relation")

// yieldToReaders returns errLongReader if a transaction that has read one of the relations has lasted for longReader. A
// request for an exclusive lock would then delay all other readers in vain. Postgres hides the age of other roles'
// transactions, so that is counted from the first call that has seen them.
func (s *Store) yieldToReaders(ctx context.Context, tx *pgx.Conn, relations ...string) error {
	c := s.client
	rows, _ := tx.Query(ctx, `SELECT l.virtualtransaction, coalesce(extract(epoch FROM clock_timestamp() - a.xact_start), 0)::float8
FROM `+namedRelations+` JOIN pg_locks l ON l.relation = c.oid LEFT JOIN pg_stat_activity a ON a.pid = l.pid
WHERE l.granted AND l.mode = 'AccessShareLock' AND l.pid IS DISTINCT FROM pg_backend_pid()
  AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())`, c.cfg.Schema, relations) // ForEachRow returns the error
	seen, _ := c.readers.Load(s.view)
	before, _ := seen.(map[string]time.Time)
	begun, isLong := map[string]time.Time{}, false
	var id string
	var seconds float64
	_, err := pgx.ForEachRow(rows, []any{&id, &seconds}, func() error {
		begun[id] = cmp.Or(before[id], time.Now().Add(-time.Duration(seconds)*time.Second))
		isLong = isLong || time.Since(begun[id]) >= c.longReader
		return nil
	})
	if c.readers.Store(s.view, begun); err == nil && isLong {
		return errLongReader
	}
	return err
}

// processName describes the session a of pg_stat_activity. It omits its statement, which may contain personal data.
const processName = `format('process %s (%s)', a.pid, concat_ws(', ', 'user ' || a.usename, 'application ' || nullif(a.application_name, ''),
  a.state || ' since ' || date_trunc('second', a.state_change)))`

// blocked returns sink.ErrBlocked with the three oldest transactions that have a lock on one of the relations.
func (c *Client) blocked(ctx context.Context, relations []string) error {
	ctx, cancel := c.bounded(ctx)
	defer cancel()
	var holders *string
	err := c.pool.QueryRow(ctx, `SELECT string_agg(holder, '; ') FROM (
  SELECT DISTINCT a.xact_start, format('%s has a lock on %s', CASE WHEN l.pid IS NULL THEN 'a prepared transaction' ELSE
    `+processName+` END, l.relation::regclass) AS holder
  FROM pg_locks l JOIN pg_class c ON c.oid = l.relation LEFT JOIN pg_stat_activity a ON a.pid = l.pid
  WHERE l.granted AND l.database = (SELECT oid FROM pg_database WHERE datname = current_database())
    AND c.relnamespace = to_regnamespace($1) AND c.relname = ANY ($2::text[])
  ORDER BY a.xact_start, holder LIMIT 3) AS oldest`, quote(c.cfg.Schema), relations).Scan(&holders)
	switch {
	case err != nil:
		return fmt.Errorf("%w; find its process: %w", sink.ErrBlocked, err)
	case holders == nil:
		return sink.ErrBlocked
	}
	return fmt.Errorf("%w: %s", sink.ErrBlocked, *holders)
}
