package cdc

import (
	"context"
	"fmt"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
)

// AdvanceLog commits a transaction without changes, and returns a position just before its commit. Every earlier
// transaction has committed before that position, and a reader passes it even if nothing else is written. After an error
// the connection must be closed.
func AdvanceLog(ctx context.Context, conn *pgx.Conn) (pglogrepl.LSN, error) {
	ctx, cancel := context.WithTimeout(ctx, catalogTimeout)
	defer cancel()
	// The server flushes a commit at once only if the transaction has written to the log, so this one emits a message.
	// The rollback hides that message from readers. A role that may not emit one waits for wal_writer_delay instead.
	_, err := conn.Exec(ctx, `BEGIN; SET LOCAL synchronous_commit = local; SAVEPOINT s;
		SELECT pg_logical_emit_message(true, 'lanternist', '')`)
	if err != nil && !isRefusal(err) {
		return 0, fmt.Errorf("advance the log: %w", err)
	}
	results, err := conn.PgConn().Exec(ctx, `ROLLBACK TO s; SELECT pg_current_wal_insert_lsn(), pg_current_xact_id(); COMMIT`).ReadAll()
	if err != nil {
		return 0, fmt.Errorf("advance the log: %w", err)
	}
	return pglogrepl.ParseLSN(string(results[1].Rows[0][0]))
}

// paddingBytes is the most that PadLog writes in one transaction.
const paddingBytes = 4 << 20

// PadLog writes to the source's log until the log extends past beyond. It changes no table, and readers of the log do
// not receive the padding.
func PadLog(ctx context.Context, cfg Config, beyond pglogrepl.LSN) error {
	conn, err := Connect(ctx, cfg)
	if err != nil {
		return err
	}
	defer closeConn(conn.PgConn())
	for {
		at, err := AdvanceLog(ctx, conn)
		if err != nil || at > beyond {
			return err
		}
		limited, cancel := context.WithTimeout(ctx, catalogTimeout)
		_, err = conn.Exec(limited, fmt.Sprintf(`BEGIN; SELECT pg_logical_emit_message(true, 'lanternist', repeat(' ', %d)); ROLLBACK`,
			min(uint64(beyond-at), paddingBytes)))
		if cancel(); err != nil {
			return fmt.Errorf("advance the log from %s to %s: %w", at, beyond, err)
		}
	}
}
