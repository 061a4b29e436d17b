//go:build linux

package e2e

import (
	"context"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// standbyNameForms are values of synchronous_standby_names that a standby with the default name satisfies.
var standbyNameForms = []string{
	`*`, `walreceiver`, `ANY 1 (*)`, `FIRST 1 (walreceiver)`, `FIRST 1 (*)`, `1 ("*")`, `Lanternist, walreceiver`,
	`ANY 1 ("lanternist", walreceiver)`,
}

// TestCommitsWaitOnlyForTheStandby changes the setting under a daemon that has connected before the standby.
func TestCommitsWaitOnlyForTheStandby(t *testing.T) {
	testplan.Subject(t, "source/recovery")
	t.Parallel()
	for name, journal := range map[string]string{"folders": "{dir: data/journal}", "source": `{url: "${DATABASE_URL}"}`} {
		t.Run(name, func(t *testing.T) {
			primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "15"})
			standby := primary.Standby(t)
			check(t, standby.Stop(t.Context()))
			in := installStock(t, primary.Database())
			in.edit("{dir: data/journal}", journal)
			in.database.Exec("ALTER DATABASE " + in.database.Name() + " SET wal_sender_timeout = '3s'") // a status each second
			d := in.start()
			d.ready()
			check(t, standby.Start(t.Context()))
			conn := in.database.Conn(t.Context())
			defer in.setOnServer("synchronous_standby_names", "")
			for _, form := range standbyNameForms {
				t.Log(form)
				d.commitWhileStopped(conn, form)
				in.commitWithoutStandby(conn, standby)
				d.reachIn("/v1/views/stock/1", in.position())
			}
			in.setOnServer("synchronous_standby_names", "*")
			in.want(t, 0, "also matches the daemon", "check")
			d.stop()
			d = in.start()
			d.ready()
			in.commitWithoutStandby(conn, standby)
			d.reachIn("/v1/views/stock/1", in.position())
		})
	}
}

// commitWhileStopped sets synchronous_standby_names and commits while the daemon cannot react.
func (d *daemon) commitWhileStopped(conn *pgx.Conn, form string) {
	t := d.in.t
	t.Helper()
	d.signal(syscall.SIGSTOP)
	defer d.signal(syscall.SIGCONT)
	d.in.setOnServer("synchronous_standby_names", form)
	d.in.awaitTrue(conn, `SELECT current_setting('synchronous_standby_names') = $1
		AND EXISTS (SELECT FROM pg_stat_replication WHERE application_name = 'walreceiver' AND sync_state <> 'async')`, form)
	var synchronous string
	check(t, conn.QueryRow(t.Context(), `SELECT string_agg(application_name, ' ') FROM pg_stat_replication WHERE sync_state <> 'async'`).Scan(&synchronous))
	if synchronous != "walreceiver" {
		t.Fatalf("%s: the synchronous standbys are %s", form, synchronous)
	}
	ctx, cancel := context.WithTimeout(t.Context(), reachWithin)
	defer cancel()
	_, err := conn.Exec(ctx, changeStock)
	check(t, err)
}

// commitWithoutStandby checks that a commit outlasts the daemon's status messages, and ends when the standby is back.
func (in *installation) commitWithoutStandby(conn *pgx.Conn, standby *devstack.Server) {
	t := in.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 2*reachWithin)
	defer cancel()
	writer, committed := in.database.Conn(ctx), make(chan error, 1)
	pid := writer.PgConn().PID()
	resume := standby.PauseReceiver()
	go func() {
		_, err := writer.Exec(ctx, changeStock)
		committed <- err
	}()
	defer func() {
		resume()
		check(t, <-committed)
	}()
	in.awaitTrue(conn, `SELECT EXISTS (SELECT FROM pg_stat_activity a, pg_stat_replication r JOIN pg_replication_slots s ON s.active_pid = r.pid
		WHERE a.pid = $1 AND a.wait_event = 'SyncRep' AND s.slot_name = $2 AND r.reply_time > a.query_start + '0.5 s')`, pid, in.slot)
}

// setOnServer changes a setting of the whole server.
func (in *installation) setOnServer(name, value string) {
	in.database.Exec("ALTER SYSTEM SET "+name+" = '"+value+"'", "SELECT pg_reload_conf()")
}

// awaitTrue waits until a query returns true.
func (in *installation) awaitTrue(conn *pgx.Conn, sql string, args ...any) {
	in.t.Helper()
	devstack.Eventually(in.t, reachWithin, func() error {
		var ok bool
		if err := conn.QueryRow(in.t.Context(), sql, args...).Scan(&ok); err != nil || ok {
			return err
		}
		return fmt.Errorf("false for %v: %s", args, sql)
	})
}

// absentStandbyFault stops the standby of synchronized_standby_slots. Both nodes must show that changes are held back.
func absentStandbyFault(t *testing.T) alertFault {
	primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	standby := primary.Standby(t)
	leader, follower := stockNodes(t, primary.Database())
	leader.start().ready()
	follower.start().ready()
	return alertFault{
		in: leader, metric: "lanternist_source_held", shows: valueAbove(0),
		cause: func() {
			check(t, standby.Stop(t.Context()))
			leader.database.Exec(changeStock)
			leader.awaitMetric("lanternist_source_held")
			leader.want(t, 0, "the standby at slot standby has them, and that standby is not connected", "check")
			leader.want(t, 0, "until the standby at slot standby has them", "status")
			for _, in := range []*installation{leader, follower} {
				devstack.Eventually(t, reachWithin, in.showsHeldSource)
			}
		},
		repair: func() { check(t, standby.Start(t.Context())) },
	}
}

// showsHeldSource returns an error unless a read with a token names the standby's slot, and reads are stale although
// that read has asked the source for keepalives.
func (in *installation) showsHeldSource() error {
	a, err := in.ask(http.MethodGet, "/v1/views/stock/1", url.Values{"after": {in.position()}, "wait": {"200ms"}})
	if err != nil {
		return err
	}
	if a.status != http.StatusGatewayTimeout || !strings.Contains(string(a.body), "at slot standby") {
		return fmt.Errorf("with a token: %d %s", a.status, a.body)
	}
	if a, err = in.ask(http.MethodGet, "/v1/views/stock/1", nil); err != nil {
		return err
	}
	millis, err := strconv.Atoi(a.header.Get("Lanternist-Staleness-Ms"))
	if staleness := time.Duration(millis) * time.Millisecond; err == nil && staleness < 5*time.Second {
		return fmt.Errorf("the staleness is only %v", staleness)
	}
	return err
}
