package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/testplan"
)

// crewRedesign replaces berths and chores by three tables, and moves the sailor to the other crew.
const crewRedesign = `
CREATE TABLE hires (sailor uuid, crew bigint, active bool DEFAULT true, PRIMARY KEY (sailor, crew));
CREATE TABLE tasks (id int PRIMARY KEY, kind text, title text);
CREATE TABLE duties (task int PRIMARY KEY, crew bigint);
INSERT INTO hires SELECT sailor, crew - 1 FROM berths;
INSERT INTO tasks SELECT id, kind, 'redesigned' FROM chores;
INSERT INTO duties SELECT id, crew FROM chores;`

const (
	dropOldCrews   = "DROP TABLE berths, chores"
	renameOldCrews = "ALTER TABLE berths RENAME TO old_berths; ALTER TABLE chores RENAME TO old_chores"
)

var redesignedChore = strings.NewReplacer("from: chores", "from: tasks", "crew: ,", "crew: {one: duties, on: {task: id}, value: crew},").Replace(choreView)

func (in *installation) putRedesign() {
	in.edit("public.*", "public.sailors, public.hires, public.tasks, public.duties")
	in.put("sailor", strings.ReplaceAll(sailorView, "many: berths", "many: hires"))
	in.put("chore", redesignedChore)
	in.put("duty", "view: duty\nfrom: duties\nfields: [crew]\npostgres:\n")
}

// keepReading writes, and reads as an end user through some nodes, until stop is called. Every read must succeed.
func keepReading(c *claimant, nodes ...*installation) (stop func()) {
	t := nodes[0].t
	for _, n := range nodes {
		n.awaitViewAnswers(c.key, http.StatusOK, `"total":1,`, "chore/search")
	}
	ctx, cancel := context.WithCancel(t.Context())
	conn := nodes[0].database.Conn(ctx)
	var traffic errgroup.Group
	traffic.Go(func() (err error) {
		for err == nil && backoff.Sleep(ctx, 20*time.Millisecond) == nil {
			_, err = conn.Exec(t.Context(), `DO $$ BEGIN UPDATE chores SET title = title;
				EXCEPTION WHEN undefined_table THEN UPDATE tasks SET title = title; END $$`)
			for _, n := range nodes {
				err = errors.Join(err, n.viewAnswers(c.key, http.StatusOK, `"total":1,`, "chore/search"), n.viewAnswers(c.key, http.StatusOK, "", "chore?kind=any"))
			}
		}
		return err
	})
	return func() {
		t.Helper()
		cancel()
		check(t, traffic.Wait())
	}
}

// redesignCrews runs the migration, and applies the files.
func (in *installation) redesignCrews(c *claimant, last string) {
	in.t.Helper()
	in.database.Exec(crewRedesign + last)
	in.applyRedesign(c)
}

// applyRedesign applies the files. The next answer must have the new claims and the new document.
func (in *installation) applyRedesign(c *claimant) {
	in.t.Helper()
	in.want(in.t, 0, "Done", "apply", "--wait")
	check(in.t, in.viewAnswers(c.key, http.StatusOK, `{"id":2,"crew":9007199254740992,"kind":"any","title":"redesigned"}`, "chore/search"))
	in.awaitViewAnswers(in.credential, http.StatusOK, "crew", "duty/1")
	in.want(in.t, 0, "are as configured", "apply", "--dry-run")
}

func TestRedesignUnderTraffic(t *testing.T) {
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	stop := keepReading(c, in)
	in.putRedesign()
	in.want(t, 2, "public.hires does not exist; if a migration is still to run, use `lanternist apply --prepare`", "apply")
	in.want(t, 0, "prepared as soon as its file fits", "apply", "--prepare", "--wait")
	in.want(t, 0, "duty: waiting", "status")
	in.choresAfter("ALTER TABLE chores RENAME kind TO sort; UPDATE chores SET title = 'still served'", c, http.StatusOK, "still served")
	in.choresAfter("ALTER TABLE chores RENAME sort TO kind", c, http.StatusOK, "still served")
	in.redesignCrews(c, dropOldCrews+"; CREATE TABLE berths (crew bigint, sailor uuid PRIMARY KEY)") // the old view would fit it
	stop()
	d.stop()
}

