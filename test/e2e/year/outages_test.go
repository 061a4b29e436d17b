package year

import (
	"slices"
	"sync"
	"testing"
	"time"
)

// span is a period of time. It has not ended if to is zero.
type span struct{ from, to time.Time }

// outages records when something may have been unavailable: from the last good check before a failed one to the next.
type outages struct {
	mu       sync.Mutex
	lastGood time.Time
	open     bool
	spans    []span
}

// observe records a check that has just ended.
func (o *outages) observe(began time.Time, good bool) {
	o.mu.Lock()
	defer o.mu.Unlock()
	switch {
	case good && o.open:
		o.spans[len(o.spans)-1].to = time.Now()
	case !good && !o.open:
		o.spans = append(o.spans, span{from: o.lastGood})
	}
	if o.open = !good; good {
		o.lastGood = began
	}
}

func (o *outages) overlaps(s span) bool { return o.overlapsAfter(0, s) }

// overlapsAfter leaves out the first part of each outage.
func (o *outages) overlapsAfter(first time.Duration, s span) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.spans, func(out span) bool {
		return !s.to.Before(out.from.Add(first)) && (out.to.IsZero() || !s.from.After(out.to))
	})
}

func TestOutageExcusesOnlyItsOwnTime(t *testing.T) {
	hour := func(n time.Duration) time.Time { return time.Now().Add(n * time.Hour) }
	var o outages
	o.observe(hour(-3), true)
	o.observe(hour(-1), false)
	if !o.overlaps(span{hour(1), hour(2)}) {
		t.Error("the outage has ended without a good check")
	}
	o.observe(hour(0), true)
	for from, want := range map[time.Duration]bool{-6: false, -4: true, -1: true, 1: false} {
		if got := o.overlaps(span{hour(from), hour(from + 2)}); got != want {
			t.Errorf("two hours from hour %d: %t, want %t", from, got, want)
		}
	}
}
