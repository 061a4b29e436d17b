package cdc

import (
	"context"
	"errors"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// versionFailover is the first version whose standbys keep copies of logical slots.
const versionFailover = 170000

// createStreamSlot creates the slot that the stream is read from. If the server supports it, a permanent slot
// survives a failover.
func createStreamSlot(ctx context.Context, cfg Config, conn *pgconn.PgConn, version int) (newSlot, error) {
	if cfg.Temporary != nil {
		return cfg.Temporary.create(ctx, cfg)
	}
	if version < versionFailover {
		return createSlot(ctx, cfg, conn, cfg.Slot, pglogrepl.CreateReplicationSlotOptions{
			Mode: pglogrepl.LogicalReplication, SnapshotAction: "NOEXPORT_SNAPSHOT",
		})
	}
	sql := fmt.Sprintf("CREATE_REPLICATION_SLOT %s LOGICAL %s (SNAPSHOT 'nothing', FAILOVER true)", quoteIdentifier(cfg.Slot), plugin)
	return createSlotBy(ctx, cfg, conn, cfg.Slot, func() (pglogrepl.CreateReplicationSlotResult, error) {
		return pglogrepl.ParseCreateReplicationSlot(conn.Exec(context.Background(), sql))
	})
}

// keepForFailover makes standbys keep a copy of a slot that was created without this option, by an older version or by
// hand. A slot that is in use stays as it is, and so does any slot without Config.CreateSlot; Preflight reports it.
func keepForFailover(ctx context.Context, cfg Config, conn *pgconn.PgConn, state *State) error {
	slot := state.Slot
	if state.ServerVersion < versionFailover || slot.Failover || slot.Temporary || slot.ActivePID != 0 || !cfg.CreateSlot {
		return nil
	}
	if _, err := conn.Exec(ctx, alterForFailover(slot.Name)).ReadAll(); err != nil && !isBusy(err) {
		return fmt.Errorf("enable failover for slot %s: %w", slot.Name, err)
	}
	return nil
}

// alterForFailover returns a command for a replication connection, because there is no SQL for it.
func alterForFailover(slot string) string {
	return fmt.Sprintf("ALTER_REPLICATION_SLOT %s (FAILOVER true)", quoteIdentifier(slot))
}

// DropSlot drops the slot, if it exists. The server never sends the changes that the slot has not sent, so call it only
// after the gap was accepted. If the slot is in use, it returns ErrSlotBusy.
func DropSlot(ctx context.Context, cfg Config) error {
	cfg = cfg.withDefaults()
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer closeConn(conn.PgConn())
	var database string
	if err := conn.QueryRow(ctx, `SELECT current_database()`).Scan(&database); err != nil {
		return fmt.Errorf("read database: %w", err)
	}
	slot, err := ReadSlot(ctx, conn, cfg.Slot)
	switch {
	case errors.Is(err, ErrSlotMissing):
		return nil
	case err != nil:
		return err
	case slot.Database != database: // the server would drop it from any database
		return slot.usable(database)
	case slot.ActivePID != 0:
		return fmt.Errorf("slot %s: %w by server process %d: another daemon is reading this slot", slot.Name, ErrSlotBusy, slot.ActivePID)
	}
	if _, err := conn.Exec(ctx, `SELECT pg_drop_replication_slot($1)`, slot.Name); err != nil {
		return fmt.Errorf("drop slot %s: %w", slot.Name, err)
	}
	return nil
}
