package audit

import (
	"strings"
	"time"
)

// Layouts of periods in the names of indices.
const (
	monthly = "2006.01"
	daily   = "2006.01.02"
)

// earliest is the earliest commit time of Postgres. So every period begins with a 2, by which the template
// distinguishes these indices from those of views.
var earliest = time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)

// of returns the name of the index for events of a time.
func (x *Index) of(t time.Time) string {
	if t = t.UTC(); t.Before(earliest) {
		t = earliest
	}
	if x.cfg.Daily {
		return x.name + "-" + t.Format(daily)
	}
	return x.name + "-" + t.Format(monthly)
}

// end returns the end of an index's period. It reports false if the index does not belong to x.
func (x *Index) end(index string) (time.Time, bool) {
	period, ours := strings.CutPrefix(index, x.name+"-")
	if !ours {
		return time.Time{}, false
	}
	if t, err := time.Parse(monthly, period); err == nil {
		return t.AddDate(0, 1, 0), true
	}
	t, err := time.Parse(daily, period)
	return t.AddDate(0, 0, 1), err == nil
}

// expired reports whether all events of an index are older than the retention.
func (x *Index) expired(index string, now time.Time) bool {
	end, ours := x.end(index)
	return ours && x.cfg.Retention > 0 && now.Sub(end) > x.cfg.Retention
}
