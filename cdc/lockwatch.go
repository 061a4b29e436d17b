package cdc

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/internal/pgconnect"
)

// lockWatchEvery is how often work that holds locks on tables checks whether another session waits for them.
const lockWatchEvery = 500 * time.Millisecond

// errYielded is the error of work that a lockWatch has ended. It is temporary.
var errYielded = errors.New("interrupted to release the lock on a table that another session, such as a migration, waits for; try again after it")

// blocksQuery reports whether session $1 blocks a statement whose lock request in turn blocks writers.
const blocksQuery = `
	WITH locks AS (SELECT pid, relation, mode, granted FROM pg_locks WHERE locktype = 'relation')
	SELECT EXISTS (SELECT FROM locks w
	        WHERE CASE WHEN NOT w.granted AND w.mode IN ('ShareLock', 'ShareRowExclusiveLock', 'ExclusiveLock', 'AccessExclusiveLock')
	                   THEN $1 = ANY(pg_blocking_pids(w.pid)) AND w.relation IN (SELECT relation FROM locks WHERE granted AND pid = $1) END)`

// lockWatch ends work whose locks block a migration, because the application's statements queue behind that migration.
// It holds one connection while any work has run for longer than lockWatchEvery. The zero value is ready for use. It is
// safe for concurrent use.
type lockWatch struct {
	mu    sync.Mutex
	users int
	conn  *pgx.Conn // may be nil
}

// run calls work, which uses conn. If that blocks a migration, run closes conn and returns errYielded.
func (w *lockWatch) run(ctx context.Context, conn *pgx.Conn, work func() error) error {
	watching, stop := context.WithCancel(ctx)
	yielded := make(chan bool, 1)
	go func() { yielded <- w.watch(watching, conn) }()
	err := work()
	if stop(); <-yielded {
		closeConn(conn.PgConn())
		return errYielded
	}
	return err
}

// watch breaks the worker's connection if it blocks a migration before ctx ends, and reports whether it did.
func (w *lockWatch) watch(ctx context.Context, worker *pgx.Conn) bool {
	if backoff.Sleep(ctx, lockWatchEvery) != nil {
		return false
	}
	w.addUsers(1)
	defer w.addUsers(-1)
	for !w.blocks(ctx, worker) {
		if backoff.Sleep(ctx, lockWatchEvery) != nil {
			return false
		}
	}
	// Do both: a server process that waits for its client ignores a cancel, and a busy one a closed socket.
	limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
	defer cancel()
	_ = worker.PgConn().CancelRequest(limited) // without it, the statement ends with its next output
	_ = worker.PgConn().Conn().Close()         // an error means that it was closed already
	return true
}

func (w *lockWatch) addUsers(n int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.users += n; w.users == 0 {
		w.disconnect()
	}
}

func (w *lockWatch) disconnect() {
	if w.conn != nil {
		closeConn(w.conn.PgConn())
		w.conn = nil
	}
}

// blocks runs blocksQuery. After an error it reports false, and the next call connects again. A server without a free
// connection must not keep a load from ending.
func (w *lockWatch) blocks(ctx context.Context, worker *pgx.Conn) (blocks bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	ctx, cancel := context.WithTimeout(ctx, lockTimeout)
	defer cancel()
	var err error
	if w.conn == nil {
		w.conn, err = pgconnect.Another(ctx, worker)
	}
	if err == nil {
		err = w.conn.QueryRow(ctx, blocksQuery, int32(worker.PgConn().PID())).Scan(&blocks)
	}
	if err != nil {
		w.disconnect()
	}
	return blocks
}

// readTables runs read in a transaction that waits for a lock no longer than lockTimeout, under a lockWatch.
func readTables(ctx context.Context, conn *pgx.Conn, read func() error) error {
	return new(lockWatch).run(ctx, conn, func() error { return readOnly(ctx, conn, lockTimeout, read) })
}

// readOnly runs read in a transaction that waits for a lock no longer than wait.
func readOnly(ctx context.Context, conn *pgx.Conn, wait time.Duration, read func() error) error {
	begin := fmt.Sprintf("BEGIN READ ONLY; SET LOCAL lock_timeout = %d", wait.Milliseconds())
	return pgx.BeginTxFunc(ctx, conn, pgx.TxOptions{BeginQuery: begin}, func(pgx.Tx) error { return read() })
}

// isRefusal reports whether the server has refused a statement for another reason than a lock or the end of the session.
func isRefusal(err error) bool {
	refusal, ok := errors.AsType[*pgconn.PgError](err)
	return ok && refusal.SeverityUnlocalized != "FATAL" && refusal.Code != "55P03" // lock_not_available
}
