package reads

import (
	"testing"
	"time"

	"github.com/jackc/pglogrepl"
)

func TestSourceClockNeverUnderstatesAge(t *testing.T) {
	const seconds = 10_000
	var c sourceClock
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	for second := 1; second <= seconds; second++ {
		c.add(logMark{pglogrepl.LSN(second), at(second)})
	}
	if n := len(c.list()); n > 300 || !c.currentAt(0).IsZero() {
		t.Errorf("the clock has %d marks, and dates a position from before the start at %v", n, c.currentAt(0))
	}
	for second := 1; second <= seconds; second++ {
		age, got := at(seconds).Sub(at(second)), at(seconds).Sub(c.currentAt(pglogrepl.LSN(second)))
		if got < age || got > age+age/clockPrecision {
			t.Fatalf("a position of age %v has the age %v", age, got)
		}
	}
}

func TestAgesOutlastAServer(t *testing.T) {
	var ages Ages
	var first, next, other sourceClock
	at := time.Unix(100, 0)
	first.inherit(&ages, "journal")
	first.add(logMark{10, at})
	next.inherit(&ages, "journal")
	other.inherit(&ages, "new journal")
	if !next.currentAt(10).Equal(at) || !other.currentAt(10).IsZero() {
		t.Errorf("the position is of %v in its journal, and of %v in another", next.currentAt(10), other.currentAt(10))
	}
}
