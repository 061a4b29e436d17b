package e2e

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"github.com/lanternist/lanternist/test/testplan"
)

const oldChore, newChore = `{"id":1,"crew":9007199254740993`, `{"id":1,"ship":9007199254740992`

// The new files are on the disk from the beginning, and fit before their backfill has run.
func TestStartSwitchesNoRelease(t *testing.T) {
	t.Parallel()
	for _, way := range []string{"prepared", "found by a start"} {
		t.Run(way, func(t *testing.T) {
			t.Parallel()
			c := newSailor()
			in, d := startCrews(t, c)
			in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
			if in.putShips(); way == "prepared" {
				in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
			}
			for _, migration := range []string{"SELECT 1", addShips, fillShips} {
				in.database.Exec(migration)
				d.Kill()
				d = in.start()
				d.ready()
				in.choresAfter("UPDATE chores SET title = md5(title)", c, http.StatusOK, oldChore)
				check(t, in.viewAnswers(in.credential, http.StatusNotFound, "there is no view", "hand/search"))
			}
			in.awaitOutput("status", "after the migrations", "chore: prepared", "hand: prepared")
			in.want(t, 0, "Done", "apply", "--wait")
			check(t, in.viewAnswers(c.key, http.StatusOK, newChore, chorePaths...))
			d.Kill()
			in.start().ready()
			in.awaitViewAnswers(c.key, http.StatusOK, newChore, chorePaths...)
			in.want(t, 0, "are as configured", "apply")
		})
	}
}

func TestStartRevokesKeyDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.putShips()
	in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
	in.edit(fmt.Sprintf("%x", sha256.Sum256([]byte(c.key))), strings.Repeat("ab", sha256.Size))
	d.stop()
	in.start().ready()
	check(t, in.viewAnswers(c.key, http.StatusUnauthorized, "", chorePaths...))
	check(t, in.viewAnswers(in.credential, http.StatusOK, oldChore, "chore/1"))
}

func TestMalformedFileDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	d.stop()
	in.put("hand", "view: [\n")
	in.want(t, 2, "hand.yaml", "run")
	in.drop("hand")
	d = in.start()
	d.ready()
	in.putShips()
	in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
	in.put("chore", "view: [\n")
	d.Kill()
	in.start().ready()
	in.awaitViewAnswers(c.key, http.StatusOK, oldChore, chorePaths...)
}

func TestAllNodesRestartDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	user := newSailor()
	c := startCrewCluster(t, user, "chore")
	b := c.nodes[1]
	b.choresAfter(hireSailor, user, http.StatusOK, `"total":1,`)
	for _, n := range c.nodes {
		n.putShips()
	}
	b.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
	c.database.Exec(addShips)
	for _, n := range c.nodes {
		n.kill()
	}
	c.start()
	for _, n := range c.nodes {
		n.awaitViewAnswers(user.key, http.StatusOK, oldChore, chorePaths...)
	}
	c.database.Exec(fillShips)
	b.want(t, 0, "Done", "apply", "--wait")
	for _, n := range c.nodes {
		n.awaitViewAnswers(user.key, http.StatusOK, newChore, chorePaths...)
	}
}

func TestMisspelledColumnIsNeverAccepted(t *testing.T) {
	t.Parallel()
	const view = "view: v\nfrom: items\nfields: [a]\npostgres:\n"
	f := startFollowing(t, "follow", followedTables, view, "public.*")
	f.put("v", view+"where: row.bb == 0\n")
	f.want(t, 2, "v.yaml:5", "apply", "--wait")
	f.want(t, 2, "apply --prepare", "apply", "--wait")
	f.restart("UPDATE items SET a = 4")
	f.shows("1", `{"a":4}`)
	f.put("v", view+"where: row.b == 0\n")
	f.restart("SELECT 1")
	f.awaitViewAnswers("", http.StatusNotFound, "no document", "v/1")
	f.want(t, 0, "are as configured", "apply")
}

