package cdc_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

// acknowledgeAll acknowledges the whole log, and waits until the slot has moved there.
func (s *source) acknowledgeAll(st *stream) {
	s.t.Helper()
	end := s.flushLSN()
	st.caughtUp(end)
	st.reader.Acknowledge(end)
	s.eventuallySlot(confirms(end))
}

func confirms(lsn pglogrepl.LSN) func(*cdc.Slot) error {
	return func(slot *cdc.Slot) error {
		if slot.ConfirmedFlush < lsn {
			return fmt.Errorf("the slot is at %s, want %s", slot.ConfirmedFlush, lsn)
		}
		return nil
	}
}

// The reader is the only connection that the setting matches, so no synchronous commit may end.
func TestSlotAdvancesWithoutConfirmingCommits(t *testing.T) {
	server := devstack.PostgresServer(t, servers.PostgresOptions{
		Settings: map[string]string{"synchronous_commit": "local"},
	})
	s := newSource(t, server.Database(), plainTable)
	s.setup()
	s.Exec(`ALTER SYSTEM SET synchronous_standby_names = '*'`, `SELECT pg_reload_conf()`, `CHECKPOINT`) // the checkpointer applies it
	st := s.follow(cdc.Start{})
	writer, committed := s.Conn(t.Context()), make(chan error, 1)
	go func() {
		_, err := writer.Exec(t.Context(), `SET synchronous_commit = on; INSERT INTO t VALUES (1, 'a')`)
		committed <- err
	}()
	st.transactions(1)
	s.Exec(`SELECT pg_switch_wal()`, `INSERT INTO t VALUES (2, 'b')`, `SELECT pg_switch_wal()`, `INSERT INTO t VALUES (3, 'c')`)
	s.acknowledgeAll(st)
	s.Exec(`INSERT INTO t VALUES (4, 'd')`)
	end := s.flushLSN()
	expect(t, st.caughtUp(end), "[I t {1,a}]", "[I t {2,b}]", "[I t {3,c}]", "[I t {4,d}]")
	if stats := st.reader.Stats(); stats.Reconnects != 0 || !stats.Connected {
		t.Errorf("the advance counts as a lost connection: %+v", stats)
	}
	if use, err := cdc.ReadSlotUse(t.Context(), s.conn, s.cfg.Slot, 0); err != nil || !strings.Contains(fmt.Sprint(use.Holder), "synchronous standby") {
		t.Errorf("the waiting commit is not explained: %+v, %v", use, err)
	}
	var waiting int
	err := s.conn.QueryRow(t.Context(), `SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity WHERE wait_event = 'SyncRep'`).Scan(&waiting)
	if err != nil || waiting != 1 {
		t.Fatalf("%d commits wait for a standby, want 1: %v", waiting, err)
	}
	if err := <-committed; err != nil {
		t.Fatal(err)
	}
	// The server stops only after the reader has confirmed its whole log.
	if err := server.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	if err := server.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
}

func TestStreamSurvivesTheEndOfIdleSessions(t *testing.T) {
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.setup()
	st := s.follow(cdc.Start{})
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	s.acknowledgeAll(st)
	s.Exec(`SELECT pg_terminate_backend(pid, 60000) FROM pg_stat_activity
		WHERE datname = current_database() AND application_name = 'lanternist' AND query LIKE '%synchronous_standby_names%'`,
		`INSERT INTO t VALUES (2, 'b')`)
	s.acknowledgeAll(st)
	if n := st.reader.Stats().Reconnects; n != 0 {
		t.Errorf("%d reconnects", n)
	}
}

// A standby that hangs stays connected, so only its position shows that the server waits for it.
func TestHangingStandbyIsNamed(t *testing.T) {
	testplan.Subject(t, "source/capture")
	primary := devstack.PostgresServer(t, servers.PostgresOptions{Version: "17"})
	standby := primary.Standby(t)
	s := newSource(t, primary.Database(), plainTable)
	s.setup()
	st := s.follow(cdc.Start{})
	s.acknowledgeAll(st)
	heldBy := func(want string) {
		t.Helper()
		devstack.Eventually(t, patience, func() error {
			if stats := st.reader.Stats(); stats.HeldBy != want || stats.BehindSince.IsZero() != (want == "") {
				return fmt.Errorf("%+v, want held by %q", stats, want)
			}
			return nil
		})
	}
	resume := standby.PauseReceiver()
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	heldBy("standby")
	problems := preflight(t, s.cfg).Problems
	if !slices.ContainsFunc(problems, func(p cdc.Problem) bool {
		return strings.Contains(p.What, "slot standby has them, and that standby is behind")
	}) {
		t.Errorf("problems: %+v", problems)
	}
	resume()
	expect(t, st.transactions(1), "[I t {1,a}]")
	heldBy("")

	// The server ends the stream with an error if it shuts down while the standby is away.
	if err := standby.Stop(t.Context()); err != nil {
		t.Fatal(err)
	}
	s.Exec(`INSERT INTO t VALUES (2, 'b')`)
	if err := errors.Join(primary.Stop(t.Context()), primary.Start(t.Context()), standby.Start(t.Context())); err != nil {
		t.Fatal(err)
	}
	expect(t, st.transactions(2), "[I t {1,a}]", "[I t {2,b}]")
}
