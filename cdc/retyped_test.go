package cdc_test

import (
	"cmp"
	"fmt"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// Postgres keeps the stored bytes for a binary cast, a domain, a wider modifier, and timestamps in UTC. If their text
// changes nevertheless, the table must be compared. The usual changes among texts must not cause that.
func TestTypeChangedWithoutARewrite(t *testing.T) {
	db := devstack.Postgres(t)
	db.Exec("CREATE EXTENSION citext; CREATE DOMAIN host AS inet; CREATE DOMAIN net AS cidr; CREATE DOMAIN word AS text")
	conn := db.Conn(t.Context())
	rows, _ := conn.Query(t.Context(), `SELECT f.typname::text, t.typname::text FROM pg_cast, pg_type f, pg_type t
		WHERE castmethod = 'b' AND f.oid = castsource AND t.oid = casttarget AND f.typname !~ '^pg_'
		UNION VALUES ('timestamp', 'timestamptz'), ('timestamptz', 'timestamp'), ('net', 'host'), ('text', 'word'), ('word', 'text'),
		('varchar(3)', 'varchar(9)'), ('numeric(5,1)', 'numeric'), ('interval(0)', 'interval')`) // CollectRows returns the error
	changes, err := pgx.CollectRows(rows, pgx.RowToStructByPos[struct{ From, To string }])
	if err != nil {
		t.Fatal(err)
	}
	samples := map[string]string{
		"int4": "-1", "oid": "4294967295", "cidr": "10.0.0.1", "net": "10.0.0.1", "xml": `<?xml version="1.0"?><a/>`, "bit": "1", "varbit": "1",
		"timestamp": "2026-01-05", "timestamptz": "2026-01-05",
	}
	isText := map[string]bool{"text": true, "varchar": true, "citext": true, "word": true, "varchar(3)": true}
	after := func(sql string) (text string) {
		if _, err := conn.Exec(t.Context(), sql); err != nil {
			t.Fatalf("%s: %v", sql, err)
		}
		if err := conn.QueryRow(t.Context(), "SELECT concat(v) FROM t").Scan(&text); err != nil {
			t.Fatal(err)
		}
		return text
	}
	for _, c := range changes {
		old := after(fmt.Sprintf("DROP TABLE IF EXISTS t; CREATE TABLE t (id int PRIMARY KEY, v %s); INSERT INTO t VALUES (1, '%s')",
			c.From, cmp.Or(samples[c.From], "96"))) // the OID of an operator
		was := readState(t, conn)
		now := after(fmt.Sprintf("ALTER TABLE t ALTER v TYPE %[1]s USING v::%[1]s", c.To))
		found, err := cdc.FindRewrite(t.Context(), conn, was, readState(t, conn))
		why := found.Why
		if err != nil || old != now && why == "" || isText[c.From] && why != "" {
			t.Errorf("%s to %s: %q becomes %q, and the reason is %q, %v", c.From, c.To, old, now, why, err)
		}
	}
}
