package cdc

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/internal/pgconnect"
	"github.com/lanternist/lanternist/internal/row"
)

// Select is a query of a user, with the functions that receive its result. An error of these ends the query.
type Select struct {
	SQL     string        // one statement
	Timeout time.Duration // for the statement, including the calls of Row
	// Columns is called once, before the statement runs.
	Columns func([]row.Column) error
	// Row is called for each row. Its values have the stream's text form, or are nil. They are valid during the call.
	Row func(values [][]byte) error
}

// StatementError is the server's refusal of the statement of a Select.
type StatementError struct{ Refusal *pgconn.PgError }

func (e *StatementError) Error() string { return e.Refusal.Error() }

// Select runs a query in the snapshot, in a read-only transaction. The query has the search_path that the role has in
// other programs, and its lc_monetary unless that has two decimals. All other settings are those of Connect.
func (s *Session) Select(ctx context.Context, q Select) error {
	path, err := usualSearchPath(ctx, s.cfg)
	if err != nil {
		return err
	}
	return s.in(ctx, func(conn *pgx.Conn) error {
		if moneyShift(conn.PgConn()) != 0 {
			if _, err := conn.Exec(ctx, "SET LOCAL lc_monetary TO DEFAULT"); err != nil {
				return fmt.Errorf("set lc_monetary: %w", err)
			}
		}
		columns, err := describeSelect(ctx, conn, q.SQL, path)
		if err != nil {
			return err
		}
		if err := q.Columns(columns); err != nil {
			return err
		}
		if err := setLocal(ctx, conn, "search_path", path); err != nil {
			return err
		}
		if err := setLocal(ctx, conn, "statement_timeout", strconv.FormatInt(q.Timeout.Milliseconds(), 10)); err != nil {
			return err
		}
		result := conn.PgConn().ExecParams(ctx, q.SQL, nil, nil, nil, nil)
		for result.NextRow() {
			if err := q.Row(result.Values()); err != nil {
				// Closing the result would read all of it. The session closes the connection instead.
				limited, cancel := context.WithTimeout(context.WithoutCancel(ctx), closeTimeout)
				defer cancel()
				_ = conn.PgConn().CancelRequest(limited) // without it, the statement ends with its next output
				return err
			}
		}
		_, err = result.Close()
		return asStatementError(err)
	})
}

// usualSearchPath returns the search_path of a connection without the package's settings.
func usualSearchPath(ctx context.Context, cfg Config) (path string, err error) {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	conn, err := pgconnect.Connect(ctx, cfg.RenewableURL.Or(cfg.URL))
	if err != nil {
		return "", fmt.Errorf("connect: %w", err)
	}
	defer closeConn(conn.PgConn())
	if err := conn.QueryRow(ctx, "SHOW search_path").Scan(&path); err != nil {
		return "", fmt.Errorf("read search_path: %w", err)
	}
	return path, nil
}

// describeSelect returns the columns of a statement without running it.
func describeSelect(ctx context.Context, conn *pgx.Conn, sql, path string) ([]row.Column, error) {
	if err := setLocal(ctx, conn, "search_path", path); err != nil {
		return nil, err
	}
	statement, err := conn.PgConn().Prepare(ctx, "", sql, nil)
	if err != nil {
		return nil, asStatementError(err)
	}
	if len(statement.ParamOIDs) > 0 {
		return nil, &StatementError{&pgconn.PgError{Severity: "ERROR", Code: "42P02", Message: "the query has a parameter such as $1; write its value"}}
	}
	if err := setLocal(ctx, conn, "search_path", sessionSettings["search_path"]); err != nil {
		return nil, err
	}
	var oids []uint32
	for _, f := range statement.Fields {
		oids = append(oids, f.DataTypeOID)
	}
	types, err := loadTypes(ctx, conn, oids)
	if err != nil {
		return nil, err
	}
	columns := make([]row.Column, len(oids))
	for i, f := range statement.Fields {
		columns[i] = row.Column{Name: f.Name, Type: types.column(f.DataTypeOID, f.TypeModifier)}
	}
	return columns, nil
}

func setLocal(ctx context.Context, conn *pgx.Conn, name, value string) error {
	if _, err := conn.Exec(ctx, "SELECT pg_catalog.set_config($1, $2, true)", name, value); err != nil {
		return fmt.Errorf("set %s: %w", name, err)
	}
	return nil
}

func asStatementError(err error) error {
	if refusal, ok := errors.AsType[*pgconn.PgError](err); ok {
		return &StatementError{refusal}
	}
	return err
}
