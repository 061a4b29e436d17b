package postgres

import (
	"errors"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/lanternist/lanternist/projectors/sink"
	"github.com/lanternist/lanternist/test/devstack"
)

func TestFirstPromotionIsNoMissingSQLView(t *testing.T) {
	v, ctx := newChangingView(t), t.Context()
	var log strings.Builder
	v.client.log = slog.New(slog.NewTextHandler(&log, nil))
	v.define("{id: }")
	createdWith(t, v.store, 1, "1", `{"id":1}`)
	conn := v.db.Conn(ctx)
	promotion, err := conn.Begin(ctx)
	if err == nil {
		err = v.store.promote(ctx, conn, 1)
	}
	if err != nil {
		t.Fatal(err)
	}
	repaired := make(chan error, 1)
	go func() {
		err := sink.ErrBlocked
		for errors.Is(err, sink.ErrBlocked) {
			err = v.store.repairSQLView(ctx, func(sink.Info) error { return nil })
		}
		repaired <- err
	}()
	devstack.Eventually(t, time.Minute, func() error {
		return conn.QueryRow(ctx, `SELECT pid FROM pg_locks WHERE NOT granted AND pg_backend_pid() = ANY(pg_blocking_pids(pid))`).Scan(new(int))
	})
	if err := errors.Join(promotion.Commit(ctx), <-repaired); err != nil || strings.Contains(log.String(), "was missing") {
		t.Errorf("beside the first promotion: %v\n%s", err, &log)
	}
	v.db.Exec("DROP VIEW lanternist_views.t")
	if v.maintain(); !strings.Contains(log.String(), "was missing") {
		t.Error("a dropped SQL view is not reported")
	}
}
