package jetstream

import (
	"context"
	"fmt"
	"time"

	"github.com/nats-io/nats.go/jetstream"
)

// pollInterval is how often the leader is asked whether the other servers have answered it.
const pollInterval = 20 * time.Millisecond

// Last returns the sequence of the last entry that was appended before the call; 0 when there is none.
//
// A leader that was cut off answers for about a minute without what a newer leader has stored. So its answer counts
// only after a majority of the stream's servers have accepted it as their leader since the call began. An idle leader
// asks them once a second.
func (l *Log) Last(ctx context.Context) (uint64, error) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
	defer cancel()
	var q quorum
	for {
		info, err := l.stream.Info(ctx)
		if err != nil {
			return 0, translate(err)
		}
		if q.confirms(info.Cluster) {
			if info.State.Msgs == 0 {
				return 0, nil
			}
			return info.State.LastSeq, nil
		}
		select {
		case <-time.After(pollInterval):
		case <-ctx.Done():
			return 0, fmt.Errorf("server %s leads the stream, but has not heard from a majority of its replicas: %w", info.Cluster.Leader, ctx.Err())
		}
	}
}

// quorum finds out from successive answers of a stream's leader which replicas have answered it since the first one.
type quorum struct {
	leader string
	silent map[string]time.Duration // by replica: how long the leader had not heard from it, in its last answer
	heard  map[string]bool
}

// confirms takes the next answer, and reports whether the leader has now heard from a majority, itself included.
func (q *quorum) confirms(c *jetstream.ClusterInfo) bool {
	if c == nil || len(c.Replicas) == 0 {
		return true // there is one server
	}
	if c.Leader == "" { // the servers elect one
		*q = quorum{}
		return false
	}
	if q.leader != c.Leader {
		*q = quorum{leader: c.Leader, silent: map[string]time.Duration{}, heard: map[string]bool{}}
	}
	for _, r := range c.Replicas {
		// The silence of a replica grows until it answers. Zero is one that has never answered.
		if before, known := q.silent[r.Name]; known && r.Active > 0 && r.Active < before {
			q.heard[r.Name] = true
		}
		q.silent[r.Name] = r.Active
	}
	servers := len(c.Replicas) + 1
	return len(q.heard)+1 > servers/2
}

// endsBefore reports whether the stream certainly lacks a sequence. A leader that was cut off only seems to lack it.
func (l *Log) endsBefore(ctx context.Context, sequence uint64) bool {
	last, err := l.Last(ctx)
	return err == nil && last < sequence
}
