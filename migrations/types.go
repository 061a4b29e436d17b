package migrations

import (
	"context"
	"fmt"
	"slices"

	"github.com/jackc/pgx/v5"
)

// SetEventTypes makes lanternist.append, lanternist.emit and the outbox refuse events of other types than these. An
// empty list allows every type again. It reports whether that changes anything. The migrations must be applied.
func SetEventTypes(ctx context.Context, conn *pgx.Conn, types []string) (changed bool, err error) {
	types = slices.Compact(slices.Sorted(slices.Values(types)))
	current, err := EventTypes(ctx, conn)
	if err != nil || slices.Equal(current, types) {
		return false, err
	}
	if types == nil {
		types = []string{} // nil would be null
	}
	// A batch is one transaction, or a part of the caller's.
	var batch pgx.Batch
	batch.Queue("SELECT set_config('lock_timeout', $1, true)", lockWait)
	batch.Queue("SELECT lanternist.set_event_types($1)", types)
	if err := conn.SendBatch(ctx, &batch).Close(); err != nil {
		return false, fmt.Errorf("set the allowed event types: %w", explainLockWait(err))
	}
	return true, nil
}

// EventTypes returns the event types that may be written, in order. None means that every type may.
func EventTypes(ctx context.Context, conn *pgx.Conn) ([]string, error) {
	rows, _ := conn.Query(ctx, "SELECT type FROM lanternist.event_types ORDER BY type") // CollectRows returns the error
	types, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil {
		return nil, fmt.Errorf("read the event types that may be written: %w", err)
	}
	return types, nil
}
