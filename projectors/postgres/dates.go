package postgres

import (
	"fmt"
	"time"
)

// earliest is the first day that Postgres can hold.
var earliest = time.Date(-4713, 11, 24, 0, 0, 0, 0, time.UTC)

// endOf returns the first time that a type cannot hold.
func endOf(typ string) time.Time {
	if typ == sqlDate {
		return time.Date(5874898, 1, 1, 0, 0, 0, 0, time.UTC)
	}
	return time.Date(294277, 1, 1, 0, 0, 0, 0, time.UTC)
}

// sqlBound returns the first value of a type that is not before t.
func sqlBound(t time.Time, typ string) string {
	t = t.UTC()
	if y, m, d := t.Date(); typ == sqlDate && t.After(time.Date(y, m, d, 0, 0, 0, 0, time.UTC)) {
		t = time.Date(y, m, d+1, 0, 0, 0, 0, time.UTC)
	}
	switch {
	case t.Before(earliest):
		return sqlTime(earliest)
	case !t.Before(endOf(typ)):
		return "infinity"
	}
	return sqlTime(t)
}

// sqlTime writes a time in UTC as Postgres reads it with any DateStyle and TimeZone, for each type of dates and times.
func sqlTime(t time.Time) string {
	if t = t.UTC(); t.Year() < 1 {
		return fmt.Sprintf("%04d-%s BC", 1-t.Year(), t.Format("01-02 15:04:05.999999+00"))
	}
	return fmt.Sprintf("%04d-%s", t.Year(), t.Format("01-02 15:04:05.999999+00"))
}