func TestRedesignAfterARestart(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.putRedesign()
	for range 2 {
		d.stop()
		d = in.start()
		d.ready()
	}
	stop := keepReading(c, in)
	in.redesignCrews(c, renameOldCrews)
	stop()
	d.stop()
}

func TestRedesignInACluster(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	user := newSailor()
	c := startCrewCluster(t, user, "chore")
	a, b := c.nodes[0], c.nodes[1]
	b.choresAfter(hireSailor, user, http.StatusOK, `"total":1,`)
	stop := keepReading(user, a.installation, b.installation)
	a.putRedesign()
	b.putRedesign()
	b.want(t, 0, "prepared as soon as its file fits", "apply", "--prepare", "--wait")
	b.redesignCrews(user, dropOldCrews)
	stop()
}

// The migration comes first, and nothing was prepared. End users keep their last claims until the switch.
func TestRedesignAfterItsMigration(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	stop := keepReading(c, in)
	in.database.Exec(crewRedesign + dropOldCrews)
	in.awaitState("sailor", "paused", "no longer exists")
	in.putRedesign()
	in.applyRedesign(c)
	stop()
	d.stop()
}

// The migration comes first. The last claims hold for access.max_staleness, and never for a newer token.
func TestClaimsOfDroppedTable(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	c, saved := newSailor(), filepath.Join(t.TempDir(), "before.json")
	in, d := startCrews(t, c)
	in.want(t, 0, "", "check", "--schema-only", "--save", saved)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.database.Exec(crewRedesign + "DROP TABLE berths")
	in.awaitState("sailor", "paused", "no longer exists")
	check(t, in.viewAnswers(c.key, http.StatusOK, "public", chorePaths...))
	check(t, in.viewAnswers(c.key, http.StatusGatewayTimeout, "", "chore/1?wait=100ms&after="+in.position()))
	in.want(t, 2, "they may get 503 for every view", "check", "--schema-only", "--before", saved)
	in.edit("access:\n", "access:\n  max_staleness: 5s\n")
	in.want(t, 0, "stays paused", "apply", "--wait")
	in.awaitViewAnswers(c.key, http.StatusServiceUnavailable, noClaims, chorePaths...)
	d.stop()
}

func TestPausedViewBlocksNoOther(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", followedTables, followedView, "public.brands", "public.items")
	f.database.Exec("ALTER TABLE items DROP brand_id")
	f.put("w", "view: w\nfrom: spare\nfields: [id]\npostgres:\n")
	f.want(t, 2, "add the table to source.tables", "apply")
	f.put("w", "view: w\nfrom: brands\nfields: [name]\npostgres:\n")
	f.want(t, 0, "stays paused", "apply", "--wait")
	check(t, f.installation.shows("/v1/views/w/1", `"x"`))
	f.database.Exec("ALTER TABLE items ADD brand_id int DEFAULT 1, ALTER b TYPE text")
	f.write("v.sql", []byte("SELECT id AS _id, a, b, 'x' AS brand FROM items"))
	f.shows("1", `"b":"2","brand":"x"`)
	f.database.Exec("ALTER TABLE items ALTER a TYPE text")
	f.want(t, 0, "all are right", "verify", "v", "--query", filepath.Join(f.dir, "v.sql")) // it waits for the rebuild
	f.d.stop()
}

