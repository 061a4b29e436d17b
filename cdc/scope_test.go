package cdc_test

import (
	"fmt"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
)

// A scope must have exactly the rows that Postgres has put into the partition: the comparison deletes others.
func TestScopeOfAPartition(t *testing.T) {
	const times = `'-infinity', 'infinity', '2024-01-15 BC', '20240-01-15', '2023-12-31 23:59:59.9+00', '2024-01-01 00:00+00',
		'2024-01-01 00:00:00.5+00', '2024-02-01 00:00+00', '2024-02-01 00:00:00.25+00', '2024-02-01 00:00:01+00'`
	db := devstack.Postgres(t)
	cfg := cdc.DefaultConfig()
	cfg.URL = db.URL()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	conn, err := cdc.Connect(t.Context(), cfg)
	must(err)
	defer conn.Close(t.Context())
	_, err = conn.Exec(t.Context(), "SET search_path = public")
	must(err)
	for _, c := range []struct {
		typ, by, bound, values string
		whole                  bool
	}{
		{"bigint", "RANGE", "FROM (-5) TO (10)", "-50, -6, -5, 0, 9, 10, 100", false},
		{"timestamptz", "RANGE", "FROM ('2024-01-01 00:00+00') TO ('2024-02-01 00:00:00.5+00')", times, false},
		{"date", "RANGE", "FROM (MINVALUE) TO ('2024-02-01')", times, false},
		{"timestamp", "RANGE", "FROM ('2024-02-01') TO (MAXVALUE)", times, false},
		{"text", "LIST", "IN ('a, (b)', 'it''s', '', NULL)", "'a', 'a, (b)', 'it''s', '', 'NULL'", false},
		{"int", "LIST", "IN (-1, 2)", "-1, 1, 2", false},
		{"text", "RANGE", "FROM ('a') TO ('c')", "'b'", true},
		{"numeric", "LIST", "IN (1.0)", "1.00", true},
		{"date", "RANGE", "FROM ('2024-02-01') TO ('infinity')", times, true},
	} {
		db.Exec(fmt.Sprintf(`DROP TABLE IF EXISTS t; CREATE TABLE t (id serial, k %[1]s, inside bool, PRIMARY KEY (id, k)) PARTITION BY %[2]s (k);
			CREATE TABLE one PARTITION OF t FOR VALUES %[3]s PARTITION BY RANGE (id); CREATE TABLE leaf PARTITION OF one DEFAULT;
			CREATE TABLE rest PARTITION OF t DEFAULT; INSERT INTO t (k) SELECT unnest(ARRAY[%[4]s]::%[1]s[]); UPDATE one SET inside = true`,
			c.typ, c.by, c.bound, c.values))
		was := readState(t, conn)
		db.Exec("ALTER TABLE one DETACH PARTITION leaf; ALTER TABLE one ATTACH PARTITION leaf DEFAULT")
		found, err := cdc.FindRewrite(t.Context(), conn, was, readState(t, conn))
		if err != nil || found.Why == "" || (found.Scope == nil) != c.whole {
			t.Fatalf("%s: %+v, %v", c.bound, found, err)
		}
		if c.whole {
			continue
		}
		session, err := cdc.OpenSession(t.Context(), cfg)
		must(err)
		copied := map[string]bool{}
		must(session.CopyScope(t.Context(), was.Definition, found.Scope, func(rows []row.Row) error {
			for _, r := range rows {
				copied[string(r)] = true
			}
			return nil
		}))
		must(session.Copy(t.Context(), was.Definition, cdc.Range{}, func(rows []row.Row) error {
			for _, r := range rows {
				key, _ := was.Definition.AppendKey(nil, r)
				if inside := r.Column(2).IsText(); found.Scope.Contains(key) != inside || copied[string(r)] != inside {
					t.Errorf("%s: scope %+v is wrong about %q", c.bound, found.Scope, r.Column(1).Text)
				}
			}
			return nil
		}))
		must(session.Close())
	}
}
