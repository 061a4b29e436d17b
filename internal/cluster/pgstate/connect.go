package pgstate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/base/badinput"
)

const (
	connectTimeout = 5 * time.Second
	closeTimeout   = time.Second
	// statementsMax is how many prepared statements a connection keeps. Each journal table needs its own.
	statementsMax = 128
)

var dialer = net.Dialer{KeepAliveConfig: net.KeepAliveConfig{Enable: true, Idle: 15 * time.Second, Interval: 10 * time.Second, Count: 4}}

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
func parseURL(url, application string) (*pgx.ConnConfig, error) {
	c, err := pgx.ParseConfig(url)
	if err != nil { // its text quotes parts of the password
		return nil, badinput.Mark(errors.New("journal.url is not a valid URL of Postgres, or a file that it names cannot be read"))
	}
	c.RuntimeParams["application_name"], c.RuntimeParams["client_encoding"] = application, "UTF8"
	c.DefaultQueryExecMode, c.StatementCacheCapacity = pgx.QueryExecModeCacheStatement, statementsMax
	c.DialFunc = dialer.DialContext
	if c.ConnectTimeout == 0 {
		c.ConnectTimeout = connectTimeout
	}
	for _, f := range c.Fallbacks {
		if c.ValidateConnect == nil && (f.Host != c.Host || f.Port != c.Port) {
			c.ValidateConnect = pgconn.ValidateConnectTargetSessionAttrsReadWrite
		}
	}
	return c, nil
}

func address(c *pgx.ConnConfig) string { return net.JoinHostPort(c.Host, strconv.Itoa(int(c.Port))) }

// session identifies a process of the server. Process IDs alone are reused.
type session struct {
	pid     int32
	started time.Time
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
	if c.Conn, err = pgx.ConnectConfig(ctx, s.settings); err != nil {
		if e, ok := errors.AsType[*pgconn.PgError](err); ok && strings.Contains(e.Message, "unsupported startup parameter") {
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
	pooled, err := cdc.Pooled(ctx, &s.settings.Config, c.PgConn())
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
	err = c.QueryRow(ctx, `SELECT current_setting('transaction_read_only')::bool, pid, backend_start FROM pg_stat_get_activity(pg_backend_pid())`,
		pgx.QueryExecModeExec).Scan(&readOnly, &c.session.pid, &c.session.started)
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
