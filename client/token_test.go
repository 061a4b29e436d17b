package client

import (
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
)

// In a transaction that has written, the token is the transaction's id. Otherwise it is a position that is not before
// what has committed.
func TestToken(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	conn := devstack.Postgres(t).Conn(t.Context())
	token := func(q Querier) string {
		t.Helper()
		text, err := Token(t.Context(), q)
		if err != nil {
			t.Fatal(err)
		}
		return text
	}
	position := func(text string) pglogrepl.LSN {
		t.Helper()
		lsn, err := pglogrepl.ParseLSN(text)
		if err != nil {
			t.Fatal(err)
		}
		return lsn
	}
	exec := func(q Querier, sql string) {
		t.Helper()
		var done string
		if err := q.QueryRow(t.Context(), sql).Scan(&done); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := conn.Exec(t.Context(), "CREATE TABLE written (id int)"); err != nil {
		t.Fatal(err)
	}
	const write = "INSERT INTO written VALUES (1) RETURNING 'done'"
	for _, synchronous := range []string{"on", "off"} {
		exec(conn, "SELECT set_config('synchronous_commit', '"+synchronous+"', false)")
		err := pgx.BeginFunc(t.Context(), conn, func(tx pgx.Tx) error {
			if text := token(tx); strings.HasPrefix(text, "xid:") {
				t.Errorf("before the first write the token is %s", text)
			}
			exec(tx, write)
			var xid string
			if err := tx.QueryRow(t.Context(), "SELECT 'xid:' || pg_current_xact_id()").Scan(&xid); err != nil {
				return err
			}
			if text := token(tx); text != xid {
				t.Errorf("the token is %s, want %s", text, xid)
			}
			return nil
		})
		if err != nil {
			t.Fatal(err)
		}
		before := token(conn)
		exec(conn, write)
		if after := token(conn); position(after) <= position(before) {
			t.Errorf("synchronous_commit %s: the token is %s after a write, and was %s before it", synchronous, after, before)
		}
	}
}
