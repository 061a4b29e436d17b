package e2e

import (
	"context"
	"slices"
	"time"

	"github.com/lanternist/lanternist/test/natsproc"
)

// clusterFault is a fault of the leader, or of the backend.
type clusterFault struct {
	name, what string
	// moves is the duty that another node must take. The fault lasts until the other nodes show new writes.
	moves string
	// lasts is the shortest duration of the fault.
	lasts time.Duration
	// begin causes the fault, and returns the function that ends it.
	begin func(r *drill, leader *node) (end func())
}

// longPause is longer than Elasticsearch remembers a deletion, and than the source's wal_sender_timeout.
const longPause = 60 * time.Second

// clockStep is by how much a clock is changed. It is several times cluster.timeout. A message that is leased by a fast
// clock returns later by this time.
const clockStep = 10 * time.Second

var (
	leaderKilled = clusterFault{name: "killed", what: "The leader is killed", moves: sourceDuty, begin: func(_ *drill, n *node) func() {
		n.kill()
		return func() { n.start() }
	}}
	leaderReplaced = clusterFault{name: "stopped", what: "The leader stands still until it is replaced", moves: sourceDuty, begin: pauseNode}
	leaderHung     = clusterFault{name: "hung", what: "The leader's ingest hangs while its heartbeats continue", moves: sourceDuty, begin: hangIngest}
	stateRestarted = clusterFault{name: "state-restarted", what: "All servers of the state are down for 3 s", lasts: 3 * time.Second, begin: stopState}
	clockChanged   = clusterFault{name: "clock-changed", what: "The clocks of the nodes jump in opposite directions", lasts: 3 * time.Second, begin: changeClocks}

	cuts = []clusterFault{
		{name: "cut-from-state", what: "The leader cannot reach the state", moves: sourceDuty, begin: cutNode(toState)},
		{name: "cut-from-source", what: "The leader cannot reach the source", moves: sourceDuty, begin: cutNode(toSource)},
		{name: "cut-from-sinks", what: "The leader cannot reach the sinks", moves: "view/ledger", begin: cutNode(toSinks)},
		{name: "cut-from-nodes", what: "The nodes cannot reach each other for 4 s", lasts: 4 * time.Second, begin: cutNodes},
	}
)

// clusterFaults returns all faults for a backend. The long one is last.
func clusterFaults(backend string) []clusterFault {
	all := slices.Concat([]clusterFault{
		leaderKilled,
		{name: "stopped-2s", what: "The leader stands still for 2 s", lasts: 2 * time.Second, begin: pauseNode},
		{name: "stopped-5s", what: "The leader stands still for 5 s", lasts: 5 * time.Second, begin: pauseNode},
	}, cuts, []clusterFault{stateRestarted, clockChanged})
	if backend == onJetStream {
		all = append(all,
			clusterFault{name: "stream-leader-killed", what: "The NATS server that leads the journal's stream is killed",
				begin: failStreamLeader((*natsproc.Server).Kill, (*natsproc.Server).Start)},
			clusterFault{name: "stream-leader-stopped", what: "The NATS server that leads the journal's stream stands still",
				begin: failStreamLeader((*natsproc.Server).Pause, (*natsproc.Server).Resume)})
	}
	return append(all, clusterFault{name: "stopped-60s", what: "The leader stands still for 60 s", moves: sourceDuty, lasts: longPause, begin: pauseNode})
}

func pauseNode(_ *drill, n *node) (end func()) {
	n.pause()
	return n.resume
}

func hangIngest(_ *drill, n *node) (end func()) {
	const place = "ingest/journaled"
	n.hold(place)
	n.held(place)
	return func() { n.unhold(place) }
}

func cutNode(from nodePath) func(*drill, *node) func() {
	return func(_ *drill, n *node) func() {
		n.cut(from)
		return n.heal
	}
}

func cutNodes(r *drill, _ *node) (end func()) {
	for _, n := range r.nodes {
		n.cut(fromNodes)
	}
	return func() {
		for _, n := range r.nodes {
			n.heal()
		}
	}
}

// stopState kills the state database, or all NATS servers.
func stopState(r *drill, _ *node) (end func()) {
	if r.stateServer != nil {
		check(r.t, r.stateServer.Kill())
		return func() { check(r.t, r.stateServer.Start(r.t.Context())) }
	}
	check(r.t, r.natsServers.Close())
	return func() {
		for _, s := range r.natsServers.Servers {
			check(r.t, s.Start())
		}
	}
}

// changeClocks sets the leader's clock back and the other clocks forward. Its end is a jump in the other direction.
func changeClocks(r *drill, leader *node) (end func()) {
	leader.setClock(-clockStep)
	for _, n := range r.running(leader) {
		n.setClock(clockStep)
	}
	return func() {
		for _, n := range r.nodes {
			n.setClock(0)
		}
	}
}

// failStreamLeader returns a fault of the NATS server that leads the journal's stream. Writes must resume without it.
func failStreamLeader(begin, end func(*natsproc.Server) error) func(*drill, *node) func() {
	return func(r *drill, _ *node) func() {
		ctx, cancel := context.WithTimeout(r.t.Context(), readyWithin)
		defer cancel()
		server, err := r.natsServers.StreamLeader(ctx, natsStream)
		check(r.t, err)
		check(r.t, begin(server))
		return func() {
			r.flows(r.nodes...)
			check(r.t, end(server))
		}
	}
}

// cause causes a fault in a situation. It returns when all nodes show new writes again, and reports how long that took
// after the fault's end.
func (r *drill) cause(f clusterFault, s situation) (recovery time.Duration) {
	r.t.Helper()
	victim, proceed := s.enter(r)
	if f.moves != "" && f.moves != sourceDuty {
		victim = r.holder(f.moves) // a view may have stayed on a follower
	}
	end := f.begin(r, victim)
	over := time.After(f.lasts)
	if proceed != nil {
		proceed()
	}
	if f.moves != "" {
		r.holder(f.moves, victim)
		silent := r.silent
		r.flows(r.running(victim)...)
		if silent || f.lasts >= longPause {
			r.silence()
		}
	}
	<-over
	end()
	ended := time.Now()
	r.steady()
	r.flows(r.nodes...)
	return time.Since(ended)
}
