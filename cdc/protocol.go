package cdc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// fallBackMin is the least time for which a reader keeps to protocol 1. It limits how often the server reads its log
// again if every large transaction causes a fallback. Tests change it.
var fallBackMin = 5 * time.Minute

// blockKiB is the highest logical_decoding_work_mem of a connection that streams.
const blockKiB = 4096

// errStreamAgain ends a connection with protocol 1, so that the next one streams.
var errStreamAgain = errors.New("stream closed to receive open transactions again")

// fallBack ends a connection on which a streamed transaction cannot be held, or might differ from what protocol 1 sends.
// The next connection uses protocol 1. Nothing is lost, because the server sends again what was not delivered.
type fallBack struct{ reason error }

func (f fallBack) Error() string { return f.reason.Error() }

// fallenBack records when a reader fell back to protocol 1. It is zero while the reader may stream.
type fallenBack struct {
	time     time.Time
	received pglogrepl.LSN
}

// over reports whether the fallback has ended, so that the reader should stream again. By then the slot has released
// the log of all transactions that were open at the fallback, and a new connection rereads little.
func (f fallenBack) over(o observation, now time.Time) bool {
	return !f.time.IsZero() && now.Sub(f.time) >= fallBackMin && o.restart > f.received && o.flushed < o.confirmed+advanceBytes
}

// newStreamed returns the holder of a connection's streamed transactions, or nil if it is to use protocol 1.
func (r *Reader) newStreamed(conn *pgconn.PgConn, catalog *pgx.Conn) (*streamed, error) {
	version, err := serverVersion(conn)
	if err != nil || version < 140000 || r.cfg.SpoolBytes == 0 || !r.memory.fallenBack.time.IsZero() {
		return nil, err
	}
	return &streamed{
		to: r.assembler, openSieve: r.openSieve, space: spoolSpace{dir: r.cfg.SpoolDir, limit: r.cfg.SpoolBytes}, open: map[uint32]*streamedTransaction{},
		anyAborted: func(ctx context.Context, xids []uint32) (bool, error) {
			ctx, cancel := context.WithTimeout(ctx, r.cfg.ReceiveTimeout) // the stream waits for it
			defer cancel()
			return anyAborted(ctx, catalog, xids)
		},
	}, nil
}

// limitBlocks makes the server stream after at most blockKiB of changes. The last block is sent after the commit, and
// nothing of its transaction can be applied before it has arrived. Each block also delays the commits of others.
func limitBlocks(ctx context.Context, conn *pgconn.PgConn) error {
	sql := fmt.Sprintf(`SELECT set_config(name, least(setting::int, %d)::text, false) FROM pg_settings WHERE name = 'logical_decoding_work_mem'`, blockKiB)
	if _, err := conn.Exec(ctx, sql).ReadAll(); err != nil {
		return fmt.Errorf("set logical_decoding_work_mem: %w", err)
	}
	return nil
}

// streamError turns an error that the server sent in the stream into a fallBack, if protocol 1 might avoid it. A server
// that streams also decodes changes that are rolled back later, and may fail on those. Any other failure recurs with
// protocol 1.
func (r *Reader) streamError(err *pgconn.PgError) error {
	if r.streamed == nil || strings.HasPrefix(err.Code, "57") { // a shutdown, or a connection that was ended
		return err
	}
	return fallBack{fmt.Errorf("the server has failed: %w", err)}
}

// switchProtocol reports whether a connection has ended because the next one is to use the other protocol.
func (r *Reader) switchProtocol(err error) bool {
	if f, ok := errors.AsType[fallBack](err); ok {
		r.log.Warn("spool suspended; large transactions are received after their commit", "slot", r.cfg.Slot, "reason", f.reason)
		r.memory.fallenBack = fallenBack{time.Now(), pglogrepl.LSN(r.received.Load())}
		return true
	}
	if errors.Is(err, errStreamAgain) {
		r.log.Info("spool resumed", "slot", r.cfg.Slot)
		r.memory.fallenBack = fallenBack{}
		return true
	}
	return false
}
