package postgres

import (
	"errors"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

const takeSnapshot = "BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT 1"

func execute(t *testing.T, conn *pgx.Conn, sql string) *pgx.Conn {
	t.Helper()
	if _, err := conn.Exec(t.Context(), sql); err != nil {
		t.Fatalf("%s: %v", sql, err)
	}
	return conn
}

// complete builds the next generation as a projector does, without its promotion.
func (v *changingView) complete(body string) {
	v.t.Helper()
	v.number++
	createdWith(v.t, v.store, v.number, "1", body)
	if err := v.store.Prepare(v.t.Context(), v.number); err != nil {
		v.t.Fatal(err)
	}
}

func wantBlockedBy(t *testing.T, err error, conn *pgx.Conn, text string) {
	t.Helper()
	if !errors.Is(err, sink.ErrBlocked) || !strings.Contains(err.Error(), fmt.Sprintf("process %d ", conn.PgConn().PID())) ||
		!strings.Contains(err.Error(), text) {
		t.Fatalf("got %v, want process %d and %q", err, conn.PgConn().PID(), text)
	}
}

func TestPromotionWaitsForOlderSnapshots(t *testing.T) {
	v := newChangingView(t)
	v.define("{qty: }", "qty integer")
	report := execute(t, connected(t, v.db), takeSnapshot)
	v.complete(`{"qty":1}`)
	promote(t, v.store, 1) // there was no SQL view

	execute(t, report, "COMMIT;"+takeSnapshot)
	execute(t, connected(t, v.db), "BEGIN; SELECT pg_current_xact_id()") // later snapshots have its id as their xmin
	execute(t, connected(t, devstack.Postgres(t)), takeSnapshot)
	for _, application := range []string{"pg_dump", "lanternist", "lanternist verify"} {
		execute(t, execute(t, connected(t, v.db), "SET application_name = '"+application+"'"), takeSnapshot)
	}
	v.complete(`{"qty":2}`)
	later := execute(t, connected(t, v.db), takeSnapshot)
	wantBlockedBy(t, v.store.Promote(t.Context(), 2), report, "older snapshot")
	const read = "SELECT qty::text FROM lanternist_views.t"
	if got := ask(t, report, read); got != "1" {
		t.Errorf("the older snapshot has %q", got)
	}
	execute(t, report, "COMMIT;"+takeSnapshot)
	promote(t, v.store, 2)
	if got := ask(t, later, read); got != "2" {
		t.Errorf("a later snapshot has %q", got)
	}
}

// The daemon's role is no superuser, and so sees less of other sessions.
func TestPromotionWaitsOnlyForRolesThatCanRead(t *testing.T) {
	db := devstack.Postgres(t)
	daemon, login, reader := db.Name()+"_daemon", db.Name()+"_login", db.Name()+"_reader"
	roles := daemon + ", " + login + ", " + reader
	db.Exec(fmt.Sprintf(`CREATE ROLE %s LOGIN PASSWORD 'test'; CREATE ROLE %s LOGIN NOINHERIT PASSWORD 'test'; CREATE ROLE %s ROLE %[2]s;
		GRANT CREATE ON DATABASE %[4]s TO %[1]s`, daemon, login, reader, db.Name()))
	t.Cleanup(func() { db.Exec("DROP OWNED BY "+roles+" CASCADE", "DROP ROLE "+roles) })
	as := func(role string) string {
		u, err := url.Parse(db.URL())
		if err != nil {
			t.Fatal(err)
		}
		u.User = url.UserPassword(role, "test")
		return u.String()
	}
	v := &changingView{t: t, db: db, client: testClient(t, func(cfg *Config) { cfg.URL = as(daemon) })}
	v.define("{qty: }", "qty integer")
	v.build(`{"qty":1}`)
	report, err := pgx.Connect(t.Context(), as(login))
	if err != nil {
		t.Fatal(err)
	}
	defer report.Close(t.Context())
	execute(t, report, takeSnapshot)
	for _, access := range [][2]string{
		{"GRANT SELECT (qty) ON lanternist_views.t TO " + reader, "REVOKE ALL ON lanternist_views.t FROM " + reader},
		{"CREATE VIEW public.report AS SELECT qty FROM lanternist_views.t", "DROP VIEW public.report"},
	} {
		v.complete(`{"qty":2}`)
		db.Exec(access[0])
		wantBlockedBy(t, v.store.Promote(t.Context(), v.number), report, "older snapshot")
		db.Exec(access[1])
		promote(t, v.store, v.number)
	}
}
