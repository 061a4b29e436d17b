package pgstate

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/store/cluster"
)

// Trim implements journal.Log. It hides the entries, and drops the tables that have no others. A table that another
// session has locked, as pg_dump does, is left for the next call.
func (l *Log) Trim(ctx context.Context, before uint64) error {
	d, err := l.JournalWriter()
	if err != nil {
		return err
	}
	var all segments
	var kept uint64
	err = l.repeat(ctx, l.writer(d.Name), requestTimeout, func(ctx context.Context, conn *connection) (err error) {
		if all, err = l.readSegments(ctx, conn); err != nil {
			return err
		}
		e, err := l.readExtent(ctx, conn)
		if err != nil {
			return err
		}
		kept = max(e.first, min(before, e.last))
		return l.fenced(ctx, conn, d, func() error {
			_, err := conn.Exec(ctx, l.sql.in(`UPDATE @.segments SET kept = $1 WHERE kept < $1`), kept)
			return err
		})
	})
	for i := 1; err == nil && i < len(all) && all[i] <= kept; i++ {
		err = l.repeat(ctx, l.writer(d.Name), requestTimeout, func(ctx context.Context, conn *connection) error {
			err := l.fenced(ctx, conn, d, func() error { return l.dropTable(ctx, conn, all[i-1]) })
			if code(err) == codeLockNotAvailable {
				l.log.Warn("journal table is in use; the next trim drops it", "table", fmt.Sprintf("journal_%d", all[i-1]))
				all = nil // later tables stay, too, so that appends wait only once
				return nil
			}
			return err
		})
	}
	return err
}

// dropTable drops a journal table in the open transaction. It waits only briefly for a lock, because appends wait for
// the connection.
func (s *State) dropTable(ctx context.Context, conn *connection, table uint64) error {
	_, err := conn.Exec(ctx, s.sql.on(table, `SET LOCAL lock_timeout = '250ms'; DROP TABLE IF EXISTS @.journal_#; DELETE FROM @.segments WHERE first = #`))
	return err
}

// Clear removes all entries, so that a new journal can begin. If it is interrupted, the newest entries remain.
func (l *Log) Clear(ctx context.Context) error {
	l.appending.Lock()
	defer l.appending.Unlock()
	d, err := l.JournalWriter()
	if err != nil {
		return err
	}
	l.tail, l.broken = tail{}, nil
	for more := true; more && err == nil; {
		err = l.repeat(ctx, l.writer(cluster.Source), requestTimeout, func(ctx context.Context, conn *connection) error {
			all, err := l.readSegments(ctx, conn)
			if more = err != nil || len(all) > 0; err != nil || !more {
				return err
			}
			return l.fenced(ctx, conn, d, func() error { return l.dropTable(ctx, conn, all[0]) })
		})
	}
	return err
}

// Remove drops all tables, and the schema unless it has other objects or another owner. No process may use the state.
// If it is interrupted, it can be called again.
func (s *State) Remove(ctx context.Context) error {
	err := s.once(ctx, s.swaps, setUpTimeout, func(ctx context.Context, conn *connection) error {
		all, err := s.newLog(cluster.ReadOnly).readSegments(ctx, conn)
		for i := 0; err == nil && i < len(all); i++ {
			err = pgx.BeginFunc(ctx, conn, func(pgx.Tx) error { return s.dropTable(ctx, conn, all[i]) })
		}
		if err != nil {
			return err
		}
		if _, err := conn.Exec(ctx, s.sql.in(`DROP TABLE @.format, @.duties, @.nodes, @.control, @.segments`)); err != nil {
			return err
		}
		if _, err := conn.Exec(ctx, s.sql.in(`DROP SCHEMA @`)); code(err) != codeDependentObjects && code(err) != codeDenied {
			return err
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("remove %s: %w", s.Place(), err)
	}
	return nil
}
