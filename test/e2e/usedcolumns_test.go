package e2e

import (
	"encoding/hex"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/url"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/migrationgen"
	"github.com/lanternist/lanternist/test/testplan"
	"github.com/lanternist/lanternist/test/viewgen"
)

const unusedMark = "Zq7unusedXw9"

// installPosts starts a daemon whose view uses only the title of posts. Their bodies are TOASTed.
func installPosts(t *testing.T, settings ...string) (*testCluster, *node) {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE posts (id int PRIMARY KEY, title text, body text, hits int, pin text)`, `ALTER TABLE posts ALTER body SET STORAGE EXTERNAL`,
		`INSERT INTO posts SELECT i, 'first', repeat('word ', 900), 0, '`+unusedMark+`' FROM generate_series(1, 20) i`)
	c := installCluster(t, clusterOptions{
		alone: true, database: db, tables: []string{"public.posts"}, settings: settings,
		views: map[string][]byte{"titles": []byte("view: titles\nfrom: public.posts\nfields: {id: , title: }\npostgres: {}\n")},
	})
	c.nodes[0].start().ready()
	return c, c.nodes[0]
}

const bodiesView = "view: bodies\nfrom: public.posts\nfields: {id: , hits: , body: }\npostgres: {}\n"

func (n *node) journalEvents() string {
	n.t.Helper()
	code, events, stderr := n.run("journal", "dump", "--events", "--json")
	if code != 0 {
		n.t.Fatal(stderr)
	}
	return events
}

// placesWith returns the files of the nodes and the tables of the daemon that have a text.
func (c *testCluster) placesWith(text string) []string {
	rows, err := c.database.Conn(c.t.Context()).Query(c.t.Context(), `WITH ours AS MATERIALIZED (SELECT * FROM pg_tables WHERE schemaname LIKE 'lanternist%')
		SELECT tablename::text FROM ours WHERE query_to_xml(format('SELECT t::text FROM %I.%I t', schemaname, tablename), true, false, '')::text ~ $1`,
		text+"|"+hex.EncodeToString([]byte(text)))
	check(c.t, err)
	places, err := pgx.CollectRows(rows, pgx.RowTo[string])
	check(c.t, err)
	for _, n := range c.nodes {
		places = append(places, filesWith(c.t, n.dir, text)...)
	}
	return places
}

// awaitUnused waits until the daemon stores all columns of posts except some.
func (n *node) awaitUnused(want string) {
	n.t.Helper()
	devstack.Eventually(n.t, readyWithin, func() error { return n.shows("/v1/deployment", `"unused_columns":[`+want+`]`) })
}

func TestUnusedColumnsAreNotStored(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: used", withSpool)
	c.database.Exec(`UPDATE posts SET hits = hits + 1`, `ALTER TABLE posts ADD token text DEFAULT '`+unusedMark+`'`,
		`UPDATE posts SET token = token || id`, `UPDATE posts SET title = 'KeptTitle', hits = 7 WHERE id = 1`, `UPDATE posts SET pin = pin || '!'`)
	n.wantDocument("titles/1", http.StatusOK, "KeptTitle")
	n.kill()
	c.database.Exec(`UPDATE posts SET hits = hits + 1`)
	n.start().ready()
	n.wantDocument("titles/1", http.StatusOK, "KeptTitle")
	n.stop()
	if events := n.journalEvents(); strings.Count(events, "posts.updated") != 1 ||
		!mentions(events, `"after":{"id":1,"title":"KeptTitle"}`, `"changed":["title"],"omitted":["body","hits","pin","token"]`) {
		t.Errorf("the events are:\n%s", events)
	}
	if kept, unused := c.placesWith("KeptTitle"), c.placesWith(unusedMark); len(kept) < 3 || len(unused) > 0 {
		t.Errorf("a used value is in %v, and an unused one in %v", kept, unused)
	}
}

// A spooled transaction is compared with the mirror while it is open. What it changes itself, and a column that is loaded
// meanwhile, must not be lost.
func TestUpdatesAreDroppedBeforeTheirCommit(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: used", withSpool)
	const count = `DO $$ BEGIN FOR i IN 1..300 LOOP UPDATE posts SET hits = hits + 1, pin = repeat('x', 1500); END LOOP; END $$`
	_, open := n.session()
	open("BEGIN", `UPDATE posts SET title = 'away' WHERE id < 3`, count, `UPDATE posts SET title = 'first' WHERE id = 1`,
		"SAVEPOINT s", `UPDATE posts SET title = 'undone' WHERE id = 3`, count, "ROLLBACK TO s", count, "COMMIT")
	for id, title := range []string{"first", "away", "first"} {
		n.wantDocument(fmt.Sprint("titles/", id+1), http.StatusOK, title)
	}

	open("BEGIN", count)
	c.database.Exec(`INSERT INTO posts VALUES (21, 'later')`)
	n.wantDocument("titles/21", http.StatusOK, "later")
	n.put("bodies", bodiesView)
	n.want(t, 0, "", "apply")
	n.awaitUnused(`"public.posts.pin"`)
	open("COMMIT")
	n.want(t, 0, "", "apply", "--wait")
	n.wantDocument("bodies/5", http.StatusOK, `"hits":900`)
	if log := n.last.Log(); !mentions(log, "public.posts was altered, loaded or compared during transaction") {
		t.Errorf("the transaction was not received again:\n%s", tail(log, 20))
	}
}

func TestColumnIsLoadedWhileOtherViewsContinue(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: used")
	c.database.Exec(`UPDATE posts SET title = 'second', hits = 5`)
	n.wantDocument("titles/1", http.StatusOK, "second")
	earlier, before := n.position(), n.status()

	n.put("bodies", bodiesView)
	n.want(t, 0, "public.posts.body  was unused", "apply", "--dry-run")
	n.hold("recovery/begun")
	n.want(t, 0, "", "apply")
	devstack.Eventually(t, readyWithin, func() error { return ifElse(n.isHeld("recovery/begun"), nil, errors.New("no comparison has begun")) })
	c.database.Exec(`UPDATE posts SET title = 'third' WHERE id = 1`) // neither the stream nor the mirror has its body
	n.wantDocument("titles/1", http.StatusOK, "third")
	if a, err := n.askSink("/v1/views/bodies/2", n.position(), "100ms"); err != nil || a.status == http.StatusOK {
		t.Errorf("before its columns are loaded, the view answers %d %s %v", a.status, a.body, err)
	}
	n.unhold("recovery/begun")
	n.want(t, 0, "Done", "apply", "--wait")
	n.wantDocument("bodies/1", http.StatusOK, `"hits":5,"body":"word word`)
	n.undisturbed(before)
	for view, want := range map[string]string{"titles": "second", "bodies": "was stored without body, hits"} {
		if a, err := n.ask(http.MethodGet, "/v1/views/"+view+"/1", url.Values{"as_of": {earlier}}); err != nil || !mentions(string(a.body), want) {
			t.Errorf("%s before the load: %d %s %v", view, a.status, a.body, err)
		}
	}

	n.drop("bodies")
	n.want(t, 0, "Done", "apply", "--wait")
	n.awaitUnused(`"public.posts.body","public.posts.hits","public.posts.pin"`)
	c.database.Exec(`UPDATE posts SET hits = 6`)
	n.replace("views: [", "events: {consumers: {copy: {types: [posts.*], from: existing, recovered: false, queue: {}}}}\nviews: [")
	n.setInSource("reviewed_columns: [public.posts.pin]") // its name indicates a secret
	n.want(t, 0, "public.posts.pin", "apply", "--wait")
	for _, e := range takeEvents(t, n.api().Queue("copy"), 10) {
		if e.Type != "gap" && (!mentions(string(e.Data), `"hits":6`, unusedMark) || mentions(string(e.Data), "omitted")) {
			t.Errorf("a declared reader gets %s %s", e.Type, e.Data)
		}
	}
}

