package pgconnect

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5/pgconn"
)

// Direct reports whether the server itself has greeted the client, with the ID of the session's process.
func Direct(ctx context.Context, conn *pgconn.PgConn) (bool, error) {
	pid, err := queryText(ctx, conn, `SELECT pg_catalog.pg_backend_pid()`)
	return pid == strconv.FormatUint(uint64(conn.PID()), 10), err
}

// Pooled reports whether the session of a connection may be shared with other clients. It leaves no state in the
// session.
//
// A pooler announces a process ID of its own. So do some proxies that share nothing. These start the session with the
// client's parameters, which a pooler cannot do. So pc, the configuration of conn, must have an application_name.
func Pooled(ctx context.Context, pc *pgconn.Config, conn *pgconn.PgConn) (bool, error) {
	if direct, err := Direct(ctx, conn); err != nil || direct {
		return false, err
	}
	name, err := queryText(ctx, conn, `SELECT source || ' ' || setting FROM pg_catalog.pg_settings WHERE name = 'application_name'`)
	return err == nil && name != "client "+pc.RuntimeParams["application_name"], err
}

// PoolerRefusal returns the message of a pooler that has refused the settings of a new connection.
func PoolerRefusal(err error) (message string, ok bool) {
	if e, ok := errors.AsType[*pgconn.PgError](err); ok && strings.Contains(e.Message, "unsupported startup parameter") {
		return e.Message, true
	}
	return "", false
}

// queryText returns the single value of a query, without preparing a statement.
func queryText(ctx context.Context, conn *pgconn.PgConn, sql string) (string, error) {
	results, err := conn.Exec(ctx, sql).ReadAll()
	if err != nil {
		return "", fmt.Errorf("%s: %w", sql, err)
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) != 1 {
		return "", fmt.Errorf("%s: the answer is not one value", sql)
	}
	return string(results[0].Rows[0][0]), nil
}
