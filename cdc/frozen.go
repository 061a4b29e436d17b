package cdc

import (
	"context"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// leaveFrozen breaks all connections to the stream's server if the monitor gets no answer and the URL now leads to
// another primary. Behind a proxy or a DNS name, this can happen with a single host in the URL. It returns when ctx
// ends.
func (m *monitor) leaveFrozen(ctx context.Context, stream *pgconn.PgConn) {
	for backoff.Sleep(ctx, pgconnect.FrozenAfter/4) == nil {
		if asked := m.asked.Load(); asked != nil && time.Since(*asked) > pgconnect.FrozenAfter && m.isReplaced(ctx) {
			pgconnect.Abandon(stream)
			return
		}
	}
}

// isReplaced reports whether a new connection reaches another primary in time.
func (m *monitor) isReplaced(ctx context.Context) (replaced bool) {
	ctx, cancel := context.WithTimeout(ctx, pgconnect.FrozenAfter)
	defer cancel()
	conn, err := Connect(ctx, m.cfg)
	if err != nil {
		return false
	}
	defer closeConn(conn.PgConn())
	err = conn.QueryRow(ctx, `SELECT pg_postmaster_start_time() <> $1 AND NOT pg_is_in_recovery()`, m.server).Scan(&replaced)
	return err == nil && replaced
}
