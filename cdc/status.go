package cdc

import (
	"context"
	"encoding/binary"
	"fmt"
	"time"

	"github.com/jackc/pglogrepl"
	"github.com/jackc/pgx/v5/pgconn"
)

// standbyStatus is what the reader reports to the server.
type standbyStatus struct {
	position pglogrepl.LSN
	confirm  bool // move the slot to position
	reply    bool // ask for a keepalive
}

// send sends the status. It does nothing when ctx is done.
//
// Only a flush position moves the slot, but a connection that has reported one can become a synchronous standby at any
// time. So a second message in the same write resets the flush position to zero.
func (s standbyStatus) send(ctx context.Context, conn *pgconn.PgConn, timeout time.Duration) error {
	if err := conn.Conn().SetWriteDeadline(time.Now().Add(timeout)); err != nil {
		return fmt.Errorf("send status: %w", err)
	}
	if ctx.Err() != nil { // checked after the deadline was set, because the code that ends ctx then sets a nearer one
		return nil //nolint:nilerr // nothing is to be sent any more
	}
	var frames []byte
	if s.confirm {
		frames = appendStatus(frames, s.position, s.position, false)
	}
	if err := conn.Frontend().SendUnbufferedEncodedCopyData(appendStatus(frames, s.position, 0, s.reply)); err != nil {
		return fmt.Errorf("send status: %w", err)
	}
	return nil
}

// appendStatus appends the frame of a standby status update. pglogrepl cannot send a flush position of zero beside
// another write position.
func appendStatus(b []byte, position, flush pglogrepl.LSN, reply bool) []byte {
	const length = 4 + 1 + 4*8 + 1
	b = binary.BigEndian.AppendUint32(append(b, frameCopyData), length)
	b = append(b, pglogrepl.StandbyStatusUpdateByteID)
	for _, lsn := range [...]pglogrepl.LSN{position, flush, position} { // written, flushed, applied
		b = binary.BigEndian.AppendUint64(b, uint64(lsn))
	}
	b = binary.BigEndian.AppendUint64(b, uint64(time.Since(microsToTime(0)).Microseconds()))
	if reply {
		return append(b, 1)
	}
	return append(b, 0)
}
