package postgres

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
)

// A snapshot that is older than the rows of a generation would find too few of them behind the SQL view. So the SQL view
// shows a generation only after those snapshots have ended, as CREATE INDEX CONCURRENTLY does for an index. They are
// listed once, so later ones cannot prolong the wait.

const (
	// snapshotHolders is a FROM clause for the sessions a of this database that have a snapshot, with their transactions l.
	// It leaves out those that never read a SQL view. Every role may see the columns that it uses.
	snapshotHolders = `pg_stat_activity a JOIN pg_locks l ON l.pid = a.pid AND l.virtualxid = l.virtualtransaction
WHERE a.datname = current_database() AND a.backend_xmin IS NOT NULL AND a.usesysid IS NOT NULL
  AND a.application_name !~ '^(lanternist([ :]|$)|pg_dump$)'
  AND a.pid NOT IN (SELECT pid FROM pg_stat_replication UNION ALL SELECT pid FROM pg_stat_progress_vacuum
    UNION ALL SELECT pid FROM pg_stat_progress_analyze UNION ALL SELECT pid FROM pg_stat_progress_create_index)`
	// snapshotName identifies a snapshot of snapshotHolders. In READ COMMITTED, a later statement usually has another xmin.
	snapshotName = `concat_ws(' ', a.pid, l.virtualtransaction, a.backend_xmin)`
	// mayReadSQLView is the condition that the session a can assume a role that may read the SQL view $2.
	mayReadSQLView = `EXISTS (SELECT FROM pg_roles r
  WHERE pg_has_role(a.usesysid, r.oid, 'MEMBER') AND has_any_column_privilege(r.oid, to_regclass($2), 'SELECT'))`
)

// olderSnapshots are the snapshots that existed when a generation was complete. It is immutable.
type olderSnapshots struct {
	generation int
	names      []string
}

// noteSnapshots makes a generation wait for the present snapshots.
func (s *Store) noteSnapshots(ctx context.Context, number int) error {
	names, err := statements(ctx, s.client.pool, `SELECT `+snapshotName+` FROM `+snapshotHolders)
	if err == nil {
		s.older.Store(&olderSnapshots{number, names})
	}
	return err
}

// yieldToSnapshots returns sink.ErrBlocked while a noted snapshot remains whose session can read the SQL view, or
// an object that depends on it. A SQL view without documents does not wait: the API would have none meanwhile.
func (s *Store) yieldToSnapshots(ctx context.Context, tx *pgx.Conn, r *record, present sqlView) error {
	older := s.older.Load()
	if older == nil || older.generation != r.Number || len(older.names) == 0 || r.Live || present.foreign || len(present.tables) == 0 {
		return nil
	}
	var holders *string
	err := tx.QueryRow(ctx, `SELECT string_agg(holder, '; ') FROM (SELECT `+processName+` AS holder FROM `+snapshotHolders+`
  AND `+snapshotName+` = ANY ($1::text[]) AND ($3 OR `+mayReadSQLView+`) ORDER BY a.xact_start, a.pid LIMIT 3) AS oldest`,
		older.names, s.client.table(s.view), len(present.dependents) > 0).Scan(&holders)
	if err != nil || holders == nil {
		return err
	}
	return fmt.Errorf("%w: the new documents of %s.%s are not in the older snapshot of %s", sink.ErrBlocked, s.client.cfg.Schema, s.view, *holders)
}
