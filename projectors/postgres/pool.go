package postgres

import (
	"context"
	"errors"
	"fmt"
	"sync"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/projectors/sink"
)

// pool runs statements with fixedSettings. It is safe for concurrent use.
//
// A direct connection has a session of its own, which keeps the settings and prepared statements. Behind a pooler, the
// session is shared with other programs and may change after each transaction. There, each statement runs in a
// transaction that has the settings, and nothing remains in the session.
type pool struct {
	conns *pgxpool.Pool
	url   *pgconnect.Config
	// inspect is called before a session of the server is first used. It reports whether the session may write.
	inspect func(context.Context, *pgx.Conn) (bool, error)
	// configureSession and beginPooled are the results of the functions with these names.
	configureSession, beginPooled string

	mu        sync.Mutex
	inspected map[string]bool // sessions behind a pooler
}

const (
	// directKey marks a direct connection in its custom data.
	directKey = "direct"
	// statementsMax is how many statements a connection remembers.
	statementsMax = 512
	// inspectedMax is how many sessions behind a pooler are remembered. One that is forgotten is inspected again.
	inspectedMax = 4096
)

// newPool returns a pool that connects when it is first used.
func newPool(cfg Config, inspect func(context.Context, *pgx.Conn) (bool, error)) (*pool, error) {
	conn, err := pgconnect.Parse(cfg.RenewableURL.Or(cfg.URL))
	if err != nil {
		return nil, fmt.Errorf("postgres url: %w", err)
	}
	p := &pool{
		url: conn, inspect: inspect, inspected: map[string]bool{},
		configureSession: configureSession(cfg.ApplicationName), beginPooled: beginPooled(cfg.ApplicationName),
	}
	delete(conn.RuntimeParams, "application_name")             // PgBouncer would leave it to clients that have none
	conn.DefaultQueryExecMode = pgx.QueryExecModeCacheDescribe // prepares no named statement
	conn.StatementCacheCapacity, conn.DescriptionCacheCapacity = statementsMax, statementsMax
	p.conns, err = conn.Pool(func(settings *pgxpool.Config) {
		settings.MaxConns, settings.MinConns, settings.AfterConnect = int32(cfg.Connections), 0, p.connected
	})
	if err != nil {
		return nil, fmt.Errorf("postgres url: %w", err)
	}
	return p, nil
}

// connected prepares a new connection.
func (p *pool) connected(ctx context.Context, conn *pgx.Conn) error {
	registerArrays(conn.TypeMap())
	direct, err := pgconnect.Direct(ctx, conn.PgConn())
	if err != nil {
		return fmt.Errorf("identify session: %w", err)
	}
	if !direct {
		return nil
	}
	conn.PgConn().CustomData()[directKey] = true
	if _, err := conn.Exec(ctx, p.configureSession); err != nil {
		return fmt.Errorf("configure session: %w", err)
	}
	writable, err := p.inspect(ctx, conn)
	if err == nil && !writable {
		_, err = conn.Exec(ctx, `SET default_transaction_read_only = on`) // a refused write closes the connection
	}
	return err
}

// lastValue runs statements in one round trip, and returns the single value that the last one selects.
func lastValue(ctx context.Context, conn *pgx.Conn, sql string) (string, error) {
	results, err := conn.PgConn().Exec(ctx, sql).ReadAll()
	if err != nil {
		return "", err
	}
	if n := len(results); n > 0 && len(results[n-1].Rows) == 1 && len(results[n-1].Rows[0]) == 1 {
		return string(results[n-1].Rows[0][0]), nil
	}
	return "", errors.New("the server has not answered with one value")
}

// lease is a connection that one caller uses.
type lease struct{ *pgxpool.Conn }

func (l lease) isDirect() bool { return l.Conn.Conn().PgConn().CustomData()[directKey] != nil }

// arguments returns the arguments of a statement. On a direct connection they make pgx keep the statement prepared.
func (l lease) arguments(args []any) []any {
	if l.isDirect() {
		return append([]any{pgx.QueryExecModeCacheStatement}, args...)
	}
	return args
}

// end commits the open transaction, if there is one, or rolls it back after an error. It returns the connection to the
// pool, and the first error.
func (l lease) end(ctx context.Context, err error) error {
	defer l.Release()                              // closes a connection whose transaction is still open
	if code(err) == codeReadOnly && l.isDirect() { // the session stays read-only when the database no longer is
		return errors.Join(err, l.Conn.Conn().Close(ctx))
	}
	if l.Conn.Conn().PgConn().TxStatus() == 'I' {
		return err
	}
	if err != nil {
		_, _ = l.Exec(ctx, `ROLLBACK`)
		return err
	}
	done, err := l.Exec(ctx, `COMMIT`)
	if err == nil && done.String() != "COMMIT" {
		return pgx.ErrTxCommitRollback
	}
	return err
}

