package query

import (
	"cmp"
	"fmt"
	"regexp"
	"time"
	_ "time/tzdata" // for systems that have no rules of time zones
)

// ChooseZone sets q.Zone to a name. If that is "", it takes the first zone that the periods of q.Grouping name, so that a
// filter and a group mean the same day. The error wraps ErrBadQuery.
func (q *Query) ChooseZone(name string) error {
	if q.Zone = name; name != "" || q.Grouping == nil {
		return nil
	}
	for _, key := range q.Grouping.Keys {
		if q.Zone = cmp.Or(q.Zone, key.Zone); key.Zone != "" && key.Zone != q.Zone && len(q.Filters)+len(q.Ranges) > 0 {
			return fmt.Errorf("%w: group_by has the zones %.64q and %.64q; add the parameter zone, which filters and ranges then use", ErrBadQuery, q.Zone, key.Zone)
		}
	}
	return nil
}

// zoneName excludes names such as CET, which Postgres reads as a fixed offset.
var zoneName = regexp.MustCompile(`^(UTC|[A-Z][A-Za-z]{1,15}(/[A-Z][\w+-]{1,31}){1,2})$`)

// loadZone returns UTC beside an error.
func loadZone(name string) (*time.Location, error) {
	if name == "" || zoneName.MatchString(name) {
		if zone, err := time.LoadLocation(name); err == nil {
			return zone, nil
		}
	}
	return time.UTC, fmt.Errorf("%.64q is not a time zone; write UTC, or a name such as Europe/Berlin", name)
}

// periods returns the periods that some dates name for a field. A date column has no zone, so there only now depends on it.
func (p *Plan) periods(f *Field, dates []string) (periods []Period, err error) {
	now := p.now
	if f.DateOnly {
		now = clockAt(now)
	}
	periods = make([]Period, len(dates))
	for i, date := range dates {
		if periods[i], err = ParsePeriod(date, now); err != nil {
			return nil, fmt.Errorf("%q: %w", f.Path, err)
		}
	}
	return periods, nil
}

// clockAt returns what the clocks of the zone of t show at that time, as a time in UTC.
func clockAt(t time.Time) time.Time {
	_, offset := t.Zone()
	return t.UTC().Add(time.Duration(offset) * time.Second)
}

// whenClocksShow is the reverse of clockAt. Of a time that the clocks repeat, it returns the first. For one that they
// skip, it returns the moment of the change. time.Date promises neither.
func whenClocksShow(clock time.Time, zone *time.Location) time.Time {
	withOffsetAt := func(t time.Time) time.Time { return clock.Add(t.Sub(clockAt(t))).In(zone) }
	early := withOffsetAt(clock.AddDate(0, 0, -1).In(zone))
	for _, t := range []time.Time{early, withOffsetAt(early)} {
		if clockAt(t).Equal(clock) {
			return t
		}
	}
	change, _ := early.ZoneBounds()
	return change
}