func TestColumnsFollowSettingAndGenerations(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: all")
	n.put("titles", "view: titles\nfrom: public.posts\nfields: {id: , hits: }\npostgres: {}\n")
	n.want(t, 0, "Done", "apply", "--wait")
	n.stop()
	n.replace("columns: all", "columns: used")
	n.start().ready()
	n.awaitUnused(`"public.posts.body","public.posts.pin"`)
	c.database.Exec(`UPDATE posts SET title = 'for the rollback', body = 'short'`)
	n.want(t, 0, "", "rebuild", "titles", "--rollback")
	n.wantDocument("titles/1", http.StatusOK, "for the rollback")
	n.want(t, 0, "", "rebuild", "titles", "--retire")
	n.put("bodies", "view: bodies\nfrom: public.posts\nfields: {id: , pin: }\npostgres: {}\n")
	n.stop()
	n.start().ready()
	n.drop("bodies")
	n.stop()
	n.start().ready()
	n.want(t, 0, "Done", "apply", "--wait")
	n.awaitUnused(`"public.posts.body","public.posts.pin"`) // pin shows the release, and the file still has hits
	n.stop()
	n.replace("columns: used", "columns: all")
	n.put("bodies", bodiesView)
	n.start().ready()
	n.wantDocument("bodies/1", http.StatusOK, `"short"`)
}

