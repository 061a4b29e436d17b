package pgconnect

import "github.com/jackc/pglogrepl"

const (
	size           = 8192
	header         = 24
	segmentHeader  = 40 // of the first page of a segment
	segmentSizeMin = 1 << 20
)

// TrimPageHeader returns the beginning of the page for a position just after its header, and any other position as it is.
// The same commits are before both. pg_current_wal_insert_lsn returns such a position after a record has filled a page,
// and the stream of a quiet server never reaches it.
func TrimPageHeader(lsn pglogrepl.LSN) pglogrepl.LSN {
	if lsn > segmentSizeMin && (lsn%size == header || lsn%segmentSizeMin == segmentHeader) { // the log has no segment 0
		return lsn - lsn%size
	}
	return lsn
}