// A view whose values compare by other rules is not current while its corrected generation is refused.
func TestRefusedCorrectionPauses(t *testing.T) {
	testplan.Subject(t, "migrations/tables")
	t.Parallel()
	f := startFollowing(t, "follow", `CREATE EXTENSION citext; CREATE DOMAIN nick AS citext;
		CREATE TABLE people (id int PRIMARY KEY, name text); INSERT INTO people VALUES (1, 'a'), (2, 'A')`,
		"view: v\nfrom: people\nfields: {same: {many: people, on: {name: name}, value: id}, n: {cel: 1 / (2 - size(doc.same))}}\npostgres:\n", "public.*")
	f.database.Exec("ALTER TABLE people ALTER name TYPE nick")
	f.awaitState("v", "paused", "the corrected generation was not promoted")
	f.want(t, 1, "is paused", "verify", "v")
	f.database.Exec("UPDATE people SET name = 'b' WHERE id = 2")
	f.want(t, 0, "", "apply", "--wait")
	f.shows("2", `{"same":[2],"n":1}`)
	f.d.stop()
}

func TestApplyChangesExclusions(t *testing.T) {
	t.Parallel()
	before, after := rand.Text(), rand.Text()
	f := startFollowing(t, "follow", followedTables+fmt.Sprintf(`; ALTER TABLE items ADD pin text; UPDATE items SET pin = '%s';
		ALTER TABLE spare ADD pin text; INSERT INTO spare VALUES (1, '%s')`, before, after), followedView, "public.brands", "public.items")
	f.edit("public.brands", "public.brands, public.spare")
	f.setInSource("exclude_columns: [public.items.a]")
	f.want(t, 2, "take it out of the view", "apply")
	f.edit("public.items.a", "public.items.pin, public.spare.pin")
	f.want(t, 0, "+ public.items.pin  excluded", "apply", "--wait")
	f.database.Exec("UPDATE items SET a = 5, pin = '" + after + "'")
	f.shows("1", `"a":5`)

	f.database.Exec("ALTER TABLE spare DROP pin")
	f.edit(", public.spare.pin", "")
	var reading errgroup.Group
	conn, xid := f.database.Conn(t.Context()), ""
	tx, err := conn.Begin(t.Context())
	check(t, err)
	check(t, tx.QueryRow(t.Context(), "UPDATE items SET b = 9 RETURNING pg_current_xact_id()::text").Scan(&xid))
	reading.Go(func() error { return f.viewAnswers("", http.StatusOK, `"b":9`, "v/1?wait=30s&after=xid:"+xid) })
	f.want(t, 0, "no longer excluded", "apply", "--wait")
	check(t, errors.Join(tx.Commit(t.Context()), reading.Wait()))
	f.want(t, 0, "Nothing to do", "apply")
	f.shows("1", `"a":5`)
	f.wantGeneration(1)
	f.d.stop()
	if files := append(filesWith(t, filepath.Join(f.dir, "data", "mirror"), before), filesWith(t, f.dir, after)...); len(files) > 0 {
		t.Errorf("an excluded value is in %v", files)
	}
}

func TestClusterAppliesExclusions(t *testing.T) {
	testplan.Subject(t, "cluster/nodes")
	t.Parallel()
	user, secret := newSailor(), rand.Text()
	c := startCrewCluster(t, user, "chore")
	b := c.nodes[1]
	b.choresAfter(hireSailor+"; ALTER TABLE chores ADD pin text", user, http.StatusOK, `"total":1,`)
	for _, n := range c.nodes {
		n.setInSource("exclude_columns: [public.chores.pin]")
	}
	b.want(t, 0, "Done", "apply", "--wait")
	c.database.Exec("UPDATE chores SET title = 'locked', pin = '" + secret + "'")
	c.runsOn("chore", b)
	b.awaitViewAnswers(user.key, http.StatusOK, "locked", chorePaths...)
	for _, n := range c.nodes {
		n.kill()
		if files := filesWith(t, n.dir, secret); len(files) > 0 {
			t.Errorf("an excluded value is in %v", files)
		}
	}
}
