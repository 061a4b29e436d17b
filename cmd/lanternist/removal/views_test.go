package removal_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/devstack/redisstack"
	"github.com/lanternist/lanternist/test/harness"
)

func TestWhatOthersHaveInSinks(t *testing.T) {
	if testing.Short() {
		t.Skip("needs real services; run without -short")
	}
	binary := harness.Binary(t)
	for name, test := range map[string]func(*testing.T, string){
		"staging": testStaging, "copied state": testCopiedState, "shared sink": testSharedSink,
		"tables": testTakenTables, "keys": testTakenKeys, "dependents": testDependents, "events": testStoredEvents,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			test(t, binary)
		})
	}
}

// people returns a database with one person.
func people(t *testing.T, name string) *devstack.Database {
	db := devstack.Postgres(t)
	db.Exec(`CREATE TABLE people (id int PRIMARY KEY, name text)`, `INSERT INTO people VALUES (1, '`+name+`')`)
	return db
}

// replace replaces a database by a copy of another one.
func replace(t *testing.T, db, template *devstack.Database) {
	devstack.Postgres(t).Exec("DROP DATABASE "+db.Name()+" WITH (FORCE)", "CREATE DATABASE "+db.Name()+" TEMPLATE "+template.Name())
}

func value(t *testing.T, db *devstack.Database, query string) (text string) {
	t.Helper()
	conn := db.Conn(t.Context())
	defer conn.Close(t.Context())
	must(t, conn.QueryRow(t.Context(), "SELECT coalesce(("+query+")::text, '')").Scan(&text))
	return text
}

// wantRelations compares the SQL views and the tables of generations with a list.
func wantRelations(t *testing.T, db *devstack.Database, want string) {
	t.Helper()
	got := value(t, db, `SELECT string_agg(relname, ' ' ORDER BY relname) FROM pg_class
		WHERE relnamespace = to_regnamespace('lanternist_views') AND relkind IN ('r', 'v') AND relname NOT IN ('_generations', '_writers', '_terms')`)
	if got != want {
		t.Fatalf("the schema has %q, want %q", got, want)
	}
}

func testStaging(t *testing.T, binary string) {
	original, db := people(t, "real"), devstack.Postgres(t)
	deploy(t, binary, original, section(t, "postgres", original), "both", "other").serve("real", "both", "other")
	staging := deploy(t, binary, db, section(t, "postgres", db), "both")

	replace(t, db, original)
	db.Exec(`UPDATE people SET name = 'first week'`, `CREATE VIEW report AS SELECT document FROM lanternist_views.both`)
	staging.want("check", 2, "has a copy", "both, other", "remove --copies")
	staging.want("remove --copies --archive", 2, "leave out")
	staging.want("remove --copies --yes", 0, "The copies are removed")
	wantRelations(t, db, "both")
	staging.serve("first week", "both")
	if got := value(t, db, `SELECT document ->> 'name' FROM report`); got != "first week" {
		t.Errorf("the user's SQL view shows %q", got)
	}

	// The next copy arrives under the existing state, and the view is rebuilt beside it.
	replace(t, db, original)
	db.Exec(`UPDATE people SET name = 'second week'`)
	staging.want("check", 2, "source-other-database", "has a copy")
	staging.want("source accept-gap", 0)
	stop := staging.start()
	staging.await("both", "remove --copies")
	staging.want("rebuild both", 0)
	staging.await("both", "second week")
	staging.want("check", 0, "has a copy")
	stop()
	staging.want("remove --yes", 0, "generation 2 of view", "remove --copies", `listed under "Kept"`)
	wantRelations(t, db, "_both_1 _other_1 both other")
	staging.want("remove --copies --yes", 0)
	wantRelations(t, db, "")
	staging.want("remove --yes", 0, "Nothing of this deployment is left")
	wantRelations(t, original, "_both_1 _other_1 both other")
}

// Staging has a copy of production's state, and its configuration names production's sink.
func testCopiedState(t *testing.T, binary string) {
	original, db, sink := people(t, "real"), devstack.Postgres(t), devstack.Postgres(t)
	deploy(t, binary, original, section(t, "postgres", sink)+section(t, "journal", original), "v").serve("real", "v")
	replace(t, db, original)
	staging := deploy(t, binary, db, section(t, "postgres", sink)+section(t, "journal", db), "v")
	for _, command := range []string{"check", "run", "remove --yes", "remove --copies --yes"} {
		staging.want(command, 2, "drop that schema there")
	}
	db.Exec("DROP SCHEMA lanternist_state CASCADE")
	staging.want("remove --copies --yes", 0, "No copy", "Kept")
	staging.want("remove --yes", 0, "Kept")
	wantRelations(t, sink, "_v_1 v")
}

