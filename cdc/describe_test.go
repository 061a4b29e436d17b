package cdc_test

import (
	"cmp"
	"errors"
	"slices"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

// A commit that waits for its standby is in the stream, but not yet in the catalog.
func TestStreamWaitsUntilAMigrationIsVisible(t *testing.T) {
	server := devstack.PostgresServer(t, servers.PostgresOptions{Version: "15", Settings: map[string]string{"synchronous_commit": "local"}})
	s := newSource(t, server.Database(), `CREATE TABLE t (id int PRIMARY KEY, password text)`)
	s.cfg.ExcludeColumns, s.cfg.Columns = []string{"public.t.password"}, &cdc.ColumnMemory{}
	s.setup()
	s.captured()
	s.Exec(`ALTER SYSTEM SET synchronous_standby_names = 'absent'`, `SELECT pg_reload_conf()`, `CHECKPOINT`) // the checkpointer applies it
	if found := preflight(t, s.cfg).Problems; !slices.ContainsFunc(found, func(p cdc.Problem) bool { return p.Code == "standby-missing" }) {
		t.Errorf("the standby is not named: %v", found)
	}
	st := s.follow(cdc.Start{})
	writer, committed := s.Conn(t.Context()), make(chan error, 1)
	go func() {
		_, err := writer.Exec(t.Context(), `SET synchronous_commit = on;
			ALTER TABLE t RENAME password TO old; ALTER TABLE t ADD password text; INSERT INTO t VALUES (1, 'SECRET', 'SECRET')`)
		committed <- err
	}()
	devstack.Eventually(t, patience, func() error {
		released, err := s.conn.Exec(t.Context(), `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE wait_event = 'SyncRep'
			AND EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE 'WITH locks AS%')`)
		if released.RowsAffected() == 0 {
			return cmp.Or(err, errors.New("the reader does not wait for the commit"))
		}
		return nil
	})
	if err := <-committed; err != nil {
		t.Fatal(err)
	}
	expect(t, st.transactions(1), "[I t {1}]")
}
