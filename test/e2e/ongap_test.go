package e2e

import (
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/harness"
	"github.com/lanternist/lanternist/test/testplan"
)

// gapCluster has the books, and a queue of the outbox letters.
type gapCluster struct{ *testCluster }

func startGapCluster(t *testing.T, o clusterOptions) gapCluster {
	o.tables = []string{"public.letters"}
	o.more = "events: {outbox: [{table: public.letters}], consumers: {work: {types: {letter.*: }, queue: {}}}}\n"
	c := gapCluster{installBooks(t, o)}
	c.database.Exec("CREATE TABLE letters (id serial PRIMARY KEY, type text, aggregateid text DEFAULT 'a', payload jsonb DEFAULT '{}')")
	c.start()
	c.send("waiting")
	c.reach()
	return c
}

func (c gapCluster) send(letter string) {
	c.database.Exec("INSERT INTO letters (type) VALUES ('letter." + letter + "')")
}

// withoutSource calls do while the nodes cannot reach the source.
func (c gapCluster) withoutSource(do func()) {
	for _, n := range c.nodes {
		check(c.t, n.proxies[toSource][0].Refuse())
	}
	do()
	for _, n := range c.nodes {
		check(c.t, n.proxies[toSource][0].Heal())
	}
}

// onIdleSlot calls a function of Postgres with the slot's name, as soon as no session has the slot.
func (c gapCluster) onIdleSlot(call string) {
	conn := c.database.Conn(c.t.Context())
	devstack.Eventually(c.t, reachWithin, func() error {
		_, err := conn.Exec(c.t.Context(), "SELECT "+call, c.slot)
		return err
	})
}

// loseSlot drops the slot, and then changes two books and sends a letter.
func (c gapCluster) loseSlot() {
	c.onIdleSlot("pg_drop_replication_slot($1)")
	c.database.Exec("UPDATE books SET title = title || '!' WHERE id = 2; DELETE FROM books WHERE id = (SELECT max(id) FROM books)")
	c.send("missed")
}

// moveTo makes the nodes' URLs lead to another server.
func (c gapCluster) moveTo(server *devstack.Server) {
	to, err := url.Parse(server.URL())
	check(c.t, err)
	c.database = c.database.Same(server)
	for _, n := range c.nodes {
		n.database = c.database
		for _, path := range []nodePath{toSource, toSinks, toState} {
			if path != toState || c.options.backend == inPostgres {
				n.proxies[path][0].SetTarget(to.Host)
			}
		}
	}
}

// keepReading reads a document from every node until stop is called. Each read must succeed.
func (c gapCluster) keepReading() (stop func()) {
	done := make(chan struct{})
	var readers sync.WaitGroup
	for _, n := range c.nodes {
		readers.Go(func() {
			for pace := time.Tick(5 * time.Millisecond); ; {
				if a, err := n.ask(http.MethodGet, "/v1/views/book/1", nil); err != nil || a.status != http.StatusOK {
					c.t.Errorf("node %s: status %d, %s: %v", n.name, a.status, a.body, err)
					return
				}
				select {
				case <-done:
					return
				case <-pace:
				}
			}
		})
	}
	stop = sync.OnceFunc(func() { close(done); readers.Wait() })
	c.t.Cleanup(stop)
	return stop
}

// awaitOutage waits until the status has a reason, and a next step with some text.
func (c gapCluster) awaitOutage(reason, next string) {
	c.t.Helper()
	devstack.Eventually(c.t, reachWithin, func() error {
		var s wire.Status
		err := c.get("/v1/status", &s)
		if o := s.Source.Outage; o == nil || !slices.Contains(o.Reasons, reason) || !strings.Contains(o.Next, next) || o.Heals != strings.HasPrefix(o.Next, "nothing") {
			return errors.Join(err, fmt.Errorf("the outage is %+v", o))
		}
		return nil
	})
}

