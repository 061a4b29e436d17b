package e2e

import (
	"fmt"
	"testing"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func startWithOutbox(t *testing.T, mode string) *following {
	t.Helper()
	f := startFollowing(t, mode, followedTables+"; CREATE TABLE ob (id int PRIMARY KEY, type text, aggregateid text, payload jsonb)",
		followedView, "public.items", "public.brands", "public.ob")
	f.configure(f.configuration(), "views: [", "events: {outbox: {table: public.ob}}\nviews: [")
	f.restart("INSERT INTO ob VALUES (1, 'placed', 'o', '1')")
	f.d.ready()
	return f
}

func TestOutboxFollowsRenames(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startWithOutbox(t, "follow")
	wantEvents := func(want string) {
		t.Helper()
		f.shows("1", `"a":1`)
		var page struct{ Events []lanternist.Event }
		if err := f.get("/v1/events", &page); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, e := range page.Events {
			if e.Type == "placed" {
				got = append(got, string(e.Data))
			}
		}
		if fmt.Sprint(got) != want {
			t.Fatalf("the payloads are %s, want %s", got, want)
		}
	}
	f.database.Exec("ALTER TABLE ob RENAME payload TO body; INSERT INTO ob VALUES (2, 'placed', 'o', '2')",
		"ALTER TABLE ob RENAME TO sent; INSERT INTO sent VALUES (3, 'placed', 'o', '3')")
	wantEvents("[1 2 3]")
	f.reports("write public.sent in events.outbox")
	f.want(t, 0, "write `payload: body`", "check")
	f.restart("ALTER TABLE sent RENAME type TO kind; INSERT INTO sent VALUES (4, 'placed', 'o', '4')")
	wantEvents("[1 2 3 4]")
	f.configure(f.configuration(), "table: public.ob}", "table: public.sent, columns: {payload: body, type: kind}}")
	f.restart("INSERT INTO sent VALUES (5, 'placed', 'o', '5')")
	wantEvents("[1 2 3 4 5]")
	f.d.stop()
}

func TestOutboxChangesAreReported(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startWithOutbox(t, "evolve")
	f.database.Exec("ALTER TABLE ob RENAME payload TO body")
	f.reports(`is now "body", and the events stay the same`)
	f.want(t, 0, "write `payload: body`", "check")
	f.database.Exec("ALTER TABLE ob DROP body")
	f.reports(`no longer has the column "payload"`)
	f.database.Exec("ALTER TABLE ob RENAME TO sent")
	f.reports("write public.sent in events.outbox")
	f.d.stop()
}

func TestReplacedOutboxMarksRepeatedEvents(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startWithOutbox(t, "follow")
	f.database.Exec(`CREATE TABLE copied (LIKE ob, day int, PRIMARY KEY (id, day)) PARTITION BY LIST (day);
		CREATE TABLE rest PARTITION OF copied DEFAULT; INSERT INTO copied SELECT *, 1 FROM ob;
		DROP TABLE ob; ALTER TABLE copied RENAME TO ob`)
	devstack.Eventually(t, reachWithin, func() error { return f.installation.shows("/v1/events", `"lanternist.repeated":true`) })
}