// One deployment has its views in the source of another, and that database is then restored.
func testSharedSink(t *testing.T, binary string) {
	db, backup := people(t, "host"), devstack.Postgres(t)
	host := deploy(t, binary, db, section(t, "postgres", db), "a")
	guest := deploy(t, binary, people(t, "guest"), section(t, "postgres", db), "b")
	guest.serve("guest", "b")
	host.want("remove --copies --yes", 0, "No copy")
	host.serve("host", "a")

	replace(t, backup, db)
	replace(t, db, backup)
	host.want("remove --copies --yes", 0, "No copy")
	guest.want("remove --copies --yes", 0, "No copy")
	wantRelations(t, db, "_a_1 _b_1 a b")

	// The guest continues without writing a document.
	const home = `SELECT checkpoint ->> 'home' FROM lanternist_views._generations WHERE view = 'b'`
	before := value(t, db, home)
	guest.start()
	devstack.Eventually(t, time.Minute, func() error {
		if value(t, db, home) == before {
			return fmt.Errorf("the home is still %q", before)
		}
		return nil
	})
	host.want("remove --yes", 0)
	host.want("remove --copies --yes", 0, "No copy")
	guest.await("b", "guest")
}

// Nothing is removed while the application's objects depend on a view or on the schema lanternist.
func testDependents(t *testing.T, binary string) {
	db := people(t, "real")
	d := deploy(t, binary, db, section(t, "postgres", db), "v")
	d.want("migrations apply", 0)
	d.serve("real", "v")
	db.Exec(`CREATE VIEW report AS SELECT document FROM lanternist_views.v`, `CREATE VIEW audit AS SELECT 1 FROM lanternist.events`,
		`ALTER TABLE lanternist_views._v_1 SET UNLOGGED`)
	for _, command := range []string{"remove --dry-run", "remove --yes"} {
		d.want(command, 1, "nothing was removed", "report depends on view lanternist_views.v", "audit depends on table lanternist.events")
	}
	d.want("check", 0, "_v_1 is unlogged")
	db.Exec(`DROP VIEW report`)
	if slots := value(t, db, `SELECT count(*) FROM pg_replication_slots WHERE database = current_database()`); slots != "1" {
		t.Errorf("%s slots are left", slots)
	}
	d.want("remove --dry-run --keep-schema", 0)
	db.Exec(`DROP VIEW audit`)
	d.want("remove --yes", 0, "Nothing of this deployment is left")
}

// The schema lanternist stays while it has data of the application.
func testStoredEvents(t *testing.T, binary string) {
	db := people(t, "real")
	d := deploy(t, binary, db, section(t, "postgres", db), "v")
	d.want("migrations apply", 0)
	d.serve("real", "v")
	db.Exec(`SELECT lanternist.append('cart-1', 0, '[{"type": "cart.opened", "data": {}}]')`)
	d.want("remove --yes", 0, "events in the event store: 1", "DROP SCHEMA lanternist CASCADE;", `listed under "Kept"`)
	const left = `SELECT (SELECT count(*) FROM lanternist.events) || ' ' || count(*) FROM pg_replication_slots WHERE database = current_database()`
	if got := value(t, db, left); got != "1 0" {
		t.Errorf("events and slots: %s, want 1 0", got)
	}
}

func testTakenTables(t *testing.T, binary string) {
	db := people(t, "real")
	db.Exec(`CREATE SCHEMA lanternist_views`, `CREATE TABLE lanternist_views.a (id int)`, `CREATE TABLE lanternist_views._b_2024 (id int)`)
	deploy(t, binary, db, section(t, "postgres", db), "a", "b").
		want("check", 2, "lanternist_views.a exists", "lanternist_views._b_2024 exists", "another postgres.schema")
}

func testTakenKeys(t *testing.T, binary string) {
	space := redisstack.Keys(t)
	options, err := redis.ParseURL(space.URL())
	must(t, err)
	client := redis.NewClient(options)
	defer client.Close()
	keys := []string{"{a}:live", "{b}:generations", "{c}:gold"}
	for _, key := range keys {
		must(t, client.Set(t.Context(), space.Prefix()+key, "theirs", 0).Err())
	}
	d := deploy(t, binary, people(t, "real"), fmt.Sprintf("redis: {url: %q, prefix: %q}\n", secret(t, space.URL()), space.Prefix()), "a", "b", "c")
	d.want("check", 2, "view a in Redis", "view b in Redis", "another redis.prefix")
	d.serve("real", "c")
	for _, key := range keys {
		if got, err := client.Get(t.Context(), space.Prefix()+key).Result(); got != "theirs" {
			t.Errorf("key %s has %q, %v", key, got, err)
		}
	}
}
