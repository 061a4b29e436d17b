package cdc_test

import (
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// TestFindRewrite changes a table between two looks at the catalog. FindRewrite must report each change of rows that the
// stream does not send, and must not report a table whose rows are the same.
func TestFindRewrite(t *testing.T) {
	const (
		plain = "CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t SELECT i, i FROM generate_series(1, 10) i"
		parts = "CREATE TABLE t (id int PRIMARY KEY, n int) PARTITION BY RANGE (id); CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (6); " +
			"CREATE TABLE t2 PARTITION OF t FOR VALUES FROM (6) TO (20); INSERT INTO t SELECT i, i FROM generate_series(1, 10) i"
		withDefault = "ALTER TABLE t ADD COLUMN stock int NOT NULL DEFAULT 5"
		noDefault   = "ALTER TABLE t ALTER stock DROP DEFAULT"
	)
	for _, test := range []struct {
		name   string
		before []string // statements before the first look
		after  []string // statements between the looks
		want   string   // in the reason; "" when the rows are the same
	}{
		{"nothing", []string{plain}, nil, ""},
		{"vacuum full", []string{plain}, []string{"VACUUM FULL t"}, ""},
		{"column with a default", []string{plain}, []string{withDefault}, ""},
		{"column with a default, then vacuum full", []string{plain, withDefault}, []string{"VACUUM FULL t"}, ""},
		{"column whose default was dropped, then vacuum full", []string{plain, withDefault, noDefault}, []string{"VACUUM FULL t"}, ""},
		{"column with a default, then cluster", []string{plain, withDefault}, []string{"CLUSTER t USING t_pkey"}, ""},
		{"column with a default is computed again", []string{plain, withDefault}, []string{"ALTER TABLE t ALTER stock TYPE int USING stock + id"}, "rewritten"},
		{"column without a default is computed again", []string{plain}, []string{"ALTER TABLE t ALTER n TYPE int USING n + id"}, "rewritten"},
		{"column is computed again, then vacuum full", []string{plain, withDefault}, []string{"ALTER TABLE t ALTER stock TYPE int USING stock + id", "VACUUM FULL t"}, "rewritten"},
		{"volatile default", []string{plain}, []string{"ALTER TABLE t ADD COLUMN r float8 DEFAULT random()"}, "column r was added"},
		{"truncate", []string{plain}, []string{"TRUNCATE t"}, ""}, // the stream has it
		{"partitions: one is changed while it is detached", []string{parts}, []string{"ALTER TABLE t DETACH PARTITION t1", "DELETE FROM t1",
			"ALTER TABLE t ATTACH PARTITION t1 FOR VALUES FROM (0) TO (6)"}, "attached again"},
		{"partitions: the catalog is vacuumed", []string{parts}, []string{"VACUUM FREEZE pg_inherits", "VACUUM FULL pg_inherits"}, ""},
		{"partitions: nothing", []string{parts}, nil, ""},
		{"partitions: vacuum full", []string{parts}, []string{"VACUUM FULL t1"}, ""},
		{"partitions: truncate one", []string{parts}, []string{"TRUNCATE t1"}, "partition was truncated"},
		{"partitions: truncate one and fill it again", []string{parts}, []string{"TRUNCATE t1", "INSERT INTO t VALUES (1, 1)"}, "partition was truncated"},
		{"partitions: column with a default", []string{parts}, []string{withDefault}, ""},
		{"partitions: column whose default is dropped", []string{parts}, []string{withDefault, noDefault}, ""},
		{"partitions: column with a default, then vacuum full", []string{parts, withDefault}, []string{"VACUUM FULL t"}, ""},
		{"partitions: column with a default, then vacuum full of one", []string{parts}, []string{withDefault, "VACUUM FULL t1"}, ""},
		{"partitions: column is computed again", []string{parts, withDefault}, []string{"ALTER TABLE t ALTER stock TYPE int USING stock + id"}, "rewritten"},
		{"partitions: volatile default", []string{parts}, []string{"ALTER TABLE t ADD COLUMN r float8 DEFAULT random()"}, "rewritten"},
		{"partitions: one without rows is created", []string{parts}, []string{"CREATE TABLE t3 PARTITION OF t FOR VALUES FROM (20) TO (30)", "INSERT INTO t VALUES (20, 1)"}, ""},
		{"partitions: one with rows is attached", []string{parts}, []string{"CREATE TABLE t3 (id int PRIMARY KEY, n int)", "INSERT INTO t3 VALUES (20, 1)",
			"ALTER TABLE t ATTACH PARTITION t3 FOR VALUES FROM (20) TO (30)"}, "attached"},
		{"partitions: wider type without new rows", []string{"CREATE TABLE t (id int PRIMARY KEY, v varchar(3)) PARTITION BY RANGE (id); " +
			"CREATE TABLE t1 PARTITION OF t FOR VALUES FROM (0) TO (6); INSERT INTO t VALUES (1, 'a')"}, []string{"ALTER TABLE t ALTER v TYPE text"}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			db := devstack.Postgres(t)
			conn := db.Conn(t.Context())
			db.Exec(test.before...)
			db.AwaitOlder()
			was := readState(t, conn)
			if strings.HasPrefix(test.name, "partitions") && !was.Definition.Partitioned {
				t.Fatal("the catalog does not report that the table is partitioned")
			}
			db.Exec(test.after...)
			found, err := cdc.FindRewrite(t.Context(), conn, was, readState(t, conn))
			why := found.Why
			if err != nil {
				t.Fatal(err)
			}
			if why != "" && test.want == "" || !strings.Contains(why, test.want) {
				t.Errorf("the reason is %q, want %q", why, test.want)
			}
		})
	}
}

// readState reads the shape of table t.
func readState(t *testing.T, conn *pgx.Conn) *cdc.Shape {
	t.Helper()
	var oid uint32
	if err := conn.QueryRow(t.Context(), "SELECT 't'::regclass::oid").Scan(&oid); err != nil {
		t.Fatal(err)
	}
	shapes, err := cdc.LoadShapes(t.Context(), conn, "none", []uint32{oid})
	if err != nil || shapes[oid] == nil {
		t.Fatalf("shape of table %d: %v, %v", oid, shapes[oid], err)
	}
	return shapes[oid]
}
