package cdc_test

import (
	"errors"
	"fmt"
	"sync"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/test/devstack"
	"github.com/lanternist/lanternist/test/testplan"
)

func TestCopyYieldsToAMigration(t *testing.T) {
	testplan.Subject(t, "source/capture")
	t.Parallel()
	// The rows exceed the buffers of the sockets, so that the server waits for its client.
	s := newSource(t, devstack.Postgres(t), plainTable, `INSERT INTO t SELECT g, repeat('x', 100000) FROM generate_series(1, 400) g`)
	s.cfg.ApplicationName = "copier"
	schema, session := s.catalog("t")[0], s.session()
	migrate := sync.OnceFunc(func() {
		if _, err := s.conn.Exec(t.Context(), `SET lock_timeout = '20s'; ALTER TABLE t ADD n int`); err != nil {
			t.Errorf("migration: %v", err)
		}
	})
	expectYielded(t, session.Copy(t.Context(), schema, cdc.Range{}, func([]row.Row) error { migrate(); return nil }))
	if rows := copyAll(t, session, schema, []cdc.Range{{To: []string{"3"}}}); len(rows) != 2 {
		t.Errorf("the next copy has %d rows", len(rows))
	}
	succeed(t, session.Close())
	devstack.Eventually(t, patience, func() error {
		left := s.value(`SELECT (SELECT count(*) FROM pg_replication_slots WHERE database = current_database()) || ' ' ||
			(SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'copier')`)
		if left != "0 0" {
			return fmt.Errorf("slots and sessions left: %s", left)
		}
		return nil
	})
}

func TestSlotOfAnotherDatabaseIsNotDropped(t *testing.T) {
	t.Parallel()
	s := newSource(t, devstack.Postgres(t), plainTable)
	s.setup()
	staging := s.cfg
	staging.URL = devstack.Postgres(t).URL()
	if err := cdc.DropSlot(t.Context(), staging); !errors.Is(err, cdc.ErrSlotUnusable) {
		t.Errorf("DropSlot: %v", err)
	}
	s.slot()
}