func TestAddedViewWaitsForItsMigration(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	f := startFollowing(t, "follow", followedTables, followedView, "public.*")
	f.put("w", "view: w\nfrom: crates\nfields: [size]\npostgres:\n")
	f.restart("SELECT 1")
	f.awaitOutput("status", "view w is not built until its file fits")
	f.database.Exec("CREATE TABLE crates (id int PRIMARY KEY, size int); INSERT INTO crates VALUES (1, 3)")
	f.awaitViewAnswers("", http.StatusOK, `"size":3`, "w/1")
}

func TestStartDeletesNoView(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", followedTables, followedView, "public.*")
	f.put("w", "view: w\nfrom: brands\nfields: [name]\npostgres:\n")
	f.want(t, 0, "Done", "apply", "--wait")
	file := filepath.Join(f.dir, "views", "v.yaml")
	check(t, os.Rename(file, strings.Replace(file, ".yaml", ".yml", 1)))
	for _, value := range []string{"7", "8"} {
		f.restart("UPDATE items SET a = " + value)
		f.awaitQuery("SELECT bool_and(a = " + value + ") FROM lanternist_views.v")
		f.awaitOutput("status", "no file declares view v")
		check(t, f.viewAnswers("", http.StatusNotFound, "there is no view", "v/1"))
	}
	f.want(t, 2, "v.yml is not read", "apply")
	check(t, os.Rename(strings.Replace(file, ".yaml", ".yml", 1), file))
	f.want(t, 0, "", "apply", "--wait")
	f.shows("1", `"a":8`)
	f.wantGeneration(1)
	f.drop("v")
	f.restart("SELECT 1")
	f.d.ready()
	f.want(t, 0, "Done", "apply", "--wait")
	f.awaitQuery("SELECT to_regclass('lanternist_views.v') IS NULL")
}

// The old definitions no longer fit, so nothing can fill the sink again before the switch.
func TestApplyAfterSinkWasEmptied(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, _ := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.putShips()
	in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
	in.database.Exec(addShips, fillShips, dropCrews)
	in.awaitState("chore", "paused", "")
	in.awaitOutput("status", "chore: prepared", "sailor: prepared")
	options, err := redis.ParseURL(in.cache)
	check(t, err)
	db := redis.NewClient(options)
	defer db.Close()
	keys, err := db.Keys(t.Context(), in.cachePrefix+"*").Result()
	check(t, err)
	check(t, db.Del(t.Context(), keys...).Err())
	in.want(t, 0, "Done", "apply", "--wait")
	in.awaitViewAnswers(c.key, http.StatusOK, newChore, chorePaths...)
}

func TestStartHoldsBackRefusedViews(t *testing.T) {
	t.Parallel()
	f := startFollowing(t, "follow", followedTables, followedView, "public.*")
	const keepsNulls = "where: row.a != 7\n"
	f.put("v", followedView+keepsNulls)
	f.put("w", "view: w\nfrom: items\nfields: [a]\npostgres:\n"+keepsNulls)
	f.restart("UPDATE items SET a = 7")
	f.shows("1", `"a":7`)
	f.awaitOutput("status", "view w is not built until its file fits")
	f.database.Exec("ALTER TABLE items ADD later int; UPDATE items SET a = 8")
	f.shows("1", `"a":8`)
	f.awaitQuery("SELECT to_regclass('lanternist_views.w') IS NULL")
	f.want(t, 2, "null", "apply")
}

func TestFirstStartRefusesSecretKeyInPublication(t *testing.T) {
	t.Parallel()
	in := install(t, options{search: "none", tables: []string{"public.*"}})
	in.put("s", "view: s\nfrom: sessions\nfields: [n]\ncache:\n")
	in.database.Exec("CREATE TABLE sessions (api_key text PRIMARY KEY, n int); CREATE PUBLICATION " + in.slot + " FOR ALL TABLES")
	in.want(t, 2, "public.sessions.api_key looks like a secret", "check")
	if d := in.start(); d.exit(readyWithin) != 2 || !strings.Contains(d.Log(), "public.sessions.api_key looks like a secret") {
		t.Errorf("the start is not refused: %s", d.Log())
	}
}