// TestMigrationsWithUsedColumns is TestMigrations while views begin and cease to use columns.
func TestMigrationsWithUsedColumns(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	judgeMigrations(t, "testdata/usedcolumns.txt", "all,uses,restore")
}

// Generated views are added and removed in a cluster while rows change, and nodes are killed. LANTERNIST_MIGRATIONS_COUNT
// is the number of cases.
func TestGeneratedViewsWithUsedColumns(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	count, err := strconv.ParseUint(migrationSetting("COUNT", testplan.Size("2", "8")), 10, 64)
	check(t, err)
	first := testplan.Seed(t)
	for seed := first; seed < first+count; seed++ {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			exchangeViews(t, viewgen.Generate(seed, viewgen.All...), rand.New(rand.NewPCG(seed, 1)))
		})
	}
}

func exchangeViews(t *testing.T, made *viewgen.Case, random *rand.Rand) {
	db := devstack.Postgres(t)
	db.Exec(viewgen.Types, "ALTER DATABASE "+db.Name()+" SET jit = off", made.Create()+made.Alter())
	for _, table := range made.Tables() {
		db.Exec("ALTER TABLE " + table + " ADD unused text DEFAULT '" + unusedMark + "'")
	}
	text := func(v *viewgen.View) string { return strings.Replace(v.YAML(), "search: {}", "postgres: {}", 1) }
	c := installCluster(t, clusterOptions{
		database: db, tables: made.Tables(), views: map[string][]byte{made.Views[0].Name: []byte(text(made.Views[0]))},
		settings: []string{"columns: used"}, section: "timeout: 2s",
	})
	c.start()
	phases := [][]*viewgen.View{made.Views, made.Views[1:], made.Views}
	for phase, wanted := range phases {
		for _, n := range c.nodes {
			for _, v := range made.Views {
				if n.put(v.Name, text(v)); !slices.Contains(wanted, v) {
					n.drop(v.Name)
				}
			}
		}
		devstack.Eventually(t, readyWithin, func() error { return c.leader().succeeds("apply") })
		steps := made.Steps[phase*len(made.Steps)/len(phases) : (phase+1)*len(made.Steps)/len(phases)]
		victim, at := ifElse(random.IntN(3) > 0, c.leader(), c.follower()), random.IntN(len(steps)+1)
		for _, step := range steps[:at] {
			db.Exec(step.SQL())
		}
		victim.kill()
		for _, step := range steps[at:] {
			db.Exec(step.SQL())
		}
		c.leader()
		victim.start()
		c.steady()
		devstack.Eventually(t, readyWithin, func() error { return c.leader().succeeds("apply", "--wait") })
		for _, v := range wanted {
			c.leader().wantGenerated(v)
		}
	}
	for _, n := range c.nodes {
		n.stop()
	}
	if places := c.placesWith(unusedMark); len(places) > 0 {
		t.Errorf("an unused value is in %v", places)
	}
}

