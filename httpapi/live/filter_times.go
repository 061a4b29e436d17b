package live

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

// zoneSecondsMax is the greatest offset of a zone that Elasticsearch accepts.
const zoneSecondsMax = 18 * 3600

// Infinite times lie beyond every period of a filter.
var (
	negativeInfinity = time.Date(-10_000_000, 1, 1, 0, 0, 0, 0, time.UTC)
	positiveInfinity = time.Date(10_000_000, 1, 1, 0, 0, 0, 0, time.UTC)
)

// timeTest compares a time with the whole period that a value names: "<=2026-01" includes January.
func timeTest(engine Engine, c query.Filter) (test, error) {
	periods := make([]query.Period, len(c.Values))
	for i, value := range c.Values {
		var err error
		if periods[i], err = periodOf(value, engine); err != nil {
			return nil, err
		}
	}
	return func(text []byte) bool {
		t, ok := readTime(text)
		if !ok || c.Op == query.Exists {
			return ok
		}
		return slices.ContainsFunc(periods, func(p query.Period) bool { return satisfies(c.Op, p.Compare(t)) })
	}, nil
}

// periodOf reads a date that package query has checked.
func periodOf(value string, engine Engine) (query.Period, error) {
	if strings.HasPrefix(value, "now") {
		return query.Period{}, fmt.Errorf("a live query cannot use %.64q, because time passes without a change; write a date", value)
	}
	if year, _, _ := strings.Cut(value, "-"); len(year) != 4 || year == "0000" || strings.HasSuffix(value, " BC") {
		return query.Period{}, fmt.Errorf("%.64q is outside the years 0001 to 9999, the limits in a live query", value)
	}
	p, err := query.ParseDate(value)
	if _, zone := p.From.Zone(); max(zone, -zone) > zoneSecondsMax {
		return p, fmt.Errorf("the zone of %.64q is more than 18 hours from UTC", value)
	}
	if engine == Elasticsearch && p.To.Sub(p.From) < time.Millisecond {
		p.From = p.From.Truncate(time.Millisecond)
		p.To = p.From.Add(time.Millisecond)
	}
	return p, err
}

// readTime reads a date or a time of a document. One without a zone is in UTC.
func readTime(text []byte) (time.Time, bool) {
	switch string(text) {
	case "infinity":
		return positiveInfinity, true
	case "-infinity":
		return negativeInfinity, true
	}
	layout := "2006-01-02T15:04:05"
	switch {
	case len(text) == len(time.DateOnly):
		layout = time.DateOnly
	case len(text) > len(layout) && text[len(text)-len("+00:00")] == '+':
		layout = time.RFC3339
	}
	if t, err := time.ParseInLocation(layout, string(text), time.UTC); err == nil {
		return t, true
	}
	p, err := query.ParseDate(string(text)) // much slower; for years BC and after 9999
	return p.From, err == nil
}
