package sqlvalue

import (
	"fmt"
	"math"
	"strings"
)

// The lengths of units, in microseconds.
const (
	second = 1_000_000
	minute = 60 * second
	hour   = 60 * minute
	day    = 24 * hour
)

const daysInMonth = 30

// Interval is a value of the type interval.
type Interval struct{ Months, Days, Microseconds int64 }

// The infinite intervals of Postgres 17 and later.
var (
	Infinity         = Interval{math.MaxInt32, math.MaxInt32, math.MaxInt64}
	NegativeInfinity = Interval{math.MinInt32, math.MinInt32, math.MinInt64}
)

// String returns the interval as Postgres writes it with the IntervalStyle postgres.
func (i Interval) String() string {
	switch i {
	case Infinity:
		return "infinity"
	case NegativeInfinity:
		return "-infinity"
	}
	var parts []string
	plus := "" // a positive part shows its sign after a negative one
	for _, part := range []struct {
		n    int64
		unit string
	}{{i.Months / 12, "year"}, {i.Months % 12, "mon"}, {i.Days, "day"}} {
		if part.n == 0 {
			continue
		}
		if part.n != 1 {
			part.unit += "s"
		}
		if part.n < 0 {
			parts, plus = append(parts, fmt.Sprintf("%d %s", part.n, part.unit)), "+"
		} else {
			parts, plus = append(parts, fmt.Sprintf("%s%d %s", plus, part.n, part.unit)), ""
		}
	}
	switch {
	case i.Microseconds < 0:
		parts = append(parts, "-"+formatClock(-uint64(i.Microseconds)))
	case i.Microseconds > 0 || len(parts) == 0:
		parts = append(parts, plus+formatClock(uint64(i.Microseconds)))
	}
	return strings.Join(parts, " ")
}

// length returns the whole days of the interval, and the rest, which is not negative.
func (i Interval) length() (days, microseconds int64) {
	days, microseconds = i.Months*daysInMonth+i.Days+i.Microseconds/day, i.Microseconds%day
	if microseconds < 0 {
		return days - 1, microseconds + day
	}
	return days, microseconds
}

func appendIntervalKey(dst, text []byte) ([]byte, bool) {
	i, err := ParseInterval(string(text))
	if err != nil {
		return dst, false
	}
	days, microseconds := i.length()
	return appendIntKey(appendIntKey(dst, days), microseconds), true
}

// appendJustified appends an interval as justify_interval returns it. Any other text is appended as it is.
func appendJustified(dst, text []byte) []byte {
	i, err := ParseInterval(string(text))
	if err != nil || i == Infinity || i == NegativeInfinity {
		return append(dst, text...)
	}
	days, microseconds := i.length()
	if days < 0 && microseconds > 0 {
		days, microseconds = days+1, microseconds-day
	}
	return append(dst, Interval{days / daysInMonth, days % daysInMonth, microseconds}.String()...)
}
