package devstack

import (
	"errors"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestPatroni(t *testing.T) {
	testplan.Subject(t, "tools/support")
	t.Parallel()
	ctx := t.Context()
	p := Patroni(t, PatroniOptions{Version: "15"})
	value := func(sql string) string {
		t.Helper()
		conn, err := pgx.Connect(ctx, p.URL("postgres"))
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close(ctx)
		var text string
		if err := conn.QueryRow(ctx, sql).Scan(&text); err != nil && !errors.Is(err, pgx.ErrNoRows) {
			t.Fatal(err)
		}
		return text
	}
	insert := func() error { value("INSERT INTO t DEFAULT VALUES"); return nil }
	const (
		port     = "SHOW port"
		timeline = "SELECT left(pg_walfile_name(pg_current_wal_lsn()), 8)"
	)
	// step checks that an operation changes the result of a query, and that the table has its one row afterwards.
	step := func(name, changes string, do func() error) {
		t.Helper()
		before, began := value(changes), time.Now()
		if err := do(); err != nil {
			t.Fatal(err)
		}
		after, rows := value(changes), value("SELECT count(*)::text FROM t")
		if after == before || rows != "1" {
			t.Fatalf("%s: from %s to %s, with %s rows", name, before, after, rows)
		}
		t.Logf("%s: from %s to %s in %s", name, before, after, time.Since(began))
	}
	value("CREATE TABLE t AS SELECT 1 AS n")
	for _, next := range []string{"17", "18", ""} {
		backup, err := p.Backup(ctx)
		if err != nil {
			t.Fatal(err)
		}
		step("switchover", port, func() error { return p.Switchover(ctx) })
		step("restart", "SELECT pg_postmaster_start_time()::text", func() error { return p.RestartPrimary(ctx) })
		step("failover", port, func() error { return p.Failover(ctx, insert) })
		step("restore", timeline, func() error { return errors.Join(insert(), p.Restore(ctx, backup)) })
		if next != "" {
			step("upgrade", "SHOW server_version", func() error {
				return p.Upgrade(ctx, next, func() error {
					if next == "18" { // a slot with unread changes, which pg_upgrade refuses
						value("SELECT pg_create_logical_replication_slot('unread', 'pgoutput', failover => true)::text")
						value("UPDATE t SET n = n + 1")
					}
					return nil
				})
			})
		}
	}
}
