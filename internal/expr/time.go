package expr

import (
	"fmt"
	"strconv"
	"strings"
	"time"
)

// This file represents all dates and timestamps of Postgres as Go times, for expressions. The infinities are two times
// far beyond Postgres' range, so that they compare like other times.

// infinite is the Unix time of infinity, about a billion years from now.
const infinite = 1 << 55

// InfiniteTime returns infinity for the sign 1, and -infinity for -1.
func InfiniteTime(sign int64) time.Time { return time.Unix(sign*infinite, 0).UTC() }

// InfinitySign returns 1 for infinity, -1 for -infinity, and 0 for any other time.
func InfinitySign(t time.Time) int64 { return t.Unix() / infinite }

// IsOrdinaryTime reports whether a time is in the years 1 to 9999, which CEL itself has.
func IsOrdinaryTime(t time.Time) bool { return t.Unix() >= -62135596800 && t.Unix() <= 253402300799 }

// ParseTime reads a date, a timestamp or a timestamp with time zone as Postgres writes it. The result is in UTC.
func ParseTime(text string) (time.Time, error) {
	switch text {
	case "infinity":
		return InfiniteTime(1), nil
	case "-infinity":
		return InfiniteTime(-1), nil
	}
	rest, bc := strings.CutSuffix(text, " BC")
	digits := max(strings.IndexByte(rest, '-'), 0)
	year, err := strconv.Atoi(rest[:digits])
	if err != nil {
		return time.Time{}, notATime(text)
	}
	if bc {
		year = 1 - year
	}
	rest = rest[digits:]
	if bc || digits != 4 { // Go reads four digits, and the calendar repeats every 400 years
		rest = strconv.Itoa(2000+year%400) + rest
	} else {
		rest = text
	}
	at, err := time.Parse(layoutOf(rest), rest)
	if err != nil {
		return time.Time{}, notATime(text)
	}
	if at.Year() != year {
		at = at.AddDate(year-at.Year(), 0, 0)
	}
	return at.UTC(), nil
}

func notATime(text string) error {
	return fmt.Errorf("%q is not a time that expressions can work with", text)
}

// layoutOf returns the layout of a text whose year has four digits.
func layoutOf(text string) string {
	if len(text) <= len(time.DateOnly) {
		return time.DateOnly
	}
	const clock = "2006-01-02 15:04:05.999999"
	switch zone := strings.LastIndexAny(text, "+-"); {
	case zone < len(time.DateOnly):
		return clock
	case len(text)-zone > len("+00"):
		return clock + "-07:00"
	}
	return clock + "-07"
}

// AppendTimeText appends a time as Postgres writes a timestamp with time zone in UTC.
func AppendTimeText(dst []byte, t time.Time) []byte {
	return appendTime(dst, t, "-01-02 15:04:05.999999+00")
}

// AppendTimeISO appends a time as Postgres writes a timestamp with time zone in JSON, without the quotes.
func AppendTimeISO(dst []byte, t time.Time) []byte {
	return appendTime(dst, t, "-01-02T15:04:05.999999+00:00")
}

func appendTime(dst []byte, t time.Time, afterYear string) []byte {
	switch InfinitySign(t) {
	case 1:
		return append(dst, "infinity"...)
	case -1:
		return append(dst, "-infinity"...)
	}
	t = t.UTC()
	year, era := t.Year(), ""
	if year < 1 {
		year, era = 1-year, " BC"
	}
	for least := 1000; least > year; least /= 10 {
		dst = append(dst, '0')
	}
	return append(t.AppendFormat(strconv.AppendInt(dst, int64(year), 10), afterYear), era...)
}