// wantGenerated compares the first answer that reflects a token with SQL.
func (n *node) wantGenerated(v *viewgen.View) {
	r := &migrationRun{t: n.t, source: n.database.Conn(n.t.Context()), ids: map[string][]string{}, token: n.position()}
	want := r.truth(migrationgen.View{SQL: "SELECT id, document::jsonb FROM (" + v.SQL() + ") AS v(id, document)"})
	var got decodedDocuments
	devstack.Eventually(n.t, readyWithin, func() (err error) {
		got, err = r.list(n.installation, "/v1/views/"+v.Name+"/search?size=1000")("5s")
		return err
	})
	for id := range got {
		if !reflect.DeepEqual(got[id], want[id]) {
			n.t.Fatalf("document %s\n got %.30v\nwant %.30v\n%s", id, got[id], want[id], v.YAML())
		}
	}
	if len(got) != min(len(want), 1000) {
		n.t.Fatalf("%d documents, want %d\n%s", len(got), len(want), v.YAML())
	}
}

// The first migration runs during a preparation, and the second while the daemon is stopped.
func TestWaitingFilesUseColumns(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: used")
	n.put("titles", "view: titles\nfrom: public.posts\nfields: {id: , title: , weight: , size: {cel: row.depth * 2}}\npostgres: {}\n")
	n.want(t, 0, "as soon as its file fits", "apply", "--prepare")
	c.database.Exec(`ALTER TABLE posts ADD weight int, ADD token text`, `UPDATE posts SET weight = 7, title = 'weighed'`)
	n.wantDocument("titles/1", http.StatusOK, "weighed")
	n.awaitUnused(`"public.posts.body","public.posts.hits","public.posts.pin","public.posts.token"`)
	n.stop()
	log := n.last.Log()
	c.database.Exec(`ALTER TABLE posts ADD depth int`, `UPDATE posts SET depth = 4`)
	n.start().ready()
	n.want(t, 0, "Done", "apply", "--wait")
	n.stop()
	log += n.last.Log()
	n.put("later", "view: later\nfrom: public.posts\nfields: {id: , color: , shade: }\npostgres: {}\n")
	c.database.Exec(`ALTER TABLE posts ADD color text`, `UPDATE posts SET color = 'red'`)
	n.start().ready()
	c.database.Exec(`ALTER TABLE posts ADD shade text`, `UPDATE posts SET shade = 'dark'`)
	for path, want := range map[string]string{"titles/1": `"weight":7,"size":8`, "later/1": `"color":"red","shade":"dark"`} {
		devstack.Eventually(t, readyWithin, func() error { return n.shows("/v1/views/"+path, want) })
	}
	if log += n.last.Log(); mentions(log, "it was stored without") {
		t.Errorf("the table was read again:\n%s", tail(log, 30))
	}
}

func TestExcludingAnUnusedColumn(t *testing.T) {
	testplan.Subject(t, "source/columns")
	t.Parallel()
	c, n := installPosts(t, "columns: used")
	n.put("bodies", bodiesView)
	n.want(t, 0, "Done", "apply", "--wait")
	n.drop("bodies")
	n.want(t, 0, "Done", "apply", "--wait")
	n.awaitUnused(`"public.posts.body","public.posts.hits","public.posts.pin"`)

	n.setInSource("exclude_columns: [public.posts.pin]")
	if code, out, stderr := n.run("apply", "--wait"); code != 0 || mentions(out, "was unused") {
		t.Errorf("apply ends with %d:\n%s%s", code, out, stderr)
	}
	n.awaitUnused(`"public.posts.body","public.posts.hits"`)
	c.database.Exec(`UPDATE posts SET title = 'second', pin = pin || '!'`)
	n.wantDocument("titles/1", http.StatusOK, "second")
	if log := n.last.Log(); mentions(log, "table is loaded again") || strings.Count(log, "table is compared with the source") > 2 {
		t.Errorf("the table was read again for a column that was never stored:\n%s", tail(log, 30))
	}

	n.replace("[public.posts.pin]", "[public.posts.pin, public.posts.body]")
	n.want(t, 0, "Done", "apply", "--wait")
	if log := n.last.Log(); !mentions(log, "table is loaded again without excluded columns") {
		t.Errorf("the mirror's files keep a column that was once stored:\n%s", tail(log, 30))
	}
}
