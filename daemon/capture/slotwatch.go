package capture

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/cdc"
	"github.com/lanternist/lanternist/httpapi/wire"
)

const (
	// slotLookEvery is how often the server is asked how much log the slot retains.
	slotLookEvery = 5 * time.Second
	// slotHolderAge is how long a transaction must have been open before it is named.
	slotHolderAge = 10 * time.Second
	// slotWarnBytes and slotWarnAge are the limits above which a transaction that holds the slot back is logged.
	slotWarnBytes = 256 << 20
	slotWarnAge   = 10 * time.Minute
)

// slotLimitQuery returns how many bytes a slot may retain, or 0 if there is no limit or the server hides the setting.
const slotLimitQuery = `SELECT greatest(max(setting::bigint), 0) * 1048576 FROM pg_settings WHERE name = 'max_slot_wal_keep_size'`

// slotWatch knows how much log the slot retains on the server, and which transaction is the reason.
type slotWatch struct {
	latest atomic.Pointer[wire.SlotStatus]
}

// run asks the server until ctx ends. It calls guard each time with the connection; guard returns the tables that
// applications cannot write to. A server that does not answer is handled by the reader.
func (w *slotWatch) run(ctx context.Context, source cdc.Config, warn func(*cdc.SlotHolder, uint64), guard func(context.Context, *pgx.Conn) []string) error {
	tick := time.NewTicker(slotLookEvery)
	defer tick.Stop()
	var conn *pgx.Conn
	defer func() { CloseQuietly(conn) }()
	warned := uint32(0)
	for {
		use, err := w.look(ctx, source, &conn, guard)
		switch {
		case ctx.Err() != nil:
			return context.Cause(ctx)
		case err != nil:
			CloseQuietly(conn)
			conn = nil
			if errors.Is(err, cdc.ErrSlotMissing) {
				w.latest.Store(nil)
			}
		default:
			h := use.Holder
			if h != nil && h.XID != warned && use.Retained >= slotWarnBytes && h.Age >= slotWarnAge {
				warned = h.XID
				warn(h, use.Retained)
			}
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-tick.C:
		}
	}
}

// look asks the server once.
func (w *slotWatch) look(ctx context.Context, source cdc.Config, conn **pgx.Conn, guard func(context.Context, *pgx.Conn) []string) (*cdc.SlotUse, error) {
	ctx, cancel := context.WithTimeout(ctx, 2*slotLookEvery)
	defer cancel()
	if *conn == nil {
		c, err := cdc.Connect(ctx, source)
		if err != nil {
			return nil, err
		}
		*conn = c
	}
	use, err := cdc.ReadSlotUse(ctx, *conn, source.Slot, slotHolderAge)
	if err != nil {
		return nil, err
	}
	s := &wire.SlotStatus{Restart: use.RestartLSN.String(), RetainedBytes: use.Retained, WALStatus: use.WALStatus, Seen: time.Now().UTC()}
	if err := (*conn).QueryRow(ctx, slotLimitQuery).Scan(&s.LimitBytes); err != nil {
		return nil, fmt.Errorf("read max_slot_wal_keep_size: %w", err)
	}
	s.Refused = guard(ctx, *conn)
	if h := use.Holder; h != nil {
		s.Holder = &wire.SlotHolder{
			PID: h.PID, Prepared: h.Prepared, XID: h.XID, Database: h.Database, User: h.User, Application: h.Application,
			State: h.State, Seconds: h.Age.Seconds(), Text: h.String(),
		}
	}
	w.latest.Store(s)
	return use, nil
}

// CloseQuietly closes a connection and ignores the error, because the connection is not needed or is broken.
func CloseQuietly(conn *pgx.Conn) {
	if conn == nil {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), 2*time.Second)
	defer cancel()
	_ = conn.Close(ctx) // either way it is gone
}
