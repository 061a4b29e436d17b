package e2e

import (
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/testplan"
)

func TestPersonalDataFollowsRenames(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startFollowing(t, "follow", "CREATE TABLE users (id int PRIMARY KEY, email text)",
		"view: v\nfrom: users\nfields: {email: }\nsearch: {}\n", "public.users")
	f.write("master.key", []byte(strings.Repeat("ab", 32)))
	f.configure(f.configuration(), "postgres: {",
		"privacy: {keys: {key: '${file:master.key}'}, subjects: {user: {public.users: {id: id, columns: [email]}}}}\npostgres: {")
	// write stores an address of two subjects, and erases the first.
	write := func(step string) {
		t.Helper()
		f.database.Exec("DELETE FROM people; INSERT INTO people VALUES (1, 'ann@" + step + "'), (2, 'bob@" + step + "')")
		f.shows("2", "bob@"+step)
		f.want(t, 0, "in public.people", "erase", "user", "1")
		if _, events, _ := f.run("events", "export"); strings.Contains(events, "ann@") || !strings.Contains(events, "bob@"+step) {
			t.Errorf("%s: want only the addresses of bob:\n%s", step, events)
		}
		f.want(t, 0, "", "check")
	}
	f.restart("INSERT INTO users VALUES (1, 'ann@first')",
		"ALTER TABLE users RENAME TO people; ALTER TABLE people RENAME email TO mail; ALTER TABLE people RENAME id TO number",
		"UPDATE people SET mail = 'ann@between'", "ALTER TABLE people ADD age int")
	write("renamed")

	f.database.Exec("CREATE TABLE tmp (LIKE people INCLUDING ALL); INSERT INTO tmp VALUES (2, 'bob@copy'); DROP TABLE people; ALTER TABLE tmp RENAME TO people")
	f.shows("2", "bob@copy")
	write("replaced")
	f.d.stop()
	f.want(t, 0, "", "check")
	f.d = f.start()
	f.d.ready()

	f.database.Exec("ALTER TABLE people ADD contact text, DROP mail")
	awaitLog(t, f.d, "public.people has no column email")
}
