package node

import (
	"errors"
	"time"

	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
)

// The bounds of a node's wait between two times as the leader.
const (
	comebackMin = 500 * time.Millisecond
	comebackMax = 10 * time.Second
	// comebackForgotten is how long a node must lead until its earlier failures no longer count.
	comebackForgotten = time.Minute
)

// comeback decides how long a former leader leaves the duty to other nodes.
type comeback struct{ waits backoff.Backoff }

func newComeback() comeback {
	return comeback{backoff.New(backoff.Config{Min: comebackMin, Max: comebackMax})}
}

// after returns the wait of a node that has led for some time, and has stopped for a cause. The wait grows only while
// the node itself keeps failing. A node that was replaced or has stepped down must be able to replace its successor.
func (c *comeback) after(led time.Duration, cause error) time.Duration {
	h, handed := errors.AsType[*handOver](cause)
	if led > comebackForgotten || errors.Is(cause, cluster.ErrFenced) || handed && !h.stalled {
		c.waits.Reset()
	}
	return c.waits.Next()
}
