package cdc_test

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/internal/servers"
	"github.com/lanternist/lanternist/test/devstack"
)

const twoPartitions = `CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
	CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); CREATE TABLE p2 PARTITION OF p FOR VALUES IN (2)`

// lockedSource returns a source with a transaction that keeps a lock on the second of two partitions. It has a server of
// its own, because that transaction would keep other tests from creating slots.
func lockedSource(t *testing.T) *source {
	s := newSource(t, devstack.PostgresServer(t, servers.PostgresOptions{}).Database(), twoPartitions, plainTable)
	s.setup()
	_, err := s.Conn(t.Context()).Exec(t.Context(), `BEGIN; LOCK TABLE p2`)
	succeed(t, err)
	return s
}

func TestLocksBesideAMigration(t *testing.T) {
	t.Parallel()
	s := lockedSource(t)
	s.value(`SELECT set_config('lock_timeout', '20s', false)`)
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	tables := s.catalog("p", "t")

	t.Run("the catalog is read without locks on partitions", func(t *testing.T) {
		_, err := cdc.LoadCapturedShapes(ctx, s.conn, s.cfg, s.capturedOIDs())
		succeed(t, err)
		_, err = cdc.KeepWritable(ctx, s.conn, s.cfg)
		succeed(t, err)
	})
	t.Run("an estimate gives up", func(t *testing.T) {
		if rows, err := cdc.EstimateRows(ctx, s.cfg, tables); err != nil || rows[0] != -1 || rows[1] != 0 {
			t.Errorf("%v, %v", rows, err)
		}
	})
	// Each of these holds a lock on p1 while it waits for p2.
	planner := s.planner()
	for name, work := range map[string]func() error{
		"the plan of a load yields": func() error { _, err := planner.Ranges(ctx, tables[0], 10); return err },
		"a change of the publication yields": func() error {
			return cdc.ApplyPublication(ctx, s.cfg, &cdc.PublicationPlan{SQL: []string{`ALTER PUBLICATION lanternist ADD TABLE public.p1, public.p2`}})
		},
	} {
		t.Run(name, func(t *testing.T) {
			ended := make(chan error, 1)
			go func() { ended <- work() }()
			devstack.Eventually(t, patience, func() error {
				if s.value(`SELECT count(*)::text FROM pg_locks WHERE NOT granted`) == "0" {
					return errors.New("it does not wait yet")
				}
				return nil
			})
			s.Exec(`INSERT INTO p1 VALUES (1)`, `TRUNCATE p1`)
			expectYielded(t, <-ended)
		})
	}
}

func expectYielded(t *testing.T, err error) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), "to release the lock") || !cdc.Retryable(err) {
		t.Errorf("got %v, want a temporary error that names the lock", err)
	}
}
