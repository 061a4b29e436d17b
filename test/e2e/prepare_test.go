package e2e

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"syscall"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// The three migrations of a release that replaces crews by ships. The ship of each crew gets the id of the other crew.
const (
	addShips  = "CREATE TABLE hands (sailor uuid, ship bigint, pin text, PRIMARY KEY (sailor, ship)); ALTER TABLE chores ADD ship bigint"
	fillShips = "INSERT INTO hands SELECT sailor, crew # 1 FROM berths; UPDATE chores SET ship = crew # 1"
	dropCrews = "DROP TABLE berths; ALTER TABLE chores DROP crew"

	shipSailor = "view: sailor\nfrom: sailors\ncache: {}\nfields: {role: , ships: {many: hands, on: {sailor: id}, value: ship}}\n"
	shipChore  = "view: chore\nfrom: chores\nfields: {id: , ship: , kind: , title: }\ncache: {lookups: [kind]}\npostgres:\n" +
		"access: [{rule: hand, rows: {ship: user.ships}, fields: all}]\n"
	handView = "view: hand\nfrom: hands\nfields: [ship]\npostgres:\n"
)

// putShips writes the files of that release, with other rules and claims.
func (in *installation) putShips() {
	in.edit("claims: [role, crews, berths]", "claims: [role, ships]")
	in.put("sailor", shipSailor)
	in.put("chore", shipChore)
	in.put("hand", handView)
}

// putShipsAsCrews writes files in which rules and claims keep their texts, and mean ships.
func (in *installation) putShipsAsCrews() {
	in.put("sailor", strings.Replace(sailorView, "many: berths, on: {sailor: id}, value: crew", "many: hands, on: {sailor: id}, value: ship", 1))
	in.put("chore", strings.Replace(choreView, "crew: ,", "crew: {column: ship},", 1))
}

// readOwnChore reads as the sailor through some nodes until stop is called. Each read must get chore 1, and no other.
func readOwnChore(c *claimant, nodes ...*installation) (stop func()) {
	t := nodes[0].t
	ctx, cancel := context.WithCancel(t.Context())
	var readers errgroup.Group
	for _, n := range nodes {
		n.awaitViewAnswers(c.key, http.StatusOK, `{"id":1,`, "chore/search")
		readers.Go(func() (err error) {
			for err == nil && backoff.Sleep(ctx, time.Millisecond) == nil {
				err = errors.Join(n.viewAnswers(c.key, http.StatusOK, `{"id":1,`, chorePaths...), n.viewAnswers(c.key, http.StatusNotFound, "no document", "chore/2"))
			}
			return err
		})
	}
	stop = func() {
		t.Helper()
		cancel()
		check(t, readers.Wait())
	}
	t.Cleanup(func() { cancel(); _ = readers.Wait() }) // stop has reported it
	return stop
}

// awaitOutput waits until a command prints some texts.
func (in *installation) awaitOutput(command string, texts ...string) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error {
		_, out, errs := in.run(strings.Fields(command)...)
		for _, text := range texts {
			if !strings.Contains(out, text) {
				return fmt.Errorf("%s lacks %q:\n%s%s", command, text, out, errs)
			}
		}
		return nil
	})
}

// wantLive checks the generations that readers see, by projector.
func (in *installation) wantLive(want map[string]int) {
	in.t.Helper()
	for _, p := range in.status().Projectors {
		if number, ok := want[p.Projector]; ok && p.Generation != number {
			in.t.Errorf("%s has generation %d, want %d", p.Projector, p.Generation, number)
		}
	}
}

func TestPreparedRelease(t *testing.T) {
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	stop := readOwnChore(c, in)
	in.putShips()
	in.want(t, 2, "use `lanternist apply --prepare` before it", "apply")
	in.want(t, 2, "removes and promotes nothing", "apply", "--prepare", "--keep-data")
	in.want(t, 0, "prepared as soon as its file fits", "apply", "--prepare", "--wait")
	in.want(t, 0, `chore: waiting: views/chore.yaml:3: column "ship" is not in public.chores`, "status")

	in.database.Exec(addShips)
	in.awaitOutput("status", "chore: prepared", "hand: prepared", "sailor: prepared")
	in.choresAfter("UPDATE chores SET title = 'old files'", c, http.StatusOK, `"crew":9007199254740993,"kind":"any","title":"old files"`)
	check(t, in.viewAnswers(in.credential, http.StatusNotFound, "there is no view", "hand/search"))
	in.database.Exec(fillShips)
	in.database.Exec(dropCrews)
	in.awaitState("sailor", "paused", "")
	in.awaitState("chore", "paused", "")
	check(t, in.viewAnswers(c.key, http.StatusOK, `"crew":`, chorePaths...))

	in.want(t, 0, "the view is new: prepared", "apply", "--wait")
	check(t, in.viewAnswers(c.key, http.StatusOK, `"ship":9007199254740992`, chorePaths...))
	check(t, in.viewAnswers(in.credential, http.StatusOK, `"total":1,`, "hand/search"))
	stop()
	in.wantLive(map[string]int{"chore.postgres": 2, "chore.cache": 2, "sailor.cache": 2, "hand.postgres": 1})
	if log := d.Log(); strings.Contains(log, "generation abandoned") {
		t.Error("a prepared generation was built twice")
	}
	in.want(t, 0, "are as configured", "apply")
	d.stop()
}

