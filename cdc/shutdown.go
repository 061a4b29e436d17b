package cdc

import (
	"context"
	"errors"
	"time"

	"github.com/jackc/pgx/v5/pgconn"
)

const (
	// shutdownCheckEvery is how long a delivery may block before the reader checks whether the server shuts down.
	shutdownCheckEvery = time.Second
	// codeCannotConnectNow is the answer of a server that starts or shuts down.
	codeCannotConnectNow = "57P03"
)

// leaveAtShutdown closes the connection if the server shuts down while a delivery blocks. It returns when ctx ends.
//
// A server does not shut down until its log is acknowledged or the reader has gone. A delivery that writes to the same
// server cannot end before that has started again. The shutdown can also end running; then nothing more is received.
func (r *Reader) leaveAtShutdown(ctx, running context.Context, conn *pgconn.PgConn, q *queue) {
	ticker := time.NewTicker(shutdownCheckEvery)
	defer ticker.Stop()
	for {
		before, _ := q.progress()
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
		}
		if takes, waiting := q.progress(); takes == before && (waiting || running.Err() != nil) && r.shutsDown(ctx) {
			r.log.Warn("replication connection closed, so that the source can shut down", "slot", r.cfg.Slot)
			_ = conn.Conn().Close() // receiving fails, and reports it
			return
		}
	}
}

func (r *Reader) shutsDown(ctx context.Context) bool {
	conn, err := Connect(ctx, r.cfg)
	if err == nil {
		closeConn(conn.PgConn())
	}
	return isShuttingDown(err)
}

// isShuttingDown reports whether a server that was running has refused a connection because it shuts down.
func isShuttingDown(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.Code == codeCannotConnectNow
}
