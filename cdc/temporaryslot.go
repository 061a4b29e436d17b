package cdc

import (
	"context"
	"fmt"
	"sync/atomic"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// TemporarySlot passes the connection of a temporary slot from Setup to a Reader. Only that connection can read the
// slot, and the server drops the slot when it ends. The Reader then returns ErrSlotMissing. The zero value is ready
// for use.
type TemporarySlot struct {
	unread atomic.Pointer[slotConn]
}

type slotConn struct {
	conn *pgconn.PgConn
	wire *wire
}

// Close drops the slot unless a Reader has taken it.
func (t *TemporarySlot) Close() {
	if c := t.unread.Swap(nil); c != nil {
		closeConn(c.conn)
	}
}

func (t *TemporarySlot) create(ctx context.Context, cfg Config) (newSlot, error) {
	conn, wire, err := connectReplication(ctx, cfg)
	if err != nil {
		return newSlot{}, err
	}
	slot, err := createSlot(ctx, cfg, conn, cfg.Slot, pglogrepl.CreateReplicationSlotOptions{
		Temporary: true, Mode: pglogrepl.LogicalReplication, SnapshotAction: "NOEXPORT_SNAPSHOT",
	})
	if err != nil {
		closeConn(conn)
		return newSlot{}, err
	}
	t.unread.Store(&slotConn{conn, wire})
	return slot, nil
}

// connectStream returns a connection that can read the slot.
func connectStream(ctx context.Context, cfg Config) (*pgconn.PgConn, *wire, error) {
	if cfg.Temporary == nil {
		return connectReplication(ctx, cfg)
	}
	c := cfg.Temporary.unread.Swap(nil)
	if c == nil {
		return nil, nil, fmt.Errorf("the connection of the temporary slot has ended: %w", ErrSlotMissing)
	}
	return c.conn, c.wire, nil
}