// wantEvents takes messages from the queue, and compares their types.
func (c gapCluster) wantEvents(want ...string) {
	c.t.Helper()
	var got []string
	q := c.api().Queue("work")
	devstack.Eventually(c.t, reachWithin, func() error {
		messages, err := q.Pull(c.t.Context(), lanternist.PullOptions{Limit: 1})
		if err == nil && len(messages) > 0 {
			if err = q.Ack(c.t.Context(), messages...); err == nil {
				got = append(got, strings.TrimPrefix(messages[0].Event.Type, "letter."))
			}
		}
		if len(got) < len(want) {
			return errors.Join(err, fmt.Errorf("the queue has delivered only %q", got))
		}
		return nil
	})
	if !slices.Equal(got, want) {
		c.t.Errorf("the queue has delivered %q, want %q", got, want)
	}
}

// awaitCheck waits until the leader has recorded a check of the catalog after all loads so far.
func (c gapCluster) awaitCheck() {
	c.t.Helper()
	c.awaitRows(1, "lanternist_state.control WHERE CASE WHEN key = 'ingest/checked'::bytea THEN convert_from(value, 'UTF8')::pg_lsn >= '"+c.position()+"' END")
}

// wantHealed checks that the views equal the source in their first generations.
func (c gapCluster) wantHealed() {
	c.t.Helper()
	for projector, generation := range c.reach() {
		if generation > 1 {
			c.t.Errorf("%s was built again", projector)
		}
	}
	c.compare(booksTruth)
}

func TestLostSlotIsRecovered(t *testing.T) {
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true})
	c.database.Exec("CREATE TABLE mark AS SELECT 1")
	stop := c.keepReading()
	c.withoutSource(c.loseSlot)
	c.wantHealed()
	stop()
	if written := c.countRows("lanternist_views._book_1 d, mark WHERE d.title IS NOT NULL AND age(d.xmin) < age(mark.xmin)"); written != 1 {
		t.Errorf("%d documents were written, want 1", written)
	}
	c.wantEvents("waiting", "gap", "missed")
}

// A fast shutdown ends all sessions but the stream, which then waits for the reader.
func TestStreamLeavesAFormerPrimary(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	primary := devstack.PostgresServer(t, servers.PostgresOptions{})
	standby := primary.Standby(t)
	c := startGapCluster(t, clusterOptions{alone: true, database: primary.Database(), backend: onJetStream})
	c.awaitRows(1, "pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '"+c.position()+"'")
	standby.Promote()
	former := c.database
	c.moveTo(standby)
	former.Exec(`SELECT pg_terminate_backend(pid) FROM pg_stat_activity
		WHERE backend_type = 'client backend' AND application_name LIKE 'lanternist%' AND pid <> pg_backend_pid()`)
	c.database.Exec("DELETE FROM books WHERE id = 3")
	c.awaitRecovery(1)
	c.reach()
	c.compare(booksTruth)
}

func TestClusterWaitsAtAGap(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{settings: []string{"on_gap: wait"}})
	check(t, c.follower().last.await(harness.CanTakeOver, readyWithin))
	c.want(t, 0, "no gap", "source", "accept-gap")
	c.awaitCheck()
	c.withoutSource(c.loseSlot)
	c.awaitOutage("slot-missing", "accept-gap")
	c.follower().want(t, 2, "slot-missing", "check")
	former, copier := c.leader(), c.follower()
	former.stop()
	former.start().ready()
	stop := c.keepReading()
	c.awaitOutage("slot-missing", "accept-gap")
	c.wantEvents("waiting")
	if a, err := c.ask(http.MethodGet, "/v1/views/book/1", url.Values{"after": {"0/1"}, "wait": {"0s"}}); a.status < http.StatusInternalServerError {
		t.Errorf("a token gets the status %d: %v", a.status, err)
	}
	c.stepDownTo(copier)
	c.awaitOutage("slot-missing", "accept-gap")
	c.follower().want(t, 0, "Accepted", "source", "accept-gap")
	c.wantHealed()
	stop()
	c.wantEvents("gap", "missed")
	if r := c.awaitRecovery(1); !r.Compared || r.Differences != 3 {
		t.Errorf("the recovery is %+v", r)
	}
}

