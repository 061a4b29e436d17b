package expr

import (
	"testing"
	"time"
)

func TestTimesKeepTheirOrderAndText(t *testing.T) {
	var before time.Time
	for i, text := range []string{
		"-infinity", "4713-01-01 00:00:00+00 BC", "0045-02-29 12:00:00.5+00 BC", "0001-12-31 23:59:59+00 BC", "0001-01-01 00:00:00+00",
		"0999-01-01 00:00:00+00", "2026-01-02 03:04:05.000006+00", "12024-02-29 00:00:00+00", "294276-12-31 23:59:59.999999+00", "infinity",
	} {
		at, err := ParseTime(text)
		if got := string(AppendTimeText(nil, at)); err != nil || got != text || i > 0 && !before.Before(at) {
			t.Errorf("%s is read as %s, %v, after %v", text, got, err, before)
		}
		before = at
	}
}

func TestParse(t *testing.T) {
	for text, want := range map[string]string{
		"0044-03-15 BC": "0044-03-15T00:00:00+00:00 BC", "5874897-12-31": "5874897-12-31T00:00:00+00:00",
		"2026-01-01 01:00:00": "2026-01-01T01:00:00+00:00", "2026-01-01 01:00:00+05:30": "2025-12-31T19:30:00+00:00",
		"2026-02-29": "", "noon": "", "": "", "-": "",
	} {
		at, err := ParseTime(text)
		if got := string(AppendTimeISO(nil, at)); (err != nil) != (want == "") || err == nil && got != want {
			t.Errorf("%q is %s, %v; want %q", text, got, err, want)
		}
	}
}
