package cdc

import (
	"context"
	"fmt"
	"strconv"

	"github.com/jackc/pgx/v5/pgconn"
)

// versionSettings are set after connecting, if the server has at least the version since. A server refuses a connection
// that begins with an unknown setting. Each of these timeouts would end a long copy, or the connection that holds its
// snapshot.
var versionSettings = []struct {
	since int
	name  string
}{
	{140000, "idle_session_timeout"},
	{170000, "transaction_timeout"},
}

// applySettings applies the server-dependent settings to a new connection. It first refuses a pooler, because the
// pooler's other clients would get these settings.
//
// A database without an encoding (SQL_ASCII) sends its bytes unconverted. If UTF-8 were requested, the first value that
// is not UTF-8 would cause an error, and no later row would arrive. In documents, the bytes that are not UTF-8 become
// U+FFFD.
func applySettings(ctx context.Context, pc *pgconn.Config, conn *pgconn.PgConn) error {
	if err := refusePooler(ctx, pc, conn); err != nil {
		return err
	}
	version, err := serverVersion(conn)
	if err != nil {
		return err
	}
	if err := readMoneyShift(ctx, conn); err != nil {
		return err
	}
	// The daemon must be able to change the publication even if transactions are read-only by default. The default is
	// overridden only after connecting, so that the choice among several hosts still sees the server as read-only.
	statements := []string{"SET default_transaction_read_only = off", "SET lc_monetary = 'C'"}
	for _, s := range versionSettings {
		if version >= s.since {
			statements = append(statements, "SET "+s.name+" = 0")
		}
	}
	if conn.ParameterStatus("server_encoding") == encodingNone {
		statements = append(statements, "SET client_encoding = "+encodingNone)
	}
	for _, sql := range statements { // one by one: a replication connection takes no list
		if _, err := conn.Exec(ctx, sql).ReadAll(); err != nil {
			return fmt.Errorf("%s: %w", sql, err)
		}
	}
	return nil
}

// moneyShiftKey names the result of readMoneyShift in the custom data of a connection.
const moneyShiftKey = "money shift"

// readMoneyShift stores the decimal shift of money in the connection. It must run before lc_monetary is overridden.
func readMoneyShift(ctx context.Context, conn *pgconn.PgConn) error {
	results, err := conn.Exec(ctx, "SELECT 2 - scale('0'::money::numeric)").ReadAll()
	if err == nil {
		conn.CustomData()[moneyShiftKey], err = strconv.Atoi(string(results[0].Rows[0][0]))
	}
	if err != nil {
		return fmt.Errorf("read the decimals of money: %w", err)
	}
	return nil
}

// moneyShift returns the row.Type.Shift of money. It is 0 for a connection that this package has not opened.
func moneyShift(conn *pgconn.PgConn) int {
	shift, _ := conn.CustomData()[moneyShiftKey].(int)
	return shift
}
