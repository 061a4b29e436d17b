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

var (
	dateForm = regexp.MustCompile(`^([+-]?\d{4,9})(?:-(\d\d)(?:-(\d\d)(?:T(\d\d)(?::(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?)?(Z|[+-]\d\d:?(?:\d\d)?)?)?)?)?( BC)?$`)
	nowForm  = regexp.MustCompile(`^now((?:[+-]\d+[yMwdhHms])*)(?:/([yMwdhHms]))?$`)
	nowStep  = regexp.MustCompile(`([+-])(\d+)([yMwdhHms])`)
)

// ParsePeriod reads a date, a time, or a time relative to now, such as now-7d/d.
func ParsePeriod(text string, now time.Time) (Period, error) {
	if m := nowForm.FindStringSubmatch(text); m != nil {
		return relative(m[1], m[2], now)
	}
	return ParseDate(text)
}

// ParseDate reads a year, a month, a day or a time.
func ParseDate(text string) (Period, error) {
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
	zone, err := parseZone(m[8])
	if err != nil {
		return Period{}, fmt.Errorf("%.64q: %w", text, err)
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
	from := time.Date(parts[0], time.Month(parts[1]), parts[2], parts[3], parts[4], parts[5], fraction, zone)
	if from.Month() != time.Month(parts[1]) || from.Day() != parts[2] || parts[4] > 59 || parts[5] > 59 {
		return Period{}, fmt.Errorf("%.64q is not in the calendar", text)
	}
	if m[7] != "" { // a fraction names one moment, to the microsecond
		from = from.Truncate(time.Microsecond)
		return Period{from, from.Add(time.Microsecond)}, nil
	}
	return Period{from, after(from, "yMdhms"[given-1])}, nil
}

// parseZone reads Z, +02, +0200 or +02:00. No zone is UTC.
func parseZone(text string) (*time.Location, error) {
	digits := strings.ReplaceAll(text, ":", "")
	if digits == "" || digits == "Z" {
		return time.UTC, nil
	}
	n, err := strconv.Atoi((digits[1:] + "00")[:4])
	if err != nil {
		return nil, fmt.Errorf("read zone: %w", err)
	}
	seconds := (n/100*60 + n%100) * 60
	if digits[0] == '-' {
		seconds = -seconds
	}
	return time.FixedZone("", seconds), nil
}

// after returns the beginning of the next unit.
func after(t time.Time, unit byte) time.Time { return step(t, 1, unit) }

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

// relative returns now, plus and minus steps, rounded down to a unit.
func relative(steps, round string, now time.Time) (Period, error) {
	t := now.UTC()
	for _, m := range nowStep.FindAllStringSubmatch(steps, -1) {
		n, err := strconv.Atoi(m[2])
		if err != nil || n > 1_000_000_000 {
			return Period{}, fmt.Errorf("now%s is too far away", steps)
		}
		if m[1] == "-" {
			n = -n
		}
		if t = step(t, n, m[3][0]); t.Year() > 2_000_000_000 || t.Year() < -2_000_000_000 {
			return Period{}, fmt.Errorf("now%s is too far away", steps)
		}
	}
	if round == "" {
		return Period{t, t.Add(time.Microsecond)}, nil
	}
	y, m, d := t.Date()
	switch round[0] {
	case 'y':
		t = time.Date(y, 1, 1, 0, 0, 0, 0, time.UTC)
	case 'M':
		t = time.Date(y, m, 1, 0, 0, 0, 0, time.UTC)
	case 'w':
		t = time.Date(y, m, d-(int(t.Weekday())+6)%7, 0, 0, 0, 0, time.UTC)
	case 'd':
		t = time.Date(y, m, d, 0, 0, 0, 0, time.UTC)
	case 'h', 'H':
		t = t.Truncate(time.Hour)
	case 'm':
		t = t.Truncate(time.Minute)
	default:
		t = t.Truncate(time.Second)
	}
	return Period{t, after(t, round[0])}, nil
}
