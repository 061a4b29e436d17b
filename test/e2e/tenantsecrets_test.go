package e2e

import (
	"crypto/rand"
	"fmt"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// A tenant that is added to a running daemon has the exclusions of the others, and subjects of its own.
func TestSecretsOfTenants(t *testing.T) {
	testplan.Subject(t, "views/access")
	t.Parallel()
	secret := rand.Text()
	in := install(t, options{
		search: "unused",
		tables: []string{"t_*.*"}, views: map[string][]byte{"u": []byte("view: u\nfrom: t_a.users\nfields: {id: , email: }\ncache: {}\n")},
		more: "privacy: {keys: {key: '${file:master.key}'}, subjects: {user: {t_*.users: {id: id, columns: [email]}}}}\n",
	})
	in.configure(in.configuration(), "elasticsearch:", "# elasticsearch:")
	in.write("master.key", []byte(strings.Repeat("ab", 32)))
	addTenant := func(name string) { // a column of its own keeps it from being a copy
		in.database.Exec(fmt.Sprintf(`CREATE SCHEMA %[1]s; CREATE TABLE %[1]s.users (id int PRIMARY KEY, email text, password text, %[1]s int);
			INSERT INTO %[1]s.users VALUES (1, NULL, '%[2]s')`, name, secret))
	}
	addTenant("t_a")
	in.setInSource("reviewed_columns: [t_*.users.password]")
	d := in.start()
	d.ready()
	d.stop()
	in.setInSource("exclude_columns: [t_*.users.password if exists]")
	d = in.start()
	d.ready()
	awaitLog(t, d, "table is loaded again without excluded columns")

	in.database.Exec(`CREATE SCHEMA t_x; CREATE TABLE t_x.users (number int PRIMARY KEY, email text)`)
	in.want(t, 2, "t_x.users has no column id", "apply")
	in.database.Exec(`DROP SCHEMA t_x CASCADE`)
	addTenant("t_b")
	in.want(t, 0, "", "apply", "--wait")
	in.database.Exec(`UPDATE t_b.users SET email = 'bob@b'; UPDATE t_a.users SET email = 'ann@a'`)
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/views/u/1", "ann@a") })
	in.want(t, 2, "SCHEMA.user", "erase", "user", "1")
	in.want(t, 2, "was ever captured", "erase", "t_bb.user", "1")
	in.want(t, 2, "as Postgres prints it: 1", "erase", "t_b.user", "01")
	in.want(t, 0, "in t_b.users", "erase", "t_b.user", "1")
	if _, events, _ := in.run("events", "export"); strings.Contains(events, "bob@b") || !strings.Contains(events, "ann@a") {
		t.Errorf("want only the address of t_a:\n%s", events)
	}

	in.database.Exec(`UPDATE t_b.users SET email = 'new@b'`, `ALTER SCHEMA t_b RENAME TO t_c`, `ALTER TABLE t_c.users ADD totp_secret text`)
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/deployment", "t_c.users.totp_secret") })
	in.want(t, 0, "lanternist erase t_b.user 1", "erase", "t_c.user", "1")
	in.want(t, 0, "in t_c.users", "erase", "t_c.user", "1", "--dry-run")

	in.edit("reviewed_columns: [t_*.users.password]", "reviewed_columns: [t_*.users.totp_secret]")
	in.want(t, 0, "t_c.users.totp_secret  was unused", "apply", "--wait")
	d.stop()
	if files := filesWith(t, in.dir, secret); len(files) > 0 {
		t.Errorf("an excluded value is in %v", files)
	}
}
