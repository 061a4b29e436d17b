package cdc

import (
	"os"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
)

// TestIdentityProblems compares what identityProblems expects of the server with what the server does: it publishes
// each table and updates a row. The rules differ between versions: LANTERNIST_POSTGRES_VERSIONS=14,18 tests others than
// the installed one.
func TestIdentityProblems(t *testing.T) {
	versions := []devstack.DatabaseOption{nil}
	if list := os.Getenv("LANTERNIST_POSTGRES_VERSIONS"); list != "" {
		for v := range strings.SplitSeq(list, ",") {
			versions = append(versions, devstack.Version(v))
		}
	}
	const parts = "CREATE TABLE t (id int PRIMARY KEY, v int) PARTITION BY LIST (id); CREATE TABLE t1 PARTITION OF t FOR VALUES IN (1)"
	tests := []struct {
		name, sql string
		code, fix string // the problem; none when code is ""
		since     int    // the first version that the test applies to
	}{
		{name: "primary key", sql: "CREATE TABLE t (id int PRIMARY KEY, v int)"},
		{name: "deferrable key", sql: "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, v int)", code: "table-key", fix: `ALTER TABLE "public"."t" REPLICA IDENTITY FULL;`},
		{name: "deferrable key, full", sql: "CREATE TABLE t (id int PRIMARY KEY DEFERRABLE, v int); ALTER TABLE t REPLICA IDENTITY FULL"},
		{name: "no key", sql: "CREATE TABLE t (id int, v int)", code: "table-key"},
		{name: "no key, full", sql: "CREATE TABLE t (id int, v int); ALTER TABLE t REPLICA IDENTITY FULL", code: "table-key"},
		{name: "nothing", sql: "CREATE TABLE t (id int PRIMARY KEY, v int); ALTER TABLE t REPLICA IDENTITY NOTHING", code: "replica-identity",
			fix: `ALTER TABLE "public"."t" REPLICA IDENTITY DEFAULT;`},
		{name: "index", sql: "CREATE TABLE t (id int NOT NULL UNIQUE, v int); ALTER TABLE t REPLICA IDENTITY USING INDEX t_id_key"},
		{name: "index dropped", sql: "CREATE TABLE t (id int PRIMARY KEY, v int); CREATE UNIQUE INDEX i ON t (id); ALTER TABLE t REPLICA IDENTITY USING INDEX i; DROP INDEX i",
			code: "replica-identity", fix: `ALTER TABLE "public"."t" REPLICA IDENTITY DEFAULT;`},
		{name: "index without the key", sql: "CREATE TABLE t (id int PRIMARY KEY, v int NOT NULL UNIQUE); ALTER TABLE t REPLICA IDENTITY USING INDEX t_v_key",
			code: "replica-identity", fix: `ALTER TABLE "public"."t" REPLICA IDENTITY DEFAULT;`},
		{name: "partitions", sql: parts},
		{name: "partition with nothing", sql: parts + "; ALTER TABLE t1 REPLICA IDENTITY NOTHING", code: "replica-identity", fix: `ALTER TABLE "public"."t1" REPLICA IDENTITY DEFAULT;`},
		{name: "partitions with a deferrable key", sql: strings.Replace(parts, "KEY", "KEY DEFERRABLE", 1), code: "table-key",
			fix: `ALTER TABLE "public"."t" DROP CONSTRAINT "t_pkey", ADD CONSTRAINT "t_pkey" PRIMARY KEY (id);`},
		{name: "attached without a key", code: "replica-identity", fix: `ALTER TABLE "public"."t1" REPLICA IDENTITY FULL;`,
			sql: "CREATE TABLE t (id int NOT NULL, v int) PARTITION BY LIST (id); CREATE UNIQUE INDEX i ON t (id); ALTER TABLE t REPLICA IDENTITY USING INDEX i; " +
				"CREATE TABLE t1 (id int NOT NULL, v int); ALTER TABLE t ATTACH PARTITION t1 FOR VALUES IN (1)"},
		{name: "generated column", sql: "CREATE TABLE t (id int PRIMARY KEY, v int, g int GENERATED ALWAYS AS (id * 2) STORED)"},
		{name: "generated column, full", since: 180000, code: "replica-identity", fix: `ALTER TABLE "public"."t" REPLICA IDENTITY DEFAULT;`,
			sql: "CREATE TABLE t (id int PRIMARY KEY, v int, g int GENERATED ALWAYS AS (id * 2) STORED); ALTER TABLE t REPLICA IDENTITY FULL"},
		{name: "generated key", sql: "CREATE TABLE t (id int, v int, g int GENERATED ALWAYS AS (id * 2) STORED PRIMARY KEY)", code: "table-key"},
	}
	for _, option := range versions {
		var options []devstack.DatabaseOption
		if option != nil {
			options = append(options, option)
		}
		db := devstack.Postgres(t, options...)
		conn := db.Conn(t.Context())
		version, err := serverVersion(conn.PgConn())
		if err != nil {
			t.Fatal(err)
		}
		for _, test := range tests {
			if version < test.since {
				continue
			}
			db.Exec("DROP TABLE IF EXISTS t; DROP PUBLICATION IF EXISTS p", test.sql, "INSERT INTO t (id, v) VALUES (1, 1)")
			var oid uint32
			if err := conn.QueryRow(t.Context(), `SELECT 't'::regclass::oid`).Scan(&oid); err != nil {
				t.Fatal(err)
			}
			problems, err := identityProblems(t.Context(), conn, "p", []uint32{oid})
			if err != nil {
				t.Fatal(err)
			}
			got := identityProblem{}
			if p := problems[oid]; p != nil {
				got = *p
			}
			if got.code != test.code || !strings.Contains(got.fix, test.fix) {
				t.Errorf("%d, %s: got %+v, want %s with %q", version, test.name, got, test.code, test.fix)
			}
			db.Exec("CREATE PUBLICATION p FOR TABLE t WITH (publish_via_partition_root = true)")
			if _, err := conn.Exec(t.Context(), "UPDATE t SET v = 2"); (err != nil) != got.refused {
				t.Errorf("%d, %s: an update of the published table fails with %v, expected was %v", version, test.name, err, got.refused)
			}
			if got.fix != "" && !strings.Contains(got.fix, "…") {
				db.Exec(got.fix)
				if _, err := conn.Exec(t.Context(), "UPDATE t SET v = 2"); err != nil {
					t.Errorf("%d, %s: after the fix: %v", version, test.name, err)
				}
			}
		}
	}
}
