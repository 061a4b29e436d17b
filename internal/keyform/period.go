package keyform

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"sync"
	"time"
	_ "time/tzdata" // for systems that have no rules of time zones
)

// The periods.
const (
	hour    = "hour"
	day     = "day"
	week    = "week"
	month   = "month"
	quarter = "quarter"
	year    = "year"
)

// appendPeriod appends the beginning of the period that has a date or a timestamp. That of an hour is a timestamp, as
// date_trunc returns it. The others are dates in the zone.
func (f Form) appendPeriod(dst, text []byte) ([]byte, bool) {
	if bytes.HasSuffix(text, []byte("infinity")) {
		return append(dst, text...), true
	}
	t, zoned, ok := parseTime(text)
	if !ok {
		return dst, false
	}
	if (zoned || f.FromUTC) && f.Zone != "" {
		z := zoneNamed(f.Zone)
		if z == nil {
			return dst, false
		}
		t = t.In(z.location)
	}
	if f.Period == hour {
		_, minute, second := t.Clock()
		t = t.Add(-time.Duration(minute*60+second) * time.Second).UTC()
	}
	y, m, d := t.Date()
	switch f.Period {
	case week:
		sinceMonday := (int(t.Weekday()) + 6) % 7
		y, m, d = time.Date(y, m, d-sinceMonday, 0, 0, 0, 0, time.UTC).Date()
	case month:
		d = 1
	case quarter:
		m, d = m-(m-1)%3, 1
	case year:
		m, d = 1, 1
	}
	era := ""
	if y <= 0 {
		y, era = 1-y, " BC"
	}
	dst = appendDigits(dst, y, 4)
	dst = appendDigits(append(dst, '-'), int(m), 2)
	dst = appendDigits(append(dst, '-'), d, 2)
	if f.Period == hour {
		dst = t.AppendFormat(dst, " 15:04:05")
		if zoned {
			dst = append(dst, "+00"...)
		}
	}
	return append(dst, era...), true
}

// appendDigits appends a number that is not negative, with at least width digits.
func appendDigits(dst []byte, n, width int) []byte {
	if n >= 10 || width > 1 {
		dst = appendDigits(dst, n/10, width-1)
	}
	return append(dst, byte('0'+n%10))
}

// parseTime reads a date or a timestamp in the ISO style of Postgres, without fractions of a second. It returns the
// time in UTC, and reports whether the text has an offset.
func parseTime(text []byte) (t time.Time, zoned, ok bool) {
	text, bc := bytes.CutSuffix(text, []byte(" BC"))
	r := timeReader{rest: text}
	y, hasYear := r.number("")
	m, hasMonth := r.number("-")
	d, hasDay := r.number("-")
	seconds, _ := r.clock(" ")
	r.number(".")
	east, isEast := r.clock("+")
	west, isWest := r.clock("-")
	if bc {
		y = 1 - y
	}
	t = time.Date(y, time.Month(m), d, 0, 0, seconds-east+west, 0, time.UTC)
	return t, isEast || isWest, hasYear && hasMonth && hasDay && len(r.rest) == 0
}

// timeReader reads the parts of a date or a timestamp.
type timeReader struct{ rest []byte }

// number reads a prefix and up to seven digits, if they are next.
func (r *timeReader) number(prefix string) (n int, ok bool) {
	if len(r.rest) < len(prefix) || string(r.rest[:len(prefix)]) != prefix {
		return 0, false
	}
	at := len(prefix)
	for ; at < len(r.rest) && at < len(prefix)+7 && '0' <= r.rest[at] && r.rest[at] <= '9'; at++ {
		n, ok = n*10+int(r.rest[at]-'0'), true
	}
	if ok {
		r.rest = r.rest[at:]
	}
	return n, ok
}

// clock reads a prefix and hours, perhaps with minutes and seconds, if they are next.
func (r *timeReader) clock(prefix string) (seconds int, ok bool) {
	hours, ok := r.number(prefix)
	if !ok {
		return 0, false
	}
	minutes, _ := r.number(":")
	seconds, _ = r.number(":")
	return hours*3600 + minutes*60 + seconds, true
}

// zone is a time zone. It is loaded once, so its rules stay the same while the process runs.
type zone struct {
	location *time.Location
	rules    func() string
}

var zones sync.Map // *zone by name

// zoneNamed returns a zone of the IANA database, or nil.
func zoneNamed(name string) *zone {
	if z, ok := zones.Load(name); ok {
		return z.(*zone)
	}
	location, err := time.LoadLocation(name)
	if err != nil || name == "" || name == "Local" || name == "localtime" {
		return nil
	}
	z, _ := zones.LoadOrStore(name, &zone{location, sync.OnceValue(func() string { return hashOffsets(location) })})
	return z.(*zone)
}

func zoneRules(name string) string {
	if z := zoneNamed(name); z != nil {
		return z.rules()
	}
	return "unknown"
}

// hashOffsets returns a hash of the changes of a zone's offset from 1800 to 2200. Later years repeat the last rule. The
// hash does not depend on how the rules are stored, or on the rules of other zones.
func hashOffsets(location *time.Location) string {
	h := sha256.New()
	last := 1 << 30 // no offset
	for t := time.Date(1800, 1, 1, 0, 0, 0, 0, time.UTC).In(location); t.Year() < 2200; {
		if _, offset := t.Zone(); offset != last {
			fmt.Fprintln(h, t.Unix(), offset)
			last = offset
		}
		_, end := t.ZoneBounds()
		if end.IsZero() {
			break
		}
		if !end.After(t) { // ZoneBounds does this on the last day of a leap year
			end = t.Add(time.Hour)
		}
		t = end
	}
	return hex.EncodeToString(h.Sum(nil)[:8])
}
