package postgres

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestReaderThatLeavesAffectsNoOther(t *testing.T) {
	l := liveWith(t, tableView(t, "id integer, name text", "fields: {name: }\npostgres: {}"))
	l.client.cfg.Circuit = sink.NewCircuit(sink.CircuitConfig{Failures: 1})
	sleepers := func(want int) {
		t.Helper()
		devstack.Eventually(t, time.Minute, func() error {
			var got int
			err := l.client.pool.QueryRow(t.Context(),
				`SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND wait_event = 'PgSleep'`).Scan(&got)
			if err == nil && got != want {
				return errors.New("the statement has not begun, or not ended")
			}
			return err
		})
	}
	read := func(ctx context.Context, sql string) error {
		return l.read(ctx, "read", func(ctx context.Context, _ *record) error {
			_, err := l.client.pool.Exec(ctx, sql)
			return err
		})
	}
	ctx, leave := context.WithCancel(t.Context())
	defer leave()
	left := make(chan error, 1)
	go func() { left <- read(ctx, `SELECT pg_sleep(600)`) }()
	sleepers(1)
	leave()
	if err := <-left; !errors.Is(err, context.Canceled) {
		t.Errorf("the reader that left got %v", err)
	}
	succeeds(t, read(t.Context(), `SELECT 1`))
	sleepers(0)
}
