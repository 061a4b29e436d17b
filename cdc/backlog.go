package cdc

import (
	"time"

	"github.com/jackc/pglogrepl"
)

const (
	// backlogGrace is how long flushed log may take to arrive before the stream counts as behind.
	backlogGrace = 3 * time.Second
	// backlogMarksMax limits the remembered positions. Beyond it, the stream appears further behind than it is.
	backlogMarksMax = 3600
	// logPageSize is the size of a page of the server's log.
	logPageSize = 8192
)

// backlog measures the age of the oldest log that the server has not sent. Keepalives do not show that age. They carry
// the position that the server has read, and continue while it waits for a standby or decodes a large transaction.
type backlog struct {
	marks []backlogMark // oldest first
}

// backlogMark is a part of the log that was not received. It ends at flushed, and was first seen at seen.
type backlogMark struct {
	flushed pglogrepl.LSN
	seen    time.Time
}

// behind has the fields BehindSince and HeldBy of Stats.
type behind struct {
	since  time.Time
	heldBy string
}

// observe records the end of the server's log and of the stream. It returns since when the stream is behind, or the
// zero time.
func (b *backlog) observe(now time.Time, flushed, received pglogrepl.LSN) time.Time {
	for len(b.marks) > 0 && b.marks[0].flushed <= received {
		b.marks = b.marks[1:]
	}
	switch n := len(b.marks); {
	case flushed <= received, n > 0 && flushed <= b.marks[n-1].flushed:
	case flushed%logPageSize == 0: // usually inside a record, which the server cannot read yet
	case n == backlogMarksMax, n > 0 && now.Sub(b.marks[n-1].seen) < time.Second:
		b.marks[n-1].flushed = flushed
	default:
		b.marks = append(b.marks, backlogMark{flushed, now})
	}
	if len(b.marks) == 0 || now.Sub(b.marks[0].seen) < backlogGrace {
		return time.Time{}
	}
	return b.marks[0].seen
}

// oldest returns the end of the oldest part that was not received, or 0.
func (b *backlog) oldest() pglogrepl.LSN {
	if len(b.marks) == 0 {
		return 0
	}
	return b.marks[0].flushed
}
