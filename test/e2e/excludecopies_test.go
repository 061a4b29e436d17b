package e2e

import (
	"crypto/rand"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The daemon adds tables under their own names, which must not count as naming them in source.tables.
func TestExcludeColumnsOfACopy(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	secret := rand.Text()
	in := install(t, options{tables: []string{"public.*"}, views: map[string][]byte{"u": []byte("view: u\nfrom: u\nfields: {id: , n: }\ncache: {}\n")}})
	in.setInSource("exclude_columns: [public.u.pw]")
	in.database.Exec(`CREATE TABLE u (id int PRIMARY KEY, n text, pw text); INSERT INTO u VALUES (1, 'a', '` + secret + `')`)
	d := in.start()
	d.ready()
	in.database.Exec(`CREATE TABLE backup AS SELECT * FROM u; ALTER TABLE backup ADD PRIMARY KEY (id)`)
	in.put("b", "view: b\nfrom: backup\nfields: {id: , n: }\ncache: {}\n")
	in.want(t, 0, "", "apply", "--wait")
	in.database.Exec(`UPDATE backup SET n = 'changed'`)
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/views/b/1", "changed") })
	in.put("b", "view: b\nfrom: backup\nfields: {id: , pw: }\ncache: {}\n")
	in.want(t, 2, "name its table in source.tables and restart", "check")
	// Only the daemon's memory still shows that the table is a copy.
	in.database.Exec(`ALTER TABLE u RENAME pw TO pw2`)
	in.want(t, 2, `column "pw" of public.backup is excluded like public.u.pw`, "check")
	d.stop()
	if n := strings.Count(d.Log(), "column of a copied table excluded"); n != 1 {
		t.Errorf("the copy is logged %d times", n)
	}
	if files := filesWith(t, in.dir, secret); len(files) > 0 {
		t.Errorf("an excluded value is in %v", files)
	}

	in.configure(in.configuration(), "public.*", "public.*, public.backup")
	in.start().ready()
	devstack.Eventually(t, readyWithin, func() error { return in.shows("/v1/views/b/1", secret) })
}
