package reads

import (
	"testing"
	"time"

	"github.com/lanternist/lanternist/httpapi/route"
)

func TestLiveEndsWhenItsViewIsStale(t *testing.T) {
	t.Parallel()
	w := newLiveWorld(t, followedInMemory, func(c *route.Config) { c.MaxStaleness = func() time.Duration { return time.Hour } })
	clock, earlier := w.server.views.clock, time.Now().Add(-2*time.Hour)
	clock.began.Store(&earlier)
	clock.add(logMark{at: time.Now()})
	member, program := w.follow("member", "/1").want("start []"), w.follow("reader", "/1").want("start []")
	clock.marks.Store(&[]logMark{{at: earlier}})
	w.write(adas("1"))
	member.want("problem 503; end")
	program.want("put 1")
}
