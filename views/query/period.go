package query

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// This file reads the dates of filters. Each names a span of time: 2026-01 is a whole month.

// Period is a span of time. It contains From and not To.
type Period struct{ From, To time.Time }

// Compare returns -1 if t is before the period, 0 if it is in it, and 1 if it is after it.
func (p Period) Compare(t time.Time) int {
	switch {
	case t.Before(p.From):
		return -1
	case t.Before(p.To):
		return 0
	}
	return 1
}

// precedes reports whether p begins before another period. One that the clocks skip is empty, and precedes its end.
func (p Period) precedes(other Period) bool {
	return p.From.Before(other.From) || p.To.Equal(other.From)
}

var (
	dateForm = regexp.MustCompile(`^([+-]?\d{4,9})(?:-(\d\d)(?:-(\d\d)(?:T(\d\d)(?::(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)?(Z|[+-]\d\d:?(?:\d\d)?)?)?)?)?( BC)?$`)
	nowForm  = regexp.MustCompile(`^now((?:[+-]\d+[yMwdhHms])*)(?:/([yMwdhHms]))?$`)
	nowStep  = regexp.MustCompile(`([+-])(\d+)([yMwdhHms])`)
)

// ParsePeriod reads a date, a time, or a time relative to now, such as now-7d/d. Unless the text has an offset, it is in
// the zone of now.
func ParsePeriod(text string, now time.Time) (Period, error) {
	if m := nowForm.FindStringSubmatch(text); m != nil {
		return relative(m[1], m[2], now)
	}
	return parseDate(text, now.Location())
}

// ParseDate reads a year, a month, a day or a time. Unless the text has an offset, it is in UTC.
func ParseDate(text string) (Period, error) { return parseDate(text, time.UTC) }

func parseDate(text string, zone *time.Location) (Period, error) {
	m := dateForm.FindStringSubmatch(text)
	if m == nil {
		return Period{}, fmt.Errorf("%.64q is not a date such as 2026-01-31, 2026-01-31T12:00:00Z or now-7d", text)
	}
	year, err := strconv.Atoi(m[1])
	if err != nil {
		return Period{}, fmt.Errorf("%.64q: %w", text, err)
	}
	if m[9] != "" {
		year = 1 - year
	}
	if m[8] != "" {
		zone = fixedZone(m[8])
	}
	parts := [6]int{year, 1, 1}
	given := 1
	for i, part := range m[2:7] {
		if part != "" {
			parts[i+1], _ = strconv.Atoi(part) // two digits
			given = i + 2
		}
	}
	fraction, _ := strconv.Atoi((m[7] + "000000000")[:9])
	from := time.Date(parts[0], time.Month(parts[1]), parts[2], parts[3], parts[4], parts[5], fraction, time.UTC)
	if from.Month() != time.Month(parts[1]) || from.Day() != parts[2] || parts[4] > 59 || parts[5] > 59 {
		return Period{}, fmt.Errorf("%.64q is not in the calendar", text)
	}
	if m[7] != "" { // a fraction names one moment, to the microsecond
		from = whenClocksShow(from.Truncate(time.Microsecond), zone)
		return Period{from, from.Add(time.Microsecond)}, nil
	}
	return periodFrom(from, "yMdhms"[given-1], zone), nil
}

// fixedZone reads Z, +02, +0200 or +02:00.
func fixedZone(text string) *time.Location {
	n, _ := strconv.Atoi((strings.ReplaceAll(text[1:], ":", "") + "0000")[:4]) // dateForm has matched digits
	seconds := (n/100*60 + n%100) * 60
	if text[0] == '-' {
		seconds = -seconds
	}
	return time.FixedZone("", seconds)
}

// periodFrom returns the unit that begins when the clocks of a zone show a time.
func periodFrom(clock time.Time, unit byte, zone *time.Location) Period {
	p := Period{whenClocksShow(clock, zone), whenClocksShow(step(clock, 1, unit), zone)}
	if end := step(p.From, 1, unit); strings.IndexByte(calendarUnits, unit) < 0 && end.Before(p.To) {
		p.To = end // the clocks were set back after it
	}
	return p
}

// step adds units to a time. One month after January 31 is the last day of February.
func step(t time.Time, n int, unit byte) time.Time {
	seconds := int64(n)
	switch unit {
	case 'y':
		return step(t, 12*n, 'M')
	case 'M':
		moved := t.AddDate(0, n, 0)
		if moved.Day() != t.Day() {
			return moved.AddDate(0, 0, -moved.Day())
		}
		return moved
	case 'w':
		return t.AddDate(0, 0, 7*n)
	case 'd':
		return t.AddDate(0, 0, n)
	case 'h', 'H':
		seconds *= 3600
	case 'm':
		seconds *= 60
	}
	return time.Unix(t.Unix()+seconds, int64(t.Nanosecond())).In(t.Location()) // a Duration ends after 292 years
}

// calendarUnits have no fixed length, because a day can have 23 or 25 hours.
const calendarUnits = "yMwd"

// relative returns t, plus and minus steps, rounded down to a unit.
func relative(steps, round string, t time.Time) (Period, error) {
	zone := t.Location()
	for _, m := range nowStep.FindAllStringSubmatch(steps, -1) {
		n, err := strconv.Atoi(m[2])
		if err != nil || n > 1_000_000_000 {
			return Period{}, fmt.Errorf("now%s is too far away", steps)
		}
		if m[1] == "-" {
			n = -n
		}
		if strings.Contains(calendarUnits, m[3]) {
			t = whenClocksShow(step(clockAt(t), n, m[3][0]), zone)
		} else {
			t = step(t, n, m[3][0])
		}
		if t.Year() > 2_000_000_000 || t.Year() < -2_000_000_000 {
			return Period{}, fmt.Errorf("now%s is too far away", steps)
		}
	}
	y, m, d := t.Date()
	switch round {
	case "":
		return Period{t, t.Add(time.Microsecond)}, nil
	case "y":
		m, d = time.January, 1
	case "M":
		d = 1
	case "w":
		d -= (int(t.Weekday()) + 6) % 7
	case "h", "H", "m", "s":
		length, clock := step(t, 1, round[0]).Sub(t), clockAt(t)
		t = t.Add(clock.Truncate(length).Sub(clock))
		return Period{t, t.Add(length)}, nil
	}
	return periodFrom(time.Date(y, m, d, 0, 0, 0, 0, time.UTC), round[0], zone), nil
}
