package pgstate

import (
	"context"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/secret"
)

const (
	connectTimeout = 5 * time.Second
	closeTimeout   = time.Second
	// statementsMax is how many prepared statements a connection keeps. Each journal table needs its own.
	statementsMax = 128
)

// configureSession overrides the settings of server, database and role. It skips those that the server does not have.
// Sequential scans are off because a journal table is never analyzed, and its statements are planned while it is small.
const configureSession = `
SELECT pg_catalog.set_config(name, wanted, false)
  FROM pg_catalog.pg_settings JOIN (VALUES
       ('synchronous_commit', 'on'), ('default_transaction_isolation', 'read committed'), ('search_path', 'pg_catalog'),
       ('statement_timeout', '0'), ('lock_timeout', '0'), ('transaction_timeout', '0'), ('idle_session_timeout', '0'),
       ('idle_in_transaction_session_timeout', '30s'),
       ('tcp_keepalives_idle', '15'), ('tcp_keepalives_interval', '10'), ('tcp_keepalives_count', '4'),
       ('default_toast_compression', 'lz4'), ('enable_seqscan', 'off'), ('jit', 'off')) AS ours (name, wanted) USING (name)
 WHERE (enumvals IS NULL OR wanted = ANY (enumvals)) AND setting <> 'remote_apply'`

// parseURL returns the settings of all connections.
func parseURL(url *secret.Value, application string) (*pgconnect.Config, error) {
	c, err := pgconnect.Parse(url)
	if err != nil {
		return nil, diag.BadInput(fmt.Errorf("journal.url: %w", err))
	}
	c.RuntimeParams["application_name"], c.DefaultTimeout = application, connectTimeout
	c.DefaultQueryExecMode, c.StatementCacheCapacity = pgx.QueryExecModeCacheStatement, statementsMax
	return c, nil
}

// session identifies a process of the server. Process IDs alone are reused.
type session struct {
	pid     int32
	started time.Time
	user    uint32
}

// connection is an open connection of a pool.
type connection struct {
	*pgx.Conn
	session session
	breaks  uint64 // State.breaks when it was opened
}

// connect opens a connection to a server that accepts writes.
func (s *State) connect(ctx context.Context) (*connection, error) {
	c := &connection{breaks: s.breaks.Load()}
	var err error
	if c.Conn, err = s.settings.Connect(ctx); err != nil {
		if _, ok := pgconnect.PoolerRefusal(err); ok {
			return nil, errPooler
		}
		return nil, lostUnlessRefused(err)
	}
	if err := s.prepare(ctx, c); err != nil {
		if c.IsClosed() {
			return nil, lostError{err}
		}
		c.close()
		return nil, err
	}
	return c, nil
}

// prepare refuses a pooler and a standby, and configures the session. It leaves no state in a pooler's session.
func (s *State) prepare(ctx context.Context, c *connection) error {
	pooled, err := pgconnect.Pooled(ctx, &s.settings.Config, c.PgConn())
	if err != nil {
		return err
	}
	if pooled {
		return errPooler
	}
	if _, err := c.Exec(ctx, configureSession); err != nil {
		return fmt.Errorf("configure session: %w", err)
	}
	var readOnly bool
	err = pgconnect.AsLogin(ctx, c.Conn, func() error {
		return c.QueryRow(ctx, `SELECT current_setting('transaction_read_only')::bool, pid, backend_start, usesysid FROM pg_stat_get_activity(pg_backend_pid())`,
			pgx.QueryExecModeExec).Scan(&readOnly, &c.session.pid, &c.session.started, &c.session.user)
	})
	if err != nil {
		return fmt.Errorf("identify session: %w", err)
	}
	if readOnly {
		return errReadOnly
	}
	return nil
}

// close closes the connection. An error of Close only means that the server was not notified.
func (c *connection) close() {
	ctx, cancel := context.WithTimeout(context.Background(), closeTimeout)
	defer cancel()
	_ = c.Close(ctx)
}
