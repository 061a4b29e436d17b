package cdc_test

import (
	"context"
	"errors"
	"fmt"
	"syscall"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/faultproxy"
	"github.com/lanternist/lanternist/test/faults"
	"github.com/lanternist/lanternist/test/testplan"
)

// TestFaultShutdownDuringDelivery stops the server while a delivery waits for its restart.
func TestFaultShutdownDuringDelivery(t *testing.T) {
	testplan.Subject(t, "faults/source")
	faults.Cause(t, faults.Fault{
		ID: "source-shutdown-during-delivery", Area: "Source",
		Fault:   "The source shuts down while a delivery waits for its restart",
		Promise: "The shutdown ends, and the next transaction arrives after the restart.",
		Answer:  "nothing: the reader disconnects, and connects again",
	})
	server := devstack.PostgresServer(t, servers.PostgresOptions{})
	s := newSource(t, server.Database(), plainTable)
	s.cfg.LeaveAtShutdown = true
	s.setup()
	reader, err := cdc.NewReader(s.cfg, &registrar{}, testLog(t))
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	blocked, restarted, ended := make(chan struct{}), make(chan struct{}), make(chan error, 1)
	go func() {
		seen := 0
		ended <- reader.Run(ctx, cdc.Start{}, func(ctx context.Context, d *cdc.Delivery) error {
			if seen += len(d.Transactions); seen > 1 {
				return errStop
			}
			if len(d.Transactions) > 0 {
				close(blocked)
				select {
				case <-restarted:
				case <-ctx.Done():
				}
			}
			return nil
		})
	}()
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	<-blocked
	if err := errors.Join(server.Stop(ctx), server.Start(ctx)); err != nil {
		t.Fatal(err)
	}
	close(restarted)
	s.Exec(`INSERT INTO t VALUES (2, 'b')`)
	if err := <-ended; !errors.Is(err, errStop) {
		t.Fatalf("the reader has not received the next transaction: %v", err)
	}
}

// The server would wait for ever, because wal_sender_timeout is off. Nothing is lost by leaving it.
func TestServerStopsWhileADeliveryBlocks(t *testing.T) {
	testplan.Subject(t, "source/capture")
	for name, c := range map[string]struct {
		rows      int
		misdirect bool // as a load balancer does when the shutdown begins
	}{
		"one row":                      {rows: 1},
		"all buffers are full":         {rows: 20000},
		"new connections go elsewhere": {rows: 1, misdirect: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"wal_sender_timeout": "0"}})
			s := newSource(t, server.Database(), plainTable)
			s.setup()
			proxy, url := faultproxy.ForURL(t, s.cfg.URL)
			s.cfg.URL = url
			st := s.follow(cdc.Start{})
			s.Exec(`INSERT INTO t VALUES (0, 'a')`) // a table's first change needs a session
			s.acknowledgeAll(st)
			release := st.hold()
			defer release()
			s.Exec(fmt.Sprintf(`INSERT INTO t SELECT i, repeat('a', 1500) FROM generate_series(1, %d) i`, c.rows))
			end := s.flushLSN()
			if c.misdirect {
				dead, _ := faultproxy.ForURL(t, url)
				if err := dead.Refuse(); err != nil {
					t.Fatal(err)
				}
				proxy.SetTarget(dead.Address())
			}
			if err := errors.Join(server.Stop(t.Context()), server.Start(t.Context())); err != nil {
				t.Fatal(err)
			}
			proxy.SetTarget(s.conn.PgConn().Conn().RemoteAddr().String())
			release()
			rows := 0
			for _, tx := range st.caughtUp(end)[1:] {
				rows += len(tx.Changes)
			}
			if rows != c.rows {
				t.Errorf("%d rows were delivered, want %d", rows, c.rows)
			}
		})
	}
}

// A smart shutdown refuses new sessions, and lets the old ones commit.
func TestSmartShutdownConfirmsNoCommit(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Settings: map[string]string{"synchronous_commit": "local"}})
	s := newSource(t, server.Database(), plainTable)
	s.setup()
	s.Exec(`ALTER SYSTEM SET synchronous_standby_names = '*'`, `SELECT pg_reload_conf()`, `CHECKPOINT`)
	st, writer := s.follow(cdc.Start{}), s.Conn(t.Context())
	await := func(sql string) (n int) {
		t.Helper()
		devstack.Eventually(t, patience, func() error { return s.conn.QueryRow(t.Context(), sql).Scan(&n) })
		return n
	}
	monitor := await(`SELECT pid FROM pg_stat_activity WHERE application_name = 'lanternist' AND query LIKE '%active_pid = $2%'`)
	if err := syscall.Kill(await(`SELECT split_part(pg_read_file('postmaster.pid'), E'\n', 1)::int`), syscall.SIGTERM); err != nil {
		t.Fatal(err)
	}
	await(`SELECT 1 WHERE pg_read_file('postmaster.pid') LIKE '%stopping%'`)
	await(fmt.Sprintf(`SELECT pg_terminate_backend(%d, 60000)::int`, monitor))
	committed := make(chan error, 1)
	go func() {
		_, err := writer.Exec(t.Context(), `SET synchronous_commit = on; INSERT INTO t VALUES (1, 'a')`)
		committed <- err
	}()
	st.reader.Acknowledge(st.transactions(1)[0].EndLSN)
	await(`SELECT 1 WHERE EXISTS (SELECT FROM t) OR NOT EXISTS (SELECT FROM pg_stat_replication)`)
	if await(`SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`) != 1 {
		t.Error("the reader has confirmed the commit in place of a standby")
	}
	if err := errors.Join(<-committed, server.Stop(t.Context()), server.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
}

// pg_upgrade keeps only a slot that has confirmed the whole log.
func TestFastShutdownConfirmsTheWholeLog(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	server := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	s := newSource(t, server.Database(), plainTable)
	s.setup()
	st := s.follow(cdc.Start{})
	s.Exec(`INSERT INTO t VALUES (0, 'a')`) // a table's first change needs a session
	s.acknowledgeAll(st)
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	end := s.flushLSN()
	stopped := server.Stop(t.Context())
	st.stop()
	if err := errors.Join(stopped, server.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	s.conn = s.Conn(t.Context())
	if err := confirms(end)(s.slot()); err != nil {
		t.Error(err)
	}
}
