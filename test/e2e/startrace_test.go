package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestMigrationDuringStart holds a start between two of its reads of the catalog, and migrates. A name that begins with
// "old" is captured before that start, and one with "new" is created while the daemon is stopped.
func TestMigrationDuringStart(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	migrations := map[string]string{
		"pattern": `DROP TABLE old_a, new_a; ALTER TABLE old_b RENAME TO old_c; ALTER TABLE new_b RENAME TO new_c;
			DROP SCHEMA old_tenant, new_tenant CASCADE`,
		"named":    `DROP TABLE side.dropped; ALTER TABLE side.renamed RENAME TO other`,
		"schema":   `ALTER SCHEMA side RENAME TO aside; ALTER SCHEMA new_tenant RENAME TO next_tenant`,
		"columns":  `ALTER TABLE notes DROP spare; ALTER TABLE notes RENAME body TO content; ALTER TABLE new_a DROP body; ALTER TABLE new_b RENAME body TO content`,
		"replaced": `DROP TABLE notes; CREATE TABLE notes (id int PRIMARY KEY, body text, spare text); INSERT INTO notes VALUES (1, 'again')`,
	}
	for _, place := range []string{"named", "selected", "published", "described"} {
		for name, sql := range migrations {
			t.Run(place+"/"+name, func(t *testing.T) {
				t.Parallel()
				migrateDuringStart(t, place, sql)
			})
		}
	}
}

func migrateDuringStart(t *testing.T, place, migration string) {
	database := devstack.Postgres(t)
	create := func(tables ...string) {
		for _, table := range tables {
			database.Exec(fmt.Sprintf("CREATE TABLE %s (id int PRIMARY KEY, body text, spare text); INSERT INTO %[1]s VALUES (1, 'first')", table))
		}
	}
	database.Exec("CREATE SCHEMA side; CREATE SCHEMA old_tenant; CREATE SCHEMA new_tenant")
	create("notes", "old_a", "old_b", "old_tenant.a", "side.dropped", "side.renamed")
	s := &pausable{binary: harness.Binary(t), holds: t.TempDir(), installation: install(t, options{
		database: database, tables: []string{"public.*", `"*_tenant.*"`, "side.dropped", "side.renamed"},
		views: map[string][]byte{"note": []byte("view: note\nfrom: public.notes\nfields: {body: , spare: }\ncache: {}\n")},
	})}
	s.running().stop()
	create("new_a", "new_b", "new_tenant.a")

	s.hold("start", place)
	d := s.start()
	s.held("start", place)
	database.Exec(migration)
	s.release("start", place)
	d.ready()
	database.Exec("INSERT INTO notes VALUES (2, 'second')")
	devstack.Eventually(t, reachWithin, func() error {
		d.alive()
		a, err := s.ask(http.MethodGet, "/v1/views/note/2?after="+s.position(), nil)
		if err == nil && !strings.Contains(string(a.body), `"body":"second"`) {
			err = fmt.Errorf("status %d: %s", a.status, a.body)
		}
		return err
	})
	d.stop()
}
