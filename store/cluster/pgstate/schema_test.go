package pgstate

import (
	"context"
	"errors"
	"net/url"
	"strings"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/store/journal"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestConcurrentCreation(t *testing.T) {
	t.Parallel()
	address := devstack.Postgres(t).URL()
	for range 3 {
		schema := newSchema()
		var nodes sync.WaitGroup
		for range 4 {
			nodes.Go(func() {
				s, err := Open(t.Context(), Config{URL: address, Schema: schema}, quiet)
				if err != nil {
					t.Error(err)
					return
				}
				s.Close()
			})
		}
		nodes.Wait()
	}
}

// refused checks that Open and Check fail with a message, and returns the error of Open.
func refused(t *testing.T, address, schema, want string) error {
	t.Helper()
	cfg := Config{URL: address, Schema: schema}
	if _, err := Check(t.Context(), cfg); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("Check: %v; want %q", err, want)
	}
	s, err := Open(t.Context(), cfg, quiet)
	if err == nil {
		s.Close()
	}
	if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "Hunter2") {
		t.Fatalf("Open: %v; want %q", err, want)
	}
	return err
}

func TestRefusals(t *testing.T) {
	t.Parallel()
	db := devstack.Postgres(t)
	refused(t, "postgres://me:Hunter2@127.0.0.1:port/db", "", "not a valid URL")
	refused(t, changed(t, db.URL(), func(u *url.URL) { u.Path = "/missing" }), "", "create the database")
	refused(t, changed(t, db.URL(), func(u *url.URL) { u.RawQuery += "&default_transaction_read_only=on" }), "", "standby")
	refused(t, devstack.PgBouncer(t, db.URL(), "transaction"), "", "connection pooler")

	open(t, db.URL(), "newer")
	db.Exec(`UPDATE newer.format SET number = 2`)
	if err := refused(t, db.URL(), "newer", "format 2"); !errors.Is(err, journal.ErrNewer) {
		t.Errorf("newer format: %v", err)
	}
	db.Exec(`CREATE SCHEMA taken`, `CREATE TABLE taken.nodes (id int)`)
	refused(t, db.URL(), "taken", "another program")

	open(t, db.URL(), "listed")
	db.Exec(`CREATE PUBLICATION one FOR TABLE listed.control`)
	refused(t, db.URL(), "listed", "publication one")
	db.Exec(`CREATE PUBLICATION everything FOR ALL TABLES`)
	refused(t, db.URL(), "", "publication everything")
}

// TestOrdinaryRole follows the advice of the message, with a role whose own settings are unsafe.
func TestOrdinaryRole(t *testing.T) {
	t.Parallel()
	ctx, db, role := t.Context(), devstack.Postgres(t), newSchema()
	db.Exec(`CREATE ROLE `+role+` LOGIN PASSWORD 'Hunter2'`, `ALTER ROLE `+role+` SET synchronous_commit = off`,
		`ALTER ROLE `+role+` SET default_transaction_isolation = serializable`)
	t.Cleanup(func() { db.Exec(`DROP OWNED BY `+role, `DROP ROLE `+role) })
	address := changed(t, db.URL(), func(u *url.URL) { u.User = url.UserPassword(role, "Hunter2") })

	open(t, db.URL(), "others")
	refused(t, address, "others", "put the owner into journal.url")
	_, advice, _ := strings.Cut(refused(t, address, "", "may not create tables").Error(), "journal.url: ")
	db.Exec(advice)
	s := open(t, address, "")
	l := s.newLog(take(t, s))
	l.segmentBytes = 1
	fill(t, l, 1, 3)
	check(t, l.Trim(ctx, 3))
	var settings string
	check(t, s.once(ctx, s.writers[0], requestTimeout, func(ctx context.Context, conn *connection) error {
		return conn.QueryRow(ctx, `SELECT concat_ws(' ', current_setting('synchronous_commit'), current_setting('transaction_isolation'),
			current_setting('application_name'))`).Scan(&settings)
	}))
	if settings != "on read committed lanternist:shop:a:" {
		t.Errorf("the writer's settings are %q", settings)
	}
}
