package query

import (
	"errors"
	"testing"
	"time"
)

func TestPeriods(t *testing.T) {
	for _, c := range []struct{ zone, now, text, from, to string }{
		{"UTC", "2024-03-31T12:00", "now-1M/d", "2024-02-29T00:00", "2024-03-01T00:00"},
		{"UTC", "2024-03-31T12:00", "now-1M+1y/h", "2025-02-28T12:00", "2025-02-28T13:00"},
		{"UTC", "2024-03-31T12:00", "now+8766000h/m", "3024-04-08T12:00", "3024-04-08T12:01"},
		{"Europe/Berlin", "2026-01-31T23:30", "now/M", "2026-01-31T23:00", "2026-02-28T23:00"},
		{"Europe/Berlin", "2026-03-29T12:00", "now/d", "2026-03-28T23:00", "2026-03-29T22:00"},
		{"Europe/Berlin", "2026-03-29T12:00", "now/w", "2026-03-22T23:00", "2026-03-29T22:00"},
		{"Europe/Berlin", "2026-03-29T12:00", "now-1d/h", "2026-03-28T13:00", "2026-03-28T14:00"},
		{"Europe/Berlin", "2026-03-29T12:00", "now-24h/h", "2026-03-28T12:00", "2026-03-28T13:00"},
		{"Europe/Berlin", "2026-10-25T01:30", "now/h", "2026-10-25T01:00", "2026-10-25T02:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026", "2025-12-31T23:00", "2026-12-31T23:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-10-25T02", "2026-10-25T00:00", "2026-10-25T01:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-10-25T02:59", "2026-10-25T00:59", "2026-10-25T01:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-03-29T02:30", "2026-03-29T01:00", "2026-03-29T01:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-03-29T03", "2026-03-29T01:00", "2026-03-29T02:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-03-29T02Z", "2026-03-29T02:00", "2026-03-29T03:00"},
		{"Europe/Berlin", "2026-01-01T00:00", "2026-03-29T02-03:30", "2026-03-29T05:30", "2026-03-29T06:30"},
		{"Asia/Kolkata", "2026-01-01T00:00", "now/h", "2025-12-31T23:30", "2026-01-01T00:30"},
		{"America/Sao_Paulo", "2026-01-01T00:00", "2018-11-04", "2018-11-04T03:00", "2018-11-05T02:00"}, // it had no midnight
		{"America/Havana", "2026-01-01T00:00", "2026-11-01", "2026-11-01T04:00", "2026-11-02T05:00"},    // it has two
	} {
		const layout = "2006-01-02T15:04"
		zone, errZone := loadZone(c.zone)
		now, errNow := time.Parse(layout, c.now)
		p, err := ParsePeriod(c.text, now.In(zone))
		if from, to := p.From.UTC().Format(layout), p.To.UTC().Format(layout); errors.Join(errZone, errNow, err) != nil || from != c.from || to != c.to {
			t.Errorf("%+v: from %s to %s, %v", c, from, to, errors.Join(errZone, errNow, err))
		}
	}
}

func TestBoundsMayBeSkippedByTheClocks(t *testing.T) {
	c := CatalogOf([]FieldType{{Path: "at", Type: "date"}})
	for zone, valid := range map[string]bool{"Europe/Berlin": true, "Europe/London": false} {
		ranges := []Ranges{{Field: "at", Bounds: []string{"2026-03-29T02:00", "2026-03-29T01:00Z"}}}
		if _, err := c.Plan(Query{Zone: zone, Ranges: ranges}); (err == nil) != valid {
			t.Errorf("%s: %v", zone, err)
		}
	}
}

func TestZoneOfADateColumnDecidesOnlyToday(t *testing.T) {
	p := Plan{now: time.Date(2026, 1, 31, 23, 30, 0, 0, time.UTC).In(time.FixedZone("", 3600))}
	periods, err := p.periods(&Field{DateOnly: true}, []string{"now/d", "2026-02-01"})
	if want := time.Date(2026, 2, 1, 0, 0, 0, 0, time.UTC); err != nil || !periods[0].From.Equal(want) || !periods[1].From.Equal(want) {
		t.Error(periods, err)
	}
}
