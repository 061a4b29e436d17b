package e2e

import (
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cockroachdb/pebble/v2"

	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// joinViews use every kind of index. Each has its definition and its SQL.
var joinViews = map[string][2]string{
	"team": {`from: teams
fields:
  last: {many: tasks, on: {team: code}, order_by: -id, limit: 2, value: id}
  tagged: {many: tasks, on: {"lower(tag)": name}, order_by: id, value: id}
  path: {ancestors: teams, on: {id: id}, parent: parent, value: name}
`, `SELECT id::text, jsonb_build_object(
		'last', ARRAY(SELECT id FROM tasks WHERE team = t.code ORDER BY id DESC LIMIT 2),
		'tagged', ARRAY(SELECT id FROM tasks WHERE lower(tag) = t.name ORDER BY id),
		'path', ARRAY(SELECT name FROM teams WHERE id IN (t.id, t.parent) ORDER BY id)) FROM teams t`},
	"task": {"from: tasks\nfields: {name: {one: teams, on: {code: team}, value: name}}\n",
		`SELECT id::text, jsonb_build_object('name', (SELECT name FROM teams WHERE code = team)) FROM tasks`},
	"work": {"from: tasks\ngroup_by: {team: }\nfields: {n: {count: rows}, total: {sum: rows.id}}\n",
		`SELECT coalesce(team::text, '%N'), jsonb_build_object('n', count(*), 'total', sum(id)) FROM tasks GROUP BY team`},
}

func joinTruth(view string) string { return joinViews[view][1] }

// installJoins installs joinViews. The third team has enough tasks for a summary.
func installJoins(t *testing.T, o clusterOptions) *testCluster {
	o.tables, o.views = []string{"public.teams", "public.tasks"}, map[string][]byte{}
	for name, v := range joinViews {
		o.views[name] = fmt.Appendf(nil, "view: %s\n%scache:\npostgres:\n", name, v[0])
	}
	o.settings = append(o.settings, "schema_check: 300ms")
	c := installCluster(t, o)
	c.database.Exec(`CREATE TABLE teams (id int PRIMARY KEY, code int, parent int, name text);
		CREATE TABLE tasks (id serial PRIMARY KEY, team int, tag text, other int DEFAULT 20);
		INSERT INTO teams VALUES (1, 10, NULL, 'a'), (2, 20, 1, 'b'), (3, 30, 1, 'c');
		INSERT INTO tasks (team, tag) VALUES (10, 'B'), (20, 'C'), (NULL, 'b');
		INSERT INTO tasks (team) SELECT 30 FROM generate_series(1, 1010)`)
	return c
}

const swapColumns = "ALTER TABLE tasks RENAME team TO x; ALTER TABLE tasks RENAME other TO team; ALTER TABLE tasks RENAME x TO other"

// replaceColumn returns the statements that replace a column by one of another type.
func replaceColumn(table, column, typ string) []string {
	return strings.Split(fmt.Sprintf("ALTER TABLE %[1]s ADD wide %[3]s;UPDATE %[1]s SET wide = %[2]s;"+
		"ALTER TABLE %[1]s DROP %[2]s;ALTER TABLE %[1]s RENAME wide TO %[2]s", table, column, typ), ";")
}

// awaitRebuilt waits until all projectors have newer generations.
func (c *testCluster) awaitRebuilt(before map[string]int) {
	c.t.Helper()
	devstack.Eventually(c.t, readyWithin, func() error {
		now := c.status().generations()
		for name, number := range before {
			if now[name] <= number {
				return fmt.Errorf("the generations are %v, and were %v", now, before)
			}
		}
		return nil
	})
}

// changeJoins changes rows on both sides of each join, and compares the documents.
func (c *testCluster) changeJoins() map[string]int {
	c.t.Helper()
	c.database.Exec("UPDATE teams SET name = name || 'x' WHERE id = 1", "INSERT INTO tasks (team, tag) VALUES (10, 'B'), (20, NULL), (30, 'C')")
	generations := c.reach()
	c.compare(joinTruth)
	return generations
}

// TestJoinColumnsAreReplaced replaces the columns of joins and groups while a leader and a follower run views.
func TestJoinColumnsAreReplaced(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := installJoins(t, clusterOptions{section: "views: {team: b}", settings: []string{evolve}})
	a, b := c.nodes[0], c.nodes[1]
	c.start()
	c.stepDownTo(a)
	generations := c.reach()
	c.runsOn("team", b)
	inOne := func(table, column, typ string) string {
		return strings.Join(replaceColumn(table, column, typ), ";") + ";"
	}
	for _, m := range []struct {
		name string
		sql  []string
		ack  bool
	}{
		{name: "a swap of names", ack: true, sql: []string{swapColumns}},
		{name: "several transactions", sql: replaceColumn("tasks", "team", "bigint")},
		{name: "one transaction, on both sides", sql: []string{
			inOne("tasks", "team", "int") + inOne("tasks", "tag", "text") + inOne("teams", "code", "bigint") + inOne("teams", "parent", "bigint")}},
		{name: "drop and add", sql: []string{"ALTER TABLE tasks DROP team", "ALTER TABLE tasks ADD team int DEFAULT 30"}},
	} {
		t.Log(m.name)
		if c.database.Exec(m.sql...); m.ack {
			c.awaitState("team", "paused", "schemas ack")
			c.acts("schemas", "ack", "tasks")
		}
		c.awaitRebuilt(generations)
		c.reach()
		c.runsOn("team", b)
		if generations = c.changeJoins(); t.Failed() {
			return
		}
	}

	c.want(t, 0, "all are right", "verify", "team")
	c.stepDownTo(b)
	c.changeJoins()
}

// TestJoinsAsOfAfterSwap makes a view as of a moment while it is paused, and again when it uses the other column.
func TestJoinsAsOfAfterSwap(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := installJoins(t, clusterOptions{alone: true, more: withArchive, settings: []string{evolve}})
	c.start()
	generations := c.reach()
	remember := func() (moment string, then documents) {
		c.acts("mirror", "checkpoint")
		c.changeJoins()
		moment, then = c.position(), c.postgresDocuments("team")
		c.changeJoins()
		c.acts("mirror", "checkpoint")
		return moment, then
	}
	moment, then := remember()
	c.database.Exec(swapColumns)
	c.awaitState("team", "paused", "schemas ack")
	c.acts("rebuild", "team", "--as-of", moment, "--into", "earlier")
	check(t, differences(t.Context(), then, c.postgresDocuments("earlier")))

	c.acts("schemas", "ack", "tasks")
	c.awaitRebuilt(generations)
	c.changeJoins()
	moment, then = remember()
	c.acts("rebuild", "team", "--as-of", moment, "--into", "later")
	check(t, differences(t.Context(), then, c.postgresDocuments("later")))
}

// TestVerifyFindsDamagedIndex removes all index entries, so that the documents agree with the mirror's wrong answers.
func TestVerifyFindsDamagedIndex(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := installJoins(t, clusterOptions{alone: true})
	c.start()
	c.reach()
	c.nodes[0].stop()
	db, err := pebble.Open(filepath.Join(c.dir, "data", "mirror"), &pebble.Options{ErrorIfNotExists: true})
	check(t, err)
	check(t, db.DeleteRange([]byte("i"), []byte("j"), pebble.Sync))
	check(t, db.Close())
	c.start()
	c.acts("rebuild", "team")
	c.acts("rebuild", "work")

	c.want(t, 3, "the index of public.tasks (lower(tag)) differs from the rows", "verify", "team")
	c.want(t, 3, "no documents were compared", "verify", "work", "--sample", "1")
	c.want(t, 0, "3 different; 3 repaired", "verify", "team", "--repair", "--sample", "1")
	c.want(t, 0, "4 missing", "verify", "work", "--repair", "--against", "source")
	c.compare(joinTruth)
	c.changeJoins()
	c.want(t, 0, "all are right", "verify", "work")
}
