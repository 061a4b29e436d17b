package cdc_test

import (
	"context"
	"errors"
	"fmt"
	"testing"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/test/devstack"
)

// holdSlot begins to stream, and then reads nothing, as a stopped process does.
func (s *source) holdSlot() {
	s.t.Helper()
	cfg, err := pgconn.ParseConfig(s.cfg.URL)
	if err != nil {
		s.t.Fatal(err)
	}
	cfg.RuntimeParams["replication"] = "database"
	conn, err := pgconn.ConnectConfig(s.t.Context(), cfg)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { _ = conn.Close(context.Background()) })
	options := pglogrepl.StartReplicationOptions{PluginArgs: []string{"proto_version '1'", fmt.Sprintf("publication_names '%s'", s.cfg.Publication)}}
	if err := pglogrepl.StartReplication(s.t.Context(), conn, s.cfg.Slot, 0, options); err != nil {
		s.t.Fatal(err)
	}
}

func TestTakeSlot(t *testing.T) {
	t.Parallel()
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.setup()
	s.holdSlot()
	holder, replaced := s.slot().ActivePID, errors.New("replaced")
	s.cfg.TakeSlot = func(context.Context) error { return replaced }
	if err := s.runUntilItEnds(cdc.Start{}); !errors.Is(err, replaced) || s.slot().ActivePID != holder {
		t.Fatalf("Run without the lease: %v; the slot has process %d, and had %d", err, s.slot().ActivePID, holder)
	}
	s.cfg.TakeSlot, s.cfg.ApplicationName = func(context.Context) error { return nil }, "node-b"
	st := s.follow(cdc.Start{})
	s.Exec(`INSERT INTO t VALUES (1, 'a')`)
	expect(t, st.transactions(1), "[I t {1,a}]")
	if name := s.value(fmt.Sprint(`SELECT application_name FROM pg_stat_activity WHERE pid = `, s.slot().ActivePID)); name != "node-b" {
		t.Errorf("the slot is read by %q", name)
	}
}
