package e2e

import (
	"bytes"
	"errors"
	"fmt"
	"net/url"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	lanternist "github.com/lanternist/lanternist/client"
	"github.com/lanternist/lanternist/internal/faultpoint"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// takeUntil acknowledges the messages of a queue until each wanted type has arrived. It returns all received types in
// order. Types are given without the prefix "letter.".
func (c gapCluster) takeUntil(queue string, want ...string) (got []string) {
	c.t.Helper()
	q := c.api().Queue(queue)
	devstack.Eventually(c.t, reachWithin, func() error {
		messages, err := q.Pull(c.t.Context(), lanternist.PullOptions{Limit: 1})
		if err == nil && len(messages) > 0 {
			got, err = append(got, strings.TrimPrefix(messages[0].Event.Type, "letter.")), q.Ack(c.t.Context(), messages...)
		}
		if slices.ContainsFunc(want, func(name string) bool { return !slices.Contains(got, name) }) {
			return errors.Join(err, fmt.Errorf("the queue has delivered only %q", got))
		}
		return nil
	})
	return got
}

// wantSurvivors checks the queue and the views after a gap. The test sends the letter "missed" during that gap.
func (c gapCluster) wantSurvivors() {
	c.t.Helper()
	if got := c.takeUntil("work", "gap", "missed"); !slices.Equal(got[:2], []string{"waiting", "gap"}) {
		c.t.Errorf("the queue has delivered %q", got)
	}
	c.reach()
	c.compare(booksTruth)
	c.moveBooks()
}

// backUpAndContinue starts a deployment with its state in the source, copies the source, and then changes it.
func backUpAndContinue(t *testing.T, o clusterOptions) (gapCluster, *devstack.Server, devstack.DataCopy) {
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	o.database = server.Database()
	c := startGapCluster(t, o)
	backup := server.Copy()
	c.database.Exec("ALTER TABLE books ADD lost int", "DELETE FROM books WHERE id = 5")
	c.send("lost")
	c.moveBooks()
	return c, server, backup
}

func TestRestoreTakesTheStateBack(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for _, alone := range []bool{true, false} {
		t.Run(fmt.Sprint("alone=", alone), func(t *testing.T) {
			t.Parallel()
			c, server, backup := backUpAndContinue(t, clusterOptions{alone: alone})
			server.Restore(backup, !alone)
			c.send("missed")
			c.wantSurvivors()
		})
	}
}

func TestKilledRewindWaitsForConsent(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c, server, backup := backUpAndContinue(t, clusterOptions{alone: true, settings: []string{"on_gap: wait"}})
	n := c.nodes[0]
	n.stop()
	server.Restore(backup, true)
	c.send("missed")
	for _, place := range []string{"rewind/stored", "rewind/skipped"} {
		if code := n.startBinary(n.binary, faultpoint.Variable+"="+place).exit(readyWithin); code != -1 {
			t.Fatalf("the daemon ended with %d, it was to be killed at %s", code, place)
		}
	}
	n.start()
	c.awaitOutage("state-went-back", "accept-gap")
	c.want(t, 0, "Accepted", "source", "accept-gap")
	c.wantSurvivors()
}

// emptyTwin starts a server with an empty database that has the name and the password of the source.
func (c gapCluster) emptyTwin() (server *devstack.Server, address string) {
	t := c.t
	server = devstack.PostgresServer(t, servers.PostgresOptions{})
	admin, err := pgx.Connect(t.Context(), server.URL())
	check(t, err)
	defer admin.Close(t.Context())
	login := c.database.Conn(t.Context()).Config()
	for _, sql := range []string{"CREATE DATABASE " + login.Database, "ALTER ROLE CURRENT_USER PASSWORD '" + login.Password + "'"} {
		_, err := admin.Exec(t.Context(), sql)
		check(t, err)
	}
	u, err := url.Parse(c.database.Same(server).URL())
	check(t, err)
	u.User = url.UserPassword(login.User, login.Password)
	return server, u.String()
}

func TestJournalContinuesInARestoredDump(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	c := startGapCluster(t, clusterOptions{database: server.Database()})
	c.restoreOwnDump(server)
	c.awaitOutage("state-copied", "accept-gap")
	c.want(t, 0, "Accepted", "source", "accept-gap")
	c.wantSurvivors()
}

// restoreOwnDump replaces the database of the source and the state by its dump, while the nodes run.
func (c gapCluster) restoreOwnDump(server *devstack.Server) {
	t := c.t
	t.Helper()
	dump, err := exec.CommandContext(t.Context(), "pg_dump", "--create", "--clean", c.database.URL()).Output()
	check(t, err)
	drop := "DROP DATABASE " + c.database.Name()
	restore := exec.CommandContext(t.Context(), "psql", "-v", "ON_ERROR_STOP=1", server.URL())
	restore.Stdin = bytes.NewReader(bytes.Replace(dump, []byte(drop), []byte(drop+" WITH (FORCE)"), 1))
	c.withoutSource(func() {
		c.onIdleSlot("pg_drop_replication_slot($1)")
		if out, err := restore.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		c.database.Exec("DELETE FROM books WHERE id = 5")
		c.send("missed")
	})
}

func TestEmptyDatabaseGetsNoState(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	c := startGapCluster(t, clusterOptions{})
	right := c.database
	other, address := c.emptyTwin()
	follower := c.follower()
	leader := c.leader()
	follower.stop()
	lead := func(to string) {
		u, err := url.Parse(to)
		check(t, err)
		for _, n := range c.nodes {
			for _, path := range []nodePath{toSource, toSinks, toState} {
				proxy := n.proxies[path][0]
				proxy.SetTarget(u.Host)
				check(t, errors.Join(proxy.Refuse(), proxy.Heal()))
			}
		}
	}
	lead(other.URL())
	follower.want(t, 2, "without a state", "run")
	if !leader.last.AwaitLog(reachWithin, "heartbeat not acknowledged") {
		t.Fatal("the leader has not noticed the other database")
	}
	lead(right.URL())
	c.send("later")
	c.wantHealed()
	c.takeUntil("work", "waiting", "later")
	conn, err := pgx.Connect(t.Context(), address)
	check(t, err)
	defer conn.Close(t.Context())
	var created []string
	check(t, conn.QueryRow(t.Context(), "SELECT ARRAY (SELECT nspname::text FROM pg_namespace WHERE nspname LIKE 'lanternist%')").Scan(&created))
	if len(created) > 0 {
		t.Errorf("the other database has the schemas %q", created)
	}
}
