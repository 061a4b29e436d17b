package e2e

import (
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/migrations"
	"github.com/lanternist/lanternist/projectors"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

const tripProcess = `process: trip
start: trip.booked
key: data.id
steps:
  - reserve:
      sql: {function: public.effect, with: {job: key, step: "'reserve'"}}
      undo: none
  - pay:
      emit: {trip.billed: }
      until: {trip.paid: }
      undo: none
`

const tripsSection = `events:
  store: {url: "${DATABASE_URL}", connections: 3}
  outbox: [{table: public.letters}]
  processes: [processes/*.yaml]
  consumers:
    work: {types: {letter.*: }, queue: {}}
    copy: {types: {jobs.*: }, queue: {}, recovered: true}
`

// trips is one daemon with a process whose inputs come from an outbox and from the event store.
type trips struct{ gapCluster }

// startTrips starts the daemon. Trips 98 and 99 are older than the process, and must never start.
func startTrips(t *testing.T, database *devstack.Database, backend string) trips {
	c := trips{gapCluster{installBooks(t, clusterOptions{
		alone: true, database: database, tables: []string{"public.letters", "public.jobs", "lanternist.events"},
		backend: backend, more: tripsSection, files: map[string][]byte{"processes/trip.yaml": []byte(tripProcess)},
	})}}
	_, err := migrations.Apply(t.Context(), c.database.Conn(t.Context()))
	check(t, err)
	c.database.Exec(jobsSchema, "CREATE TABLE letters (id int PRIMARY KEY, type text, aggregateid text DEFAULT 'a', payload jsonb)")
	c.post(98, "trip.booked", 98)
	c.store("trip.booked", 99)
	c.start()
	c.reach()
	c.awaitRows(1, "lanternist.snapshots WHERE stream = 'trip'")
	return c
}

// post inserts a row into the outbox.
func (c trips) post(id int, eventType string, trip int) {
	c.database.Exec(fmt.Sprintf(`INSERT INTO letters (id, type, payload) VALUES (%d, '%s', '{"id": %d}')`, id, eventType, trip))
}

// store appends an event to a stream.
func (c trips) store(eventType string, trip int) {
	c.database.Exec(fmt.Sprintf(`SELECT lanternist.append('desk-%d', -1, '[{"type": "%s", "data": {"id": %[1]d}}]')`, trip, eventType))
}

func (c gapCluster) awaitRows(want int, from string) {
	c.t.Helper()
	conn := c.database.Conn(c.t.Context())
	devstack.Eventually(c.t, reachWithin, func() error {
		var got int
		if err := conn.QueryRow(c.t.Context(), "SELECT count(*) FROM "+from).Scan(&got); err != nil || got != want {
			return errors.Join(err, fmt.Errorf("%d rows in %s, want %d", got, from, want))
		}
		return nil
	})
}

// wantEnded waits until exactly the trips 1 to n have ended, each with one effect.
func (c trips) wantEnded(n int) {
	c.t.Helper()
	c.awaitRows(n, fmt.Sprintf("(SELECT FROM effects WHERE job <= %d GROUP BY job) j", n))
	c.awaitRows(0, "lanternist.instances")
	c.awaitRows(n, "effects")
}

// awaitRecovery returns the recovery with a number when it is done.
func (c gapCluster) awaitRecovery(number int) wire.Recovery {
	c.t.Helper()
	var s wire.Status
	devstack.Eventually(c.t, reachWithin, func() error {
		if err := c.get("/v1/status", &s); err != nil || len(s.Recoveries) != number || s.Recoveries[0].State != wire.RecoveryDone {
			return errors.Join(err, fmt.Errorf("the recoveries are %+v", s.Recoveries))
		}
		return nil
	})
	return s.Recoveries[0]
}

func TestSagasAfterLostCommits(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{})
	standby := primary.Standby(t)
	c := startTrips(t, primary.Database(), onJetStream)

	// The standby gets the inputs of trips 1 and 2, but no decision.
	c.nodes[0].stop()
	c.post(1, "trip.booked", 1)
	c.post(2, "trip.paid", 1)
	c.database.Exec("DELETE FROM letters WHERE id < 3")
	c.store("trip.booked", 2)
	c.awaitRows(1, "pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '"+c.position()+"'")
	check(t, standby.Stop(t.Context()))
	c.nodes[0].start().ready()
	c.post(3, "trip.booked", 50)
	c.store("trip.booked", 51)
	c.post(4, "letter.lost", 0)
	c.store("letter.gone", 0)
	c.awaitRows(4, "effects")
	c.reach()

	check(t, primary.Kill())
	check(t, standby.Start(t.Context()))
	standby.Promote()
	c.withoutSource(func() {
		c.moveTo(standby)
		c.store("trip.paid", 2)
		c.post(4, "letter.same_id", 0)
		c.store("letter.same_version", 0)
		c.post(6, "trip.booked", 3)
		c.post(5, "trip.paid", 3) // the comparison finds it before the start
	})
	c.awaitRecovery(1)
	c.takeUntil("work", "same_id", "same_version")
	c.wantEnded(3)
}

