package devstack

import (
	"testing"

	"github.com/jackc/pgx/v5/pgconn"
)

// In transaction mode, two clients share one session of the server.
func TestPgBouncer(t *testing.T) {
	pooled := PgBouncer(t, Postgres(t).URL(), "transaction")
	run := func(sql string) []*pgconn.Result {
		conn, err := pgconn.Connect(t.Context(), pooled)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(t.Context())
		results, err := conn.Exec(t.Context(), sql).ReadAll()
		if err != nil {
			t.Fatal(err)
		}
		return results
	}
	run("SET work_mem = '77MB'")
	if got := string(run("SHOW work_mem")[0].Rows[0][0]); got != "77MB" {
		t.Errorf("the second client has work_mem %s", got)
	}
}