// acquire returns a connection that has the settings. The caller must call its end. A server that gives no usable
// session cannot be read, so every error is sink.ErrUnanswered.
func (p *pool) acquire(ctx context.Context) (lease, error) {
	conn, err := p.conns.Acquire(ctx)
	if err != nil {
		return lease{}, sink.Unanswered(p.url.Explain(err))
	}
	l := lease{conn}
	if l.isDirect() {
		return l, nil
	}
	if err := p.begin(ctx, conn.Conn()); err != nil {
		return lease{}, sink.Unanswered(l.end(ctx, err))
	}
	return l, nil
}

// errStandby is transient, because a failover can end it.
var errStandby = errors.New("the pooler leads to a standby, which cannot be written")

// begin begins a transaction behind a pooler. The pooler keeps the client's connection when another server takes over,
// so each of its sessions is inspected.
func (p *pool) begin(ctx context.Context, conn *pgx.Conn) error {
	session, err := lastValue(ctx, conn, p.beginPooled)
	if err != nil {
		return fmt.Errorf("begin transaction: %w", err)
	}
	if session == "" {
		return errStandby
	}
	p.mu.Lock()
	known := p.inspected[session]
	p.mu.Unlock()
	if known {
		return nil
	}
	if _, err := conn.Exec(ctx, `SAVEPOINT inspect`); err != nil {
		return err
	}
	writable, err := p.inspect(ctx, conn)
	if err != nil {
		return err
	}
	if _, err := conn.Exec(ctx, `ROLLBACK TO inspect; RELEASE inspect`); err != nil { // it may have met a missing table
		return err
	}
	if !writable {
		_, err := conn.Exec(ctx, `SET TRANSACTION READ ONLY`)
		return err
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.inspected) >= inspectedMax {
		clear(p.inspected)
	}
	p.inspected[session] = true
	return nil
}

// transact calls do in a transaction, and commits it unless do returns an error.
func (p *pool) transact(ctx context.Context, do func(tx *pgx.Conn) error) error {
	l, err := p.acquire(ctx)
	if err != nil {
		return err
	}
	if l.isDirect() {
		_, err = l.Exec(ctx, `BEGIN`)
	}
	if err == nil {
		err = do(l.Conn.Conn())
	}
	return l.end(ctx, err)
}

// Exec runs a statement.
func (p *pool) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	l, err := p.acquire(ctx)
	if err != nil {
		return pgconn.CommandTag{}, err
	}
	done, err := l.Exec(ctx, sql, l.arguments(args)...)
	return done, l.end(ctx, err)
}

// Query runs a statement. The caller must read all rows or close them.
func (p *pool) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	l, err := p.acquire(ctx)
	if err != nil {
		return failedRows{err: err}, err
	}
	rows, err := l.Query(ctx, sql, l.arguments(args)...)
	if err != nil {
		err = l.end(ctx, err)
		return failedRows{err: err}, err
	}
	return &leasedRows{Rows: rows, end: func(err error) error { return l.end(ctx, err) }}, nil
}

// failedRows has the error of a query for pgx.CollectRows and pgx.ForEachRow, as the rows of pgx do.
type failedRows struct {
	pgx.Rows // nil
	err      error
}

func (failedRows) Next() bool   { return false }
func (failedRows) Close()       {}
func (r failedRows) Err() error { return r.err }

// leasedRows ends a lease after the last row.
type leasedRows struct {
	pgx.Rows
	end func(error) error // nil once it was called
	err error
}

func (r *leasedRows) Next() bool {
	if r.end != nil && r.Rows.Next() {
		return true
	}
	r.Close()
	return false
}

func (r *leasedRows) Close() {
	if r.end != nil {
		r.Rows.Close()
		r.err, r.end = r.end(r.Rows.Err()), nil
	}
}

func (r *leasedRows) Err() error {
	if r.end != nil {
		return r.Rows.Err()
	}
	return r.err
}

// QueryRow returns a row whose Scan runs the statement.
func (p *pool) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return scanFunc(func(dest ...any) error {
		l, err := p.acquire(ctx)
		if err != nil {
			return err
		}
		return l.end(ctx, l.QueryRow(ctx, sql, l.arguments(args)...).Scan(dest...))
	})
}

// scanFunc implements pgx.Row.
type scanFunc func(dest ...any) error

func (f scanFunc) Scan(dest ...any) error { return f(dest...) }

// vacuum vacuums and analyzes a table. VACUUM cannot run in a transaction, so behind a pooler the timeouts of the
// database apply to it. If one of them ends it, the table is only analyzed, and autovacuum does the rest.
func (p *pool) vacuum(ctx context.Context, table string) error {
	_, err := p.conns.Exec(ctx, `VACUUM (ANALYZE) `+table)
	if state := code(err); state == codeCanceled || state == codeLockNotAvailable || state == codeTransactionTimeout {
		_, err = p.Exec(ctx, `ANALYZE `+table)
	}
	return p.url.Explain(err)
}

// Ping returns an error if the server does not answer.
func (p *pool) Ping(ctx context.Context) error {
	l, err := p.acquire(ctx)
	if err != nil {
		return err
	}
	return l.end(ctx, l.Ping(ctx))
}

// Close closes all connections.
func (p *pool) Close() { p.conns.Close() }
