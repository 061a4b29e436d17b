package cdc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/pgconnect"
)

// takeSlot terminates the connection that holds the slot, if Config.TakeSlot allows it. It returns only errors of
// Config.TakeSlot. After any other error the reader waits for the slot, and tries again.
//
// The connection is identified before Config.TakeSlot is called. A successor connects after this process has lost the
// right to read. So even a process that is paused between the two steps cannot terminate a successor's connection.
func (r *Reader) takeSlot(ctx context.Context) error {
	if r.cfg.TakeSlot == nil {
		return nil
	}
	conn, err := Connect(ctx, r.cfg)
	if err != nil {
		r.log.Warn("connection that holds the slot not found", "slot", r.cfg.Slot, "error", err)
		return nil
	}
	defer closeConn(conn.PgConn())
	holder, found, err := findSlotSession(ctx, conn, r.cfg)
	if err != nil {
		r.log.Warn("connection that holds the slot not found", "slot", r.cfg.Slot, "error", err)
	}
	if !found {
		return nil
	}
	if err := r.cfg.TakeSlot(ctx); err != nil {
		return fmt.Errorf("take slot %s: %w", r.cfg.Slot, err)
	}
	if err := holder.terminate(ctx, conn, r.cfg); err != nil {
		r.log.Warn("connection that holds the slot not terminated", "slot", r.cfg.Slot, "pid", holder.pid, "error", err,
			"hint", "let all nodes connect as the same user, or grant pg_signal_backend to this one")
		return nil
	}
	r.log.Info("connection that held the slot terminated", "slot", r.cfg.Slot, "pid", holder.pid)
	return nil
}

// slotSession identifies the session that holds a slot. The server may use a process id again.
type slotSession struct {
	pid     int
	started *time.Time // nil if the server hides it
}

// findSlotSession reports false if no session holds the slot.
func findSlotSession(ctx context.Context, conn *pgx.Conn, cfg Config) (r slotSession, found bool, err error) {
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout)
	defer cancel()
	err = pgconnect.AsLogin(ctx, conn, func() error {
		return conn.QueryRow(ctx, `SELECT a.pid, a.backend_start FROM pg_replication_slots s JOIN pg_stat_activity a ON a.pid = s.active_pid
		WHERE s.slot_name = $1 AND s.database = current_database()`, cfg.Slot).Scan(&r.pid, &r.started)
	})
	if errors.Is(err, pgx.ErrNoRows) {
		return r, false, nil
	}
	return r, err == nil, err
}

// terminate terminates the session if it still holds the slot.
func (r slotSession) terminate(ctx context.Context, conn *pgx.Conn, cfg Config) error {
	ctx, cancel := context.WithTimeout(ctx, cfg.ConnectTimeout)
	defer cancel()
	return pgconnect.AsLogin(ctx, conn, func() error {
		_, err := conn.Exec(ctx, `SELECT pg_terminate_backend(a.pid) FROM pg_replication_slots s JOIN pg_stat_activity a ON a.pid = s.active_pid
		WHERE s.slot_name = $1 AND a.pid = $2 AND a.backend_start IS NOT DISTINCT FROM $3`, cfg.Slot, r.pid, r.started)
		return err
	})
}
