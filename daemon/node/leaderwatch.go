package node

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/jackc/pglogrepl"

	"github.com/lanternist/lanternist/daemon"
	"github.com/lanternist/lanternist/daemon/capture"
	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/backoff"
	"github.com/lanternist/lanternist/store/cluster"
)

const (
	watchEvery = 100 * time.Millisecond
	// stallLimit is how long a leader may make no progress. The limit doubles with each step-down for this reason, so
	// that slow work, such as decoding a huge transaction, ends on some node.
	stallLimit      = 10 * time.Second
	maxStalls       = 8
	stallsForgotten = time.Hour
	// idleAskAfter is how long a leader sees no progress before it asks the source for a keepalive.
	idleAskAfter = 2 * time.Second
	// unreadyAfter multiplies the time that a leader waits before it steps down for a node that is not ready. That node
	// must first load tables, which can take longer than the outage.
	unreadyAfter = 5
)

// leaderWatch makes a leader step down if another node would do better.
type leaderWatch struct {
	*leadership
	views  *daemon.LeaderViews
	source *capture.Capture

	last       ingestProgress
	progressed time.Time
	asked      time.Time
	alike      map[string]time.Time // by service: when no other node was last known to reach it
}

// ingestProgress changes while a leader works, even if the source is idle.
type ingestProgress struct {
	mirror    event.Offset
	received  pglogrepl.LSN
	keepalive time.Time
}

func (w *leaderWatch) run(ctx context.Context) {
	w.alike, w.progressed = map[string]time.Time{}, time.Now()
	var known cluster.Roster
	for checked := time.Now(); ; checked = time.Now() {
		if backoff.Sleep(ctx, watchEvery) != nil {
			return
		}
		roster := w.member.Roster()
		w.needs.Store(uint64(w.views.Stores.Mirror.DurableOffset()))
		if !slices.Equal(roster.Duties, known.Duties) || !slices.EqualFunc(roster.Nodes, known.Nodes, sameAvailability) {
			w.views.Steps.Wake()
		}
		known = roster
		// Without heartbeats, or after the process was stopped, neither the roster nor the times are reliable.
		trusted := w.member.Reachable() && time.Since(checked) < time.Second
		if h := cmp.Or(w.checkReach(roster, trusted), w.checkProgress(roster, trusted)); h != nil {
			w.log.Warn("stepping down", "to", h.to, "why", h.why)
			w.end(h)
			return
		}
	}
}

func sameAvailability(a, b cluster.Node) bool {
	return a.Instance == b.Instance && a.Alive == b.Alive && a.Ready == b.Ready
}

// checkReach returns a handOver if the leader has missed the source or a sink of its views for the timeout, while a
// ready node could reach it. For a sink, that node must also reach the other sinks that the leader reaches.
func (w *leaderWatch) checkReach(roster cluster.Roster, trusted bool) *handOver {
	unreachable := w.reach.unreachable()
	if len(unreachable) == 0 {
		return nil
	}
	used := w.views.Snapshot().UsedSinks()
	for _, service := range unreachable {
		to, limit := "", w.timeout
		if service == cluster.Source {
			to, limit = w.nextReader(roster, limit)
		} else if slices.Contains(used, service) {
			to = w.successor(roster, slices.DeleteFunc(slices.Clone(used), func(sink string) bool {
				return sink != service && slices.Contains(unreachable, sink)
			}))
		}
		since, failing := w.reach.failingSince(service)
		if to == "" || !trusted {
			w.alike[service] = time.Now()
		} else if failing && min(time.Since(since), time.Since(w.alike[service])) >= limit {
			return &handOver{to: to, why: "this node cannot reach " + service}
		}
	}
	return nil
}

// nextReader returns another node that can read the source, or "", and how long the leader must fail before that node
// takes over. The node need not be ready, because it may only lack a table that the leader is loading.
func (w *leaderWatch) nextReader(roster cluster.Roster, limit time.Duration) (string, time.Duration) {
	if to := w.successor(roster, nil); to != "" {
		return to, limit
	}
	for _, other := range roster.Nodes {
		if w.isEligible(other) && !slices.Contains(other.Unreachable, cluster.Source) {
			return other.Name, unreadyAfter * limit
		}
	}
	return "", limit
}

// checkProgress returns a handOver if ingest has stalled although it waits for nothing, and another node can take over.
func (w *leaderWatch) checkProgress(roster cluster.Roster, trusted bool) *handOver {
	reader := w.source.Reader
	stats := reader.Stats()
	now := ingestProgress{w.views.Stores.Mirror.Position(), stats.Received, stats.Keepalive.Time}
	_, sourceDown := w.reach.failingSince(cluster.Source)
	if now != w.last || !trusted || sourceDown || w.source.Outage() != nil || len(w.front.Disks().Waiting()) > 0 {
		w.last, w.progressed = now, time.Now()
	}
	idle := time.Since(w.progressed)
	if min(idle, time.Since(w.asked)) > idleAskAfter {
		w.asked = time.Now()
		reader.RequestKeepalive()
	}
	if idle < w.stallLimit {
		return nil
	}
	if to, limit := w.nextReader(roster, w.stallLimit); to != "" && idle >= limit {
		return &handOver{to: to, why: fmt.Sprintf("this node has made no progress for %v", limit), stalled: true}
	}
	return nil
}
