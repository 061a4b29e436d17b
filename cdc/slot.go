package cdc

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
)

// plugin is the output plugin that the reader understands.
const plugin = "pgoutput"

// Slot is the state of a replication slot as the server reports it.
type Slot struct {
	Name           string
	Type           string // logical or physical
	Plugin         string
	Database       string
	Temporary      bool
	ActivePID      int // of the server process that uses it; 0 when idle
	RestartLSN     pglogrepl.LSN
	ConfirmedFlush pglogrepl.LSN // everything committed before it was acknowledged
	WALStatus      string        // reserved, extended, unreserved or lost
	Invalidation   string        // why it can never be read again: wal_removed, rows_removed, …; "" while it can
	Failover       bool          // standbys keep a copy of it (Postgres 17)
	Decoded        int64         // transactions read from it since it was created, or the statistics were reset; -1 when not known
	Prepared       bool          // the server sends transactions at PREPARE TRANSACTION, which the reader does not understand
	IdleSince      time.Time     // since when it is unused (Postgres 17); zero when it is in use or that is not known
	ServerFlush    pglogrepl.LSN // how far the server's log is flushed, at the same moment
}

// Lost reports whether the slot can never be read again.
func (s *Slot) Lost() bool { return s.WALStatus == "lost" || s.Invalidation != "" }

// ReadSlot reads the state of a slot. It returns ErrSlotMissing if no slot has this name.
func ReadSlot(ctx context.Context, conn *pgx.Conn, name string) (*Slot, error) {
	s := Slot{Name: name}
	// Columns that not every version has are read through to_jsonb.
	var idleSince *time.Time
	err := conn.QueryRow(ctx, `
		SELECT slot_type, coalesce(plugin, ''), coalesce(database, ''), temporary, coalesce(active_pid, 0),
		       coalesce(restart_lsn, '0/0')::text, coalesce(confirmed_flush_lsn, '0/0')::text, coalesce(wal_status, ''),
		       coalesce(to_jsonb(s) ->> 'invalidation_reason', CASE WHEN (to_jsonb(s) ->> 'conflicting')::bool THEN 'conflicting' END, ''),
		       coalesce((to_jsonb(s) ->> 'failover')::bool, false),
		       coalesce((to_jsonb(s) ->> 'two_phase')::bool, false) AND current_setting('max_prepared_transactions')::int > 0,
		       (to_jsonb(s) ->> 'inactive_since')::timestamptz,
		       CASE WHEN pg_is_in_recovery() THEN coalesce(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_flush_lsn() END::text
		  FROM pg_replication_slots s WHERE slot_name = $1`, name).Scan(
		&s.Type, &s.Plugin, &s.Database, &s.Temporary, &s.ActivePID,
		&s.RestartLSN, &s.ConfirmedFlush, &s.WALStatus, &s.Invalidation, &s.Failover, &s.Prepared, &idleSince, &s.ServerFlush)
	if errors.Is(err, pgx.ErrNoRows) {
		return nil, fmt.Errorf("slot %s: %w", name, ErrSlotMissing)
	}
	if err != nil {
		return nil, fmt.Errorf("read slot %s: %w", name, err)
	}
	if idleSince != nil {
		s.IdleSince = *idleSince
	}
	s.Decoded, err = decodedBy(ctx, conn, name)
	return &s, err
}

// decodedBy returns how many transactions were read from a slot, or -1 if that is not known. The server counts them
// from Postgres 14 on.
func decodedBy(ctx context.Context, conn *pgx.Conn, name string) (n int64, err error) {
	version, err := serverVersion(conn.PgConn())
	if err != nil || version < 140000 {
		return -1, err
	}
	err = conn.QueryRow(ctx, `SELECT CASE WHEN stats_reset IS NULL THEN total_txns ELSE -1 END
		FROM pg_stat_replication_slots WHERE slot_name = $1`, name).Scan(&n)
	if errors.Is(err, pgx.ErrNoRows) {
		return -1, nil
	}
	if err != nil {
		return -1, fmt.Errorf("read statistics of slot %s: %w", name, err)
	}
	return n, nil
}

// usable returns why the slot cannot be followed in this database, or nil. A slot that is in use counts as usable.
func (s *Slot) usable(database string) error {
	switch {
	case s.Type != "logical" || s.Plugin != plugin:
		return fmt.Errorf("slot %s: %w: it is a %s slot with plugin %q, want a logical one with %s", s.Name, ErrSlotUnusable, s.Type, s.Plugin, plugin)
	case s.Database != database:
		return fmt.Errorf("slot %s: %w: it belongs to database %q, not to %q", s.Name, ErrSlotUnusable, s.Database, database)
	case s.Prepared:
		return fmt.Errorf("slot %s: %w: it was created with two_phase = true, so that the server sends transactions when they are prepared and not when they are committed", s.Name, ErrSlotUnusable)
	case s.Lost():
		return fmt.Errorf("slot %s: %w (wal_status %s, %s)", s.Name, ErrSlotLost, s.WALStatus, s.Invalidation)
	}
	return nil
}
