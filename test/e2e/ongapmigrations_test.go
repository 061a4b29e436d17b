package e2e

import (
	"bytes"
	"fmt"
	"os/exec"
	"regexp"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// restorable is a following on its own server, with its state in folders and its view in Redis.
type restorable struct {
	*following
	server *devstack.Server
}

func startRestorable(t *testing.T, setup, more string, tables []string, settings ...string) restorable {
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	in := install(t, options{database: server.Database(), search: "none", tables: tables, more: more})
	text := regexp.MustCompile(`(?m)^elasticsearch:.*\n`).ReplaceAllString(in.configuration(), "")
	in.configure(text, "  batch_bytes", "  "+strings.Join(append(settings, "schema_check: 200ms", "batch_bytes"), "\n  "))
	in.database.Exec("CREATE TABLE items (id int PRIMARY KEY, gone int, name text); INSERT INTO items VALUES (1, 0, 'lamp')",
		"ALTER TABLE items DROP gone; "+setup)
	in.put("v", "view: v\nfrom: items\nfields: {name: }\ncache: {}\n")
	r := restorable{&following{in, in.start()}, server}
	r.d.ready()
	r.shows("1", "lamp")
	return r
}

// moveByDump replaces the database by a dump of it, and accepts the gap. The daemon is stopped for the statements.
func (r restorable) moveByDump(statements ...string) {
	t := r.t
	r.d.stop()
	r.database.Exec(statements...)
	dump, err := exec.CommandContext(t.Context(), "pg_dump", r.database.URL()).Output()
	check(t, err)
	r.database = devstack.PostgresServer(t, servers.PostgresOptions{}).Database() // it uses the same OIDs again
	restore := exec.CommandContext(t.Context(), "psql", "-v", "ON_ERROR_STOP=1", r.database.URL())
	restore.Stdin = bytes.NewReader(dump)
	if out, err := restore.CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	r.environment = append(r.environment, "DATABASE_URL="+r.database.URL())
	r.want(t, 0, "Accepted", "source", "accept-gap")
	r.d = r.start()
	r.d.ready()
}

func TestLostColumnIsNotFollowed(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for _, newTimeline := range []bool{true, false} {
		t.Run(fmt.Sprint("newTimeline=", newTimeline), func(t *testing.T) {
			r := startRestorable(t, "", "", []string{"public.items"})
			backup := r.server.Copy()
			r.database.Exec("ALTER TABLE items ADD color text; UPDATE items SET color = 'red'")
			r.put("v", "view: v\nfrom: items\nfields: {name: , color: }\ncache: {}\n")
			r.shows("1", "lamp")
			r.want(t, 0, "", "apply", "--wait")
			r.shows("1", "red")
			resume := r.d.pause(0)
			r.server.Restore(backup, newTimeline)
			r.database.Exec("ALTER TABLE items ADD salary text; UPDATE items SET salary = '90000', name = 'desk'")
			resume()
			r.shows("1", `{"name":"desk","color":null}`)
			r.restart("ALTER TABLE items RENAME name TO title; ALTER TABLE items ADD color text DEFAULT 'blue'")
			r.shows("1", `{"name":"desk","color":"blue"}`)
		})
	}
}

func TestLostTableIsNotFollowed(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	r := startRestorable(t, "", "", []string{"public.items"})
	r.d.stop()
	backup := r.server.Copy()
	create := func(table, name string) (oid uint32) {
		r.database.Exec(fmt.Sprintf("CREATE TABLE %s (id int PRIMARY KEY, name text); INSERT INTO %[1]s VALUES (1, '%s')", table, name))
		check(t, r.database.Conn(t.Context()).QueryRow(t.Context(), "SELECT $1::text::regclass::oid", table).Scan(&oid))
		return oid
	}
	lost := create("tags", "new")
	r.edit("public.items", "public.items, public.tags")
	r.put("tags", "view: tags\nfrom: tags\nfields: {name: }\ncache: {}\n")
	r.d = r.start()
	r.d.ready()
	r.database.Exec("UPDATE items SET name = 'lost'")
	r.shows("1", "lost")
	r.d.stop()
	r.server.Restore(backup, true)
	if oid := create("salaries", "90000"); oid != lost {
		t.Fatalf("the tables have the OIDs %d and %d", lost, oid)
	}
	r.database.Exec("ALTER TABLE items RENAME name TO title; UPDATE items SET title = 'desk'") // older than the backup
	r.d = r.start()
	r.shows("1", `{"name":"desk"}`)
	if r.countRows("pg_publication_tables WHERE tablename = 'salaries'") > 0 {
		t.Fatal("salaries is published")
	}
	r.reports("table public.tags no longer exists")
	create("tags", "again")
	devstack.Eventually(t, reachWithin, func() error { return r.installation.shows("/v1/views/tags/1", "again") })
}

func TestRenamesOutlastADump(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	r := startRestorable(t, "CREATE TABLE ob (id int PRIMARY KEY, type text, aggregateid text, payload jsonb)",
		"events: {outbox: {table: public.ob}}\n", []string{"public.items", "public.ob"})
	r.database.Exec(`ALTER TABLE items RENAME name TO title; ALTER TABLE items ADD salary text DEFAULT '90000';
		ALTER TABLE items RENAME TO wares; ALTER TABLE ob RENAME payload TO body; ALTER TABLE ob RENAME TO sent`)
	r.shows("1", "lamp")
	r.reports("write public.sent in events.outbox")
	for i := range 2 {
		r.moveByDump()
		r.database.Exec(fmt.Sprintf(`INSERT INTO sent VALUES (%d, 'placed', 'o', '"letter %[1]d"'); UPDATE wares SET title = 'desk %[1]d'`, i))
		r.shows("1", fmt.Sprintf(`{"name":"desk %d"}`, i))
		check(t, r.installation.shows("/v1/events", fmt.Sprintf(`"data":"letter %d"`, i)))
	}
}