func TestStartWithoutTheSource(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true, settings: []string{"on_gap: wait"}})
	c.nodes[0].stop()
	stopped := time.Now()
	var stop func()
	c.withoutSource(func() {
		c.database.Exec("DELETE FROM books WHERE id = 3")
		c.nodes[0].start().ready()
		c.awaitOutage("source-unavailable", "nothing")
		stop = c.keepReading()
		least := time.Since(stopped).Milliseconds()
		a, err := c.ask(http.MethodGet, "/v1/views/book/3", nil)
		check(t, err)
		if age, err := strconv.ParseInt(a.header.Get("Lanternist-Staleness-Ms"), 10, 64); a.status != http.StatusOK || age < least {
			t.Errorf("status %d and staleness %d, although the daemon stopped %d ms ago: %v", a.status, age, least, err)
		}
		c.wantEvents("waiting")
	})
	c.send("later")
	c.wantHealed()
	stop()
	c.wantEvents("later")
}

func TestKilledRecoveryLosesNothing(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true})
	n := c.nodes[0]
	n.stop()
	c.loseSlot()
	for _, place := range []string{"gap/slot", "gap/journaled", "gap/journaled", "recovery/loaded"} {
		if code := n.startBinary(n.binary, faultpoint.Variable+"="+place).exit(readyWithin); code != -1 {
			t.Fatalf("the daemon ended with %d, it was to be killed at %s", code, place)
		}
	}
	n.start()
	c.wantHealed()
	c.wantEvents("waiting", "gap", "missed")

	// A slot that another reader has moved needs a person.
	n.stop()
	c.send("taken")
	c.onIdleSlot("pg_replication_slot_advance($1, pg_current_wal_lsn())")
	n.want(t, 2, "slot-ahead", "run")
}

// Without the old slot, only the sinks show that the folders are a backup.
func TestBackupDoesNotRevertDocuments(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	w := newWard(t, options{})
	source := proxyTo(t, w.database.URL())
	w.sourceURL(w.database, throughProxy(t, w.database.URL(), source))
	w.begin()
	w.d.stop()
	backup := w.copyOf("")
	w.d = w.start()
	w.meanwhile()
	w.d.ready()
	w.right()
	w.d.stop()
	w.replace("", backup)

	check(t, source.Refuse())
	w.d = w.start()
	w.stopped("parcels.cache", "is an older copy")
	var parcel struct{ State string }
	if err := w.get("/v1/views/parcels/5", &parcel); err != nil || parcel.State != "lost" {
		t.Errorf("the document has the state %q, want lost: %v", parcel.State, err)
	}
	w.database.Exec(`SELECT pg_drop_replication_slot('` + w.slot + `')`)
	check(t, source.Heal())
	w.d.ready()
	w.right()
}

// startOnServer starts a gapCluster whose source has a standby.
func startOnServer(t *testing.T, o clusterOptions) (c gapCluster, primary, standby *devstack.Server) {
	primary = devstack.PostgresServer(t, servers.PostgresOptions{})
	standby = primary.Standby(t)
	o.database = primary.Database()
	return startGapCluster(t, o), primary, standby
}

func TestFailoverThatLosesCommits(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, primary, standby := startOnServer(t, clusterOptions{alone: true, backend: onJetStream})
	at := c.position()
	devstack.Eventually(t, reachWithin, func() error {
		if c.countRows("pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '"+at+"'") == 0 {
			return errors.New("the standby is behind")
		}
		return nil
	})
	check(t, standby.Stop(t.Context()))
	c.database.Exec("INSERT INTO others (content) SELECT i FROM generate_series(1, 50000) i", "DELETE FROM books WHERE id = 5")
	c.send("lost")
	c.moveBooks()
	check(t, primary.Kill())
	check(t, standby.Start(t.Context()))
	standby.Promote()
	c.withoutSource(func() {
		c.moveTo(standby)
		c.database.Exec("UPDATE books SET title = 'new' WHERE id = 2")
		c.send("missed")
	})
	c.wantEvents("waiting", "lost", "gap", "missed")
	c.wantHealed()
	c.moveBooks()
}