func TestGapWithoutOldRowsRepeatsEvents(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for name, lose := range map[string]func(trips){
		"lost mirror": func(c trips) {
			c.onIdleSlot("pg_drop_replication_slot($1)")
			check(c.t, os.RemoveAll(filepath.Join(c.nodes[0].dir, "data", "mirror")))
		},
		"moved slot": func(c trips) {
			c.onIdleSlot("pg_replication_slot_advance($1, pg_current_wal_lsn())")
			c.want(c.t, 0, "Accepted", "source", "accept-gap")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := startTrips(t, nil, inPostgres)
			c.nodes[0].stop()
			c.post(1, "trip.booked", 1)
			c.store("trip.paid", 1)
			c.post(2, "letter.posted", 0)
			c.store("letter.stored", 0)
			c.database.Exec("INSERT INTO jobs VALUES (1)")
			lose(c)
			c.nodes[0].start()
			if r := c.awaitRecovery(1); r.Compared || !slices.Contains(r.Tables, wire.RecoveredTable{Table: "public.letters", Changes: 3, Repeated: true}) {
				t.Errorf("the recovery is %+v", r)
			}
			c.takeUntil("work", "posted", "stored")
			c.takeUntil("copy", "jobs.truncated", "jobs.created")
			c.wantEnded(1)
		})
	}
}

func TestSagasOutlastTheSource(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startTrips(t, nil, inPostgres)
	n := c.nodes[0]
	n.stop()
	c.withoutSource(func() {
		n.start()
		c.awaitOutage("source-unavailable", "nothing")
		devstack.Eventually(t, reachWithin, func() error {
			var s wire.Status
			err := c.get("/v1/status", &s)
			if !slices.ContainsFunc(s.Projectors, func(p wire.ProjectorStatus) bool {
				return p.Projector == "process.trip" && p.State == projectors.StateRetrying && p.Error != ""
			}) {
				return errors.Join(err, fmt.Errorf("the process is not retrying: %+v", s.Projectors))
			}
			return nil
		})
		c.post(1, "trip.booked", 1)
	})
	c.awaitRows(1, "effects")

	// Another server has a database with the same name and login, and with a timer that is due.
	_, twin := c.emptyTwin()
	login := c.database.Conn(t.Context()).Config()
	address, err := url.Parse(twin)
	check(t, err)
	foreign, err := pgx.Connect(t.Context(), address.String())
	check(t, err)
	defer foreign.Close(t.Context())
	_, err = migrations.Apply(t.Context(), foreign)
	check(t, err)
	_, err = foreign.Exec(t.Context(), "INSERT INTO lanternist.pending (stream, name, kind, target, due, content) VALUES ('trip-7', 'late', 'timer', 'trip', now(), '{}')")
	check(t, err)

	c.withoutSource(func() { n.proxies[toSource][0].SetTarget(address.Host) })
	c.awaitOutage("source-other-system", "source.url")
	if code, stdout, stderr := c.run("processes", "pause", "trip", "--why", "test"); code == 0 || !n.last.AwaitLog(reachWithin, "another database than the recorded source") {
		t.Errorf("a pause exits with %d: %s%s", code, stdout, stderr)
	}
	c.withoutSource(func() { n.proxies[toSource][0].SetTarget(fmt.Sprintf("%s:%d", login.Host, login.Port)) })
	c.store("trip.paid", 1)
	c.wantEnded(1)
	var written bool
	check(t, foreign.QueryRow(t.Context(), `SELECT EXISTS (SELECT FROM lanternist.events UNION ALL SELECT FROM lanternist.snapshots
		UNION ALL SELECT FROM lanternist.pauses)`).Scan(&written))
	if written {
		t.Error("the daemon has written into the other database")
	}
}

func TestRecoveryIsShownByEveryNode(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{})
	check(t, c.follower().last.await(harness.CanTakeOver, readyWithin))
	c.awaitCheck()
	c.withoutSource(c.loseSlot)
	c.awaitRecovery(1)
	former := c.leader()
	former.stop()
	former.start().ready()
	c.awaitRecovery(1)
	for _, n := range c.nodes {
		n.want(t, 0, "3 differences (public.books 2, public.letters 1)", "status")
	}
	if got := c.leader().scrape().largest(t, "lanternist_recovery_differences"); got != 3 {
		t.Errorf("the metric has %v differences", got)
	}
}

func TestNewJournalDoesNotBlockAQueue(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for _, onGap := range []string{"recover", "exit"} {
		t.Run(onGap, func(t *testing.T) {
			c := loseJournalOfQueue(t, "on_gap: "+onGap)
			c.awaitRecovery(1)
			c.send("later")
			c.wantEvents("gap", "gap", "waiting", "later") // the recovery repeats the outbox, after a gap of its table
		})
	}
}

// loseJournalOfQueue deletes the journal while a message is leased, accepts the gap, and starts the daemon again.
func loseJournalOfQueue(t *testing.T, settings ...string) gapCluster {
	c := startGapCluster(t, clusterOptions{alone: true, settings: settings})
	devstack.Eventually(t, reachWithin, func() error {
		if messages, err := c.api().Queue("work").Pull(t.Context(), lanternist.PullOptions{}); len(messages) == 0 {
			return errors.Join(err, errors.New("the queue has no message"))
		}
		return nil
	})
	c.nodes[0].stop()
	c.database.Exec("DROP TABLE lanternist_state.journal_1; DELETE FROM lanternist_state.segments")
	c.want(t, 2, "queue.work: 1 unacknowledged message", "source", "show")
	c.want(t, 0, "queue.work: 1 unacknowledged message", "source", "accept-gap")
	c.nodes[0].start().ready()
	return c
}
