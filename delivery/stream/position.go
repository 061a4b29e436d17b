package stream

import (
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/event"
)

// Position is a place in the journal, given in one of several ways. The zero value is Beginning().
type Position struct {
	kind   positionKind
	offset event.Offset
	lsn    pglogrepl.LSN
	time   time.Time
}

type positionKind uint8

const (
	atBeginning positionKind = iota
	atEnd
	atOffset
	atLSN
	atTime
)

// Beginning returns the position of the first transaction whose first event is still stored.
func Beginning() Position { return Position{} }

// End returns the position of the journal's end at the time when it is resolved.
func End() Position { return Position{kind: atEnd} }

// At returns the position of the transaction that the event with an offset belongs to. 0 is before the first event ever
// stored.
func At(o event.Offset) Position { return Position{kind: atOffset, offset: o} }

// AtLSN returns the position of a commit at an LSN of the source.
func AtLSN(lsn pglogrepl.LSN) Position { return Position{kind: atLSN, lsn: lsn} }

// AtTime returns the position of a commit at a time, by the source's clock, in microseconds.
func AtTime(t time.Time) Position { return Position{kind: atTime, time: t.Truncate(time.Microsecond)} }

// ParsePosition reads an offset (53215233 or 812.1), a position of the source (0/16B3748), a time
// (2026-01-31T12:00:00Z), "beginning" or "end".
func ParsePosition(text string) (Position, error) {
	switch text {
	case "beginning":
		return Beginning(), nil
	case "end":
		return End(), nil
	}
	if o, err := event.ParseOffset(text); err == nil {
		return At(o), nil
	}
	if t, err := time.Parse(time.RFC3339Nano, text); err == nil {
		return AtTime(t), nil
	}
	if lsn, ok := parseLSN(text); ok {
		return AtLSN(lsn), nil
	}
	return Position{}, fmt.Errorf("%q: want an offset such as 53215233 or 812.1, a position such as 0/16B3748, a time such as 2026-01-31T12:00:00Z, beginning or end", text)
}

func parseLSN(text string) (pglogrepl.LSN, bool) {
	high, low, ok := strings.Cut(text, "/")
	h, errHigh := strconv.ParseUint(high, 16, 32)
	l, errLow := strconv.ParseUint(low, 16, 32)
	return pglogrepl.LSN(h<<32 | l), ok && errHigh == nil && errLow == nil
}

// String returns a text that ParsePosition reads.
func (p Position) String() string {
	switch p.kind {
	case atEnd:
		return "end"
	case atOffset:
		return strconv.FormatUint(uint64(p.offset), 10)
	case atLSN:
		return p.lsn.String()
	case atTime:
		return p.time.UTC().Format(time.RFC3339Nano)
	default:
		return "beginning"
	}
}