// Only an apply of the old files cancels a preparation.
func TestPreparationEnds(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor+";"+addShips+";"+fillShips, c, http.StatusOK, `"total":1,`)
	const tables = "SELECT count(*) = %d FROM pg_tables WHERE tablename ~ '^_(chore|hand)_[0-9]+$'"
	prepare := func() {
		in.putShipsAsCrews()
		in.put("hand", handView)
		in.want(t, 0, "Prepared, in", "apply", "--prepare", "--wait")
		in.awaitQuery(fmt.Sprintf(tables, 3))
	}
	restore := func() {
		in.put("sailor", sailorView)
		in.put("chore", choreView)
		in.drop("hand")
	}
	stop := readOwnChore(c, in)
	prepare()
	in.want(t, 0, "live now", "rebuild", "chore") // it takes the prepared generation's place for a while
	in.want(t, 0, "", "rebuild", "--retire", "chore")
	in.awaitOutput("status", "chore: prepared")
	restore()
	in.want(t, 0, "this cancels the preparation", "apply", "--wait")
	in.awaitQuery(fmt.Sprintf(tables, 1))
	prepare()
	stop()
	restore()
	d.Kill()
	d = in.start()
	in.awaitOutput("status", "chore: prepared")
	in.want(t, 0, "this cancels the preparation", "apply", "--wait")
	in.awaitQuery(fmt.Sprintf(tables, 1))
	in.awaitViewAnswers(c.key, http.StatusOK, `{"id":1,"crew":9007199254740993`, chorePaths...)
	d.stop()
}

// The column of a claim is dropped, and a lost slot comes between the two commands.
func TestPreparationOutlastsRecovery(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c, secret := newSailor(), rand.Text()
	in, d := startCrews(t, c, "columns: used")
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	in.putShips()
	in.setInSource("exclude_columns: [public.hands.pin if exists, public.sailors.parts]")
	in.want(t, 0, "+ public.hands.pin if exists", "apply", "--prepare", "--wait")
	in.database.Exec(addShips + ";" + fillShips + "; UPDATE hands SET pin = '" + secret + "'")
	in.awaitOutput("status", "chore: prepared", "hand: prepared", "sailor: prepared")
	check(t, d.Signal(syscall.SIGSTOP))
	in.awaitQuery("SELECT count(pg_terminate_backend(active_pid)) = 0 FROM pg_replication_slots WHERE database = current_database()")
	in.database.Exec("SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = current_database()")
	check(t, d.Signal(syscall.SIGCONT))
	in.choresAfter("UPDATE chores SET title = 'recovered'", c, http.StatusOK, `"crew":9007199254740993,"kind":"any","title":"recovered"`)
	in.awaitOutput("status", "chore: prepared", "hand: prepared", "sailor: prepared")
	stop := readOwnChore(c, in)
	in.database.Exec("ALTER TABLE berths DROP active")
	in.awaitState("sailor", "paused", "the claim berths shows it")
	check(t, in.viewAnswers(c.key, http.StatusOK, `"crew":`, chorePaths...))
	stop()
	in.want(t, 0, "+ public.sailors.parts", "apply", "--wait")
	in.awaitViewAnswers(c.key, http.StatusOK, `"ship":9007199254740992`, chorePaths...)
	in.want(t, 0, "are as configured", "apply")
	d.stop()
	if files := filesWith(t, in.dir, secret); len(files) > 0 {
		t.Errorf("an excluded value is in %v", files)
	}
}

func TestPreparedReleaseInACluster(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	user := newSailor()
	c := startCrewCluster(t, user, "chore")
	a, b := c.nodes[0], c.nodes[1]
	b.choresAfter(hireSailor, user, http.StatusOK, `"total":1,`)
	for _, n := range c.nodes {
		n.putShips()
		n.setInSource("exclude_columns: [public.hands.pin if exists]")
	}
	b.want(t, 0, "prepared as soon as its file fits", "apply", "--prepare", "--wait")
	c.database.Exec(addShips)
	c.steady()
	c.stepDownTo(b)
	a.awaitOutput("status", "chore: prepared", "hand: prepared", "sailor: prepared")
	c.stepDownTo(a)
	a.awaitOutput("status", "chore: prepared", "hand: prepared", "sailor: prepared")
	a.want(t, 1, "a deployment is prepared", "step-down", "--to", "b", "--adopt")
	stop := readOwnChore(user, a.installation, b.installation)
	c.database.Exec(fillShips)
	c.database.Exec(dropCrews)
	a.awaitState("chore", "paused", "")
	b.want(t, 0, "Done", "apply", "--wait")
	c.runsOn("chore", b)
	check(t, b.viewAnswers(user.key, http.StatusOK, `"ship":9007199254740992`, chorePaths...))
	stop()
}

