package cdc

import (
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
)

func TestMatchesStandbyNames(t *testing.T) {
	for _, c := range []struct {
		setting, application string
		want                 bool
	}{
		{``, "lanternist", false},
		{`*`, "lanternist", true},
		{`"*"`, "lanternist", true},
		{`ANY 2(a,*)`, "lanternist", true},
		{`FIRST 1 (a, LANTERNIST)`, "lanternist", true},
		{`lanternist_standby, "a*", "b, lanternist"`, "lanternist", false},
		{`a, "node ""1"" (x)"`, `node "1" (x)`, true},
	} {
		if got := matchesStandbyNames(c.setting, c.application); got != c.want {
			t.Errorf("%s matches %s: %t, want %t", c.setting, c.application, got, c.want)
		}
	}
}

func TestAdvanceDue(t *testing.T) {
	for name, c := range map[string]struct {
		reread, gain pglogrepl.LSN
		since        time.Duration
		want         bool
	}{
		"nothing new":                 {0, 0, time.Hour, false},
		"too soon":                    {0, 1 << 30, time.Second, false},
		"enough log":                  {0, advanceBytes, advanceGapMin, true},
		"little log":                  {0, 1, advanceGapMin, false},
		"a quiet source":              {0, 1, advanceGapQuiet, true},
		"a long transaction":          {1 << 30, advanceBytes, time.Minute, false},
		"little log after long waits": {1 << 30, 1, advanceGapMax, true},
	} {
		if got := advanceDue(observation{confirmed: c.reread}, c.reread+c.gain, c.since); got != c.want {
			t.Errorf("%s: %t, want %t", name, got, c.want)
		}
	}
}

func TestBacklog(t *testing.T) {
	var b backlog
	for _, step := range []struct {
		second            int64
		flushed, received pglogrepl.LSN
		since             int64 // 0: not behind
	}{
		{1, 100, 100, 0}, {2, 200, 100, 0}, {3, 300, 100, 0}, {5, 300, 100, 2}, {60, 400, 200, 3}, {61, 400, 300, 0},
		{70, logPageSize, 400, 0}, {80, logPageSize, 400, 0},
	} {
		if got := max(0, b.observe(time.Unix(step.second, 0), step.flushed, step.received).Unix()); got != step.since {
			t.Errorf("%+v: behind since %d", step, got)
		}
	}
	for i := range 2 * backlogMarksMax {
		b.observe(time.Unix(int64(100+i), 0), pglogrepl.LSN(1001+2*i), 400)
	}
	if len(b.marks) != backlogMarksMax {
		t.Errorf("%d marks, want %d", len(b.marks), backlogMarksMax)
	}
}
