package node

import (
	"errors"
	"testing"
	"time"
)

func TestComebackWaitsLongOnlyAfterFailures(t *testing.T) {
	failure := errors.New("no memory")
	for _, c := range []struct {
		name  string
		led   time.Duration
		cause error
		grows bool
	}{
		{"replaced", time.Second, errReplaced, false},
		{"stepped down", time.Second, &handOver{planned: true}, false},
		{"lost a service", time.Second, &handOver{}, false},
		{"failed after a long time", time.Hour, failure, false},
		{"failed", time.Second, failure, true},
		{"stalled", time.Second, &handOver{stalled: true}, true},
	} {
		waits := newComeback()
		var last time.Duration
		for range 10 {
			last = waits.after(c.led, c.cause)
		}
		if grown := last > comebackMin; grown != c.grows {
			t.Errorf("%s ten times: the wait is %v", c.name, last)
		}
	}
}
