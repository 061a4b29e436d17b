package e2e

import (
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestRollbackSurvivesMigrations(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	for _, mode := range []string{"follow", "evolve"} {
		t.Run(mode, func(t *testing.T) {
			f := startFollowing(t, mode, followedTables, "view: v\nfrom: items\nfields: [a]\npostgres:\n", "public.items")
			f.put("v", "view: v\nfrom: items\nfields: [a, b]\npostgres:\n")
			f.want(t, 0, "", "apply", "--wait")
			f.want(t, 0, "live now", "rebuild", "--rollback", "v")
			f.database.Exec("ALTER TABLE items DROP a, ADD a int DEFAULT 3")
			f.shows("1", `{"a":3}`)
			f.restart("ALTER TABLE items DROP a, ADD a int DEFAULT 4")
			f.shows("1", `{"a":4}`)
			f.reports("readers were sent back")
			f.want(t, 0, "this undoes the rollback of v", "apply", "--dry-run")
			if mode == "evolve" { // a rollback ends in the same ways in all modes
				f.d.stop()
				return
			}

			f.restart("SELECT 1") // no build is still ending
			f.d.ready()
			f.want(t, 0, "", "rebuild", "v")
			f.shows("1", `{"a":4,"b":2}`)
			for _, want := range []string{`{"a":4}`, `{"a":4,"b":2}`, `{"a":4}`} {
				f.d.stop()
				f.want(t, 0, "live now", "rebuild", "--rollback", "v")
				f.d = f.start()
				f.d.ready()
				f.shows("1", want)
			}
			f.want(t, 0, "", "apply", "--wait")
			f.restart("ALTER TABLE items DROP a, ADD a int DEFAULT 5")
			f.shows("1", `{"a":5,"b":2}`)
			f.d.stop()
		})
	}
}
