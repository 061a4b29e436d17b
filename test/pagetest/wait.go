package pagetest

import "time"

// An output is taken as complete when it has not changed for this long. Only updates depend on it.
const (
	settleTime      = 2 * time.Second
	settleTimeEmpty = 5 * time.Second
)

// wait paces the attempts to get an output.
type wait struct {
	deadline time.Time
	interval time.Duration
	last     Expected  // the output of an earlier attempt
	since    time.Time // when it first appeared
}

func newWait(patience time.Duration) *wait {
	return &wait{deadline: time.Now().Add(patience), interval: 10 * time.Millisecond, since: time.Now()}
}

// pause blocks until the next attempt is due. It returns false after the deadline.
func (w *wait) pause() bool {
	if time.Now().After(w.deadline) {
		return false
	}
	<-time.After(w.interval)
	w.interval = min(2*w.interval, 200*time.Millisecond)
	return true
}

// settled reports whether the attempts have had this output for some time.
func (w *wait) settled(output []string) bool {
	if !w.last.Matches(output) {
		w.last, w.since = Expect(output), time.Now()
	}
	if len(output) == 0 {
		return time.Since(w.since) > settleTimeEmpty
	}
	return time.Since(w.since) > settleTime
}