// A followed rename, and a field that is no claim, do not concern end users, however long the build takes.
func TestChangesBesideClaims(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	c := newSailor()
	in, d := startCrews(t, c)
	in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
	stop := readOwnChore(c, in)
	in.choresAfter("ALTER TABLE berths RENAME sailor TO person; ALTER TABLE chores RENAME crew TO team", c, http.StatusOK, `"total":1,`)
	in.put("sailor", strings.ReplaceAll(sailorView, "{sailor: id}", "{person: id}")+"  fails: {cel: 1 / (row.parts - 1)}\n")
	in.put("chore", strings.Replace(choreView, "crew: ,", "crew: {column: team}, fails: {cel: 1 / (row.id - 1)},", 1))
	in.want(t, 3, "readers would lose documents", "apply", "--wait")
	check(t, in.viewAnswers(c.key, http.StatusOK, "public", chorePaths...))

	in.put("sailor", strings.ReplaceAll(sailorView, "{sailor: id}", "{person: id}"))
	in.put("chore", strings.Replace(choreView, "crew: ,", "crew: {column: team},", 1))
	in.want(t, 0, "Done", "apply", "--wait")
	in.database.Exec("ALTER TABLE sailors ALTER parts TYPE text")
	in.awaitState("sailor", "paused", "")
	check(t, in.viewAnswers(c.key, http.StatusOK, "public", chorePaths...))
	stop()
	d.stop()
}

// The columns of the ships take the names of those of the crews, so no file of a claim or a rule changes.
func TestColumnsOfClaimsAreReplaced(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	swap := func(table string) string {
		return fmt.Sprintf("ALTER TABLE %s ADD ship bigint; UPDATE %[1]s SET ship = crew # 1; ALTER TABLE %[1]s RENAME crew TO legacy; ALTER TABLE %[1]s RENAME ship TO crew;", table)
	}
	t.Run("prepared", func(t *testing.T) {
		t.Parallel()
		c := newSailor()
		in, _ := startCrews(t, c)
		in.choresAfter(hireSailor, c, http.StatusOK, `"total":1,`)
		stop := readOwnChore(c, in)
		in.put("chore", strings.Replace(choreView, "crew: ,", "crew: , legacy: ,", 1))
		in.want(t, 0, "", "apply", "--prepare", "--wait")
		in.want(t, 2, "if a migration is still to run", "apply", "--wait")
		for table, view := range map[string]string{"berths": "sailor", "chores": "chore"} {
			in.database.Exec(swap(table))
			in.awaitState(view, "paused", "")
		}
		in.awaitOutput("status", "that ends the preparation")
		in.want(t, 0, "", "apply", "--wait")
		check(t, in.viewAnswers(c.key, http.StatusOK, `"crew":9007199254740992,"legacy"`, chorePaths...))
		stop()
	})
	t.Run("unprepared", func(t *testing.T) {
		t.Parallel()
		c := newSailor()
		in, _ := startCrews(t, c)
		in.choresAfter(hireSailor+"; INSERT INTO chores (id, crew, kind) SELECT n, 77, 'other' FROM generate_series(100, 20000) n", c, http.StatusOK, `"total":1,`)
		in.database.Exec(swap("berths") + swap("chores"))
		devstack.Eventually(t, reachWithin, func() error {
			for _, path := range append([]string{"chore/2"}, chorePaths...) {
				if in.viewAnswers(c.key, http.StatusOK, `{"id":2,`, path) == nil {
					t.Fatalf("%s has the chore of another crew", path)
				}
			}
			return in.viewAnswers(c.key, http.StatusOK, `"crew":9007199254740992`, chorePaths...)
		})
	})
}

// With another type, no document would match the filter that is in force.
func TestTypeOfAFilteredFieldChangesDuringPreparation(t *testing.T) {
	testplan.Subject(t, "migrations/deployments")
	t.Parallel()
	in, d := startCrews(t, newSailor())
	d.stop()
	in.edit("access:\n", "events: {consumers: {work: {view: chore, when: \"data.document.title == 'public'\", queue: {}}}}\naccess:\n")
	in.start().ready()
	in.edit("title == 'public'", "title == 1")
	in.want(t, 0, "", "apply", "--prepare", "--wait")
	in.database.Exec("ALTER TABLE chores ALTER title DROP DEFAULT, ALTER title TYPE int USING 1")
	in.awaitOutput("status", "changed the column of the field title")
	in.want(t, 0, "", "apply", "--wait")
	in.database.Exec("UPDATE chores SET kind = 'last' WHERE id = 2")
	queue, err := lanternist.New(lanternist.Config{URL: in.base, Token: in.credential})
	check(t, err)
	devstack.Eventually(t, reachWithin, func() error {
		messages, err := queue.Queue("work").Pull(t.Context(), lanternist.PullOptions{Limit: 100, Wait: time.Second})
		for _, m := range messages {
			if strings.HasSuffix(m.Event.Type, "removed") {
				t.Fatalf("the consumer gets the removal %s", m.Event.Data)
			} else if strings.Contains(string(m.Event.Data), `"kind":"last","title":1`) {
				return nil
			}
		}
		return errors.Join(err, queue.Queue("work").Ack(t.Context(), messages...), errors.New("the last change has not arrived"))
	})
}
