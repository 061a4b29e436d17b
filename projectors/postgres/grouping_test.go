package postgres

import (
	"slices"
	"testing"
	"time"

	"github.com/lanternist/lanternist/views/query"
)

func TestPeriodsHaveThePresentNameOfTheirZone(t *testing.T) {
	for former, present := range renamedZones {
		for _, period := range []string{query.Hour, "day"} {
			var st statement
			if periodOf(&st, query.GroupKey{Period: period, Zone: former}, "v"); !slices.Equal(st.args, []any{present}) {
				t.Errorf("%s(v,%s) has the arguments %v, want %s", period, former, st.args, present)
			}
		}
		clock := func(name string, month time.Month) string {
			zone, err := time.LoadLocation(name)
			if err != nil {
				t.Fatal(err)
			}
			return time.Date(2026, month, 1, 0, 0, 0, 0, time.UTC).In(zone).Format(time.RFC3339)
		}
		for _, month := range []time.Month{time.January, time.July} {
			if got, want := clock(present, month), clock(former, month); got != want {
				t.Errorf("%s has %s, but %s has %s", present, got, former, want)
			}
		}
	}
}