func TestSwitchoverWithTheStateInTheSource(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, primary, standby := startOnServer(t, clusterOptions{})
	check(t, primary.Stop(t.Context()))
	standby.Promote()
	c.moveTo(standby)
	c.moveBooks()
	c.send("later")
	c.wantEvents("waiting", "gap", "later")
}

func TestRecoveryLeavesAnotherDatabaseAlone(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true})
	other := devstack.PostgresServer(t, servers.PostgresOptions{})
	admin, err := pgx.Connect(t.Context(), other.URL())
	check(t, err)
	defer admin.Close(t.Context())
	lead := func(to string) {
		u, err := url.Parse(to)
		check(t, err)
		c.withoutSource(func() { c.nodes[0].proxies[toSource][0].SetTarget(u.Host) })
	}
	defer c.keepReading()()
	lead(other.URL())
	c.awaitOutage("source-unavailable", "nothing") // it has another password
	login := c.database.Conn(t.Context()).Config()
	for _, sql := range []string{"CREATE DATABASE " + login.Database, "ALTER ROLE CURRENT_USER PASSWORD '" + login.Password + "'"} {
		_, err := admin.Exec(t.Context(), sql)
		check(t, err)
	}
	c.awaitOutage("source-other-system", "source.url")
	c.want(t, 1, "", "source", "accept-gap") // it lacks the tables
	c.compare(booksTruth)
	lead(c.database.URL())
	c.send("later")
	c.wantHealed()
	c.wantEvents("waiting", "later")
}

func TestFormerPrimaryIsNoRestore(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	former := devstack.PostgresServer(t, servers.PostgresOptions{})
	database := former.Database()
	promoted := former.Standby(t)
	c := gapCluster{installBooks(t, clusterOptions{alone: true, database: database, backend: onJetStream})}
	c.awaitRows(1, "pg_stat_replication WHERE application_name = 'walreceiver' AND flush_lsn >= '"+c.position()+"'")
	promoted.Promote()
	c.moveTo(promoted)
	c.start()
	c.database.Exec("DELETE FROM books WHERE id = 3")
	c.reach()

	// The URL names the former primary first.
	n := c.nodes[0]
	n.stop()
	first, err := url.Parse(former.URL())
	check(t, err)
	n.environment = append(n.environment, "DATABASE_URL="+strings.Replace(c.database.URL(), "@", "@"+first.Host+",", 1))
	n.start()
	c.awaitOutage("source-diverged", "stop the former primary")
	if a, err := c.ask(http.MethodGet, "/v1/views/book/3", nil); a.status != http.StatusNotFound {
		t.Errorf("a deleted book has the status %d: %v", a.status, err)
	}
	check(t, former.Stop(t.Context()))
	c.wantHealed()
	var s wire.Status
	if check(t, c.get("/v1/status", &s)); len(s.Recoveries) > 0 {
		t.Errorf("the recoveries are %+v", s.Recoveries)
	}
}

func TestDroppedPublicationIsAnOutage(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{alone: true})
	stop := c.keepReading()
	c.database.Exec(`DO $$ BEGIN EXECUTE format('DROP PUBLICATION %I', (SELECT pubname FROM pg_publication)); END $$`)
	c.database.Exec("DELETE FROM books WHERE id = 3")
	c.awaitOutage("publication-missing", "accept-gap")
	c.want(t, 0, "Accepted", "source", "accept-gap")
	c.wantHealed()
	stop()
}
