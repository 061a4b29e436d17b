package cluster

import (
	"maps"
	"slices"
	"time"
)

// watch measures how long each process has been silent. It has its own clock, which advances only between two rosters
// that arrived without a failure or a long gap. So an outage of the backend makes no node look dead.
type watch struct {
	times     timing
	now       time.Duration // the watch's clock
	lastSent  time.Duration // when the previous roster was requested, by Moment.Running
	last      Roster
	processes map[string]*process // by instance
	terms     map[string]term     // by duty
}

// process is what a watch knows of one instance of a node.
type process struct {
	node    Node          // its last heartbeat; only Name and Instance if none was seen
	times   timing        // its own or the watch's, whichever is longer
	beats   int           // how often its heartbeat has changed
	heard   time.Duration // its last sign of life, by the watch's clock
	expires time.Duration // when its leases pause without another sign of life, by Moment.Running
	listed  time.Duration // when a roster last named it, by the watch's clock
	ended   bool          // it has left, or the operating system no longer has it
}

// term is when a watch first saw the current term of a duty.
type term struct {
	number uint64
	seen   time.Duration // by the watch's clock
	// exclusive is when all leases of older terms are paused, by Moment.Running.
	exclusive time.Duration
}

func newWatch(times timing) watch {
	return watch{times: times, processes: map[string]*process{}, terms: map[string]term{}}
}

// observe takes the next roster, and sets Alive in it. It reports whether the roster differs from the previous one.
func (w *watch) observe(r Roster, sent, answered time.Duration, counts bool) bool {
	if counts && len(w.processes) > 0 && answered-w.lastSent < w.times.pause() {
		w.now += sent - w.lastSent
	}
	w.lastSent = sent
	for _, n := range r.Nodes {
		w.observeNode(n, answered)
	}
	for _, d := range r.Duties {
		w.observeDuty(d, answered)
	}
	for i := range r.Nodes {
		r.Nodes[i].Alive = w.alive(w.process(r.Nodes[i].Instance))
	}
	same := slices.Equal(r.Duties, w.last.Duties) && slices.EqualFunc(r.Nodes, w.last.Nodes, func(a, b Node) bool {
		return a.Instance == b.Instance && a.Beat == b.Beat && a.Alive == b.Alive
	})
	if !same {
		maps.DeleteFunc(w.processes, func(_ string, p *process) bool { return w.now-p.listed > p.times.timeout() })
	}
	w.last = r
	return !same
}

func (w *watch) observeNode(n Node, answered time.Duration) {
	p := w.list(n.Name, n.Instance, answered)
	if p.node.Beat == n.Beat {
		return
	}
	if p.node.Beat != 0 {
		p.beats++
	}
	p.node, p.times, p.ended = n, max(w.times, timing(n.Timeout)), p.ended || n.Left
	w.hear(p, answered)
}

func (w *watch) observeDuty(d Duty, answered time.Duration) {
	var holder *process
	if d.Instance != "" {
		holder = w.list(d.Node, d.Instance, answered)
	}
	if w.terms[d.Name].number == d.Term {
		return
	}
	w.terms[d.Name] = term{number: d.Term, seen: w.now, exclusive: answered + w.times.pause()}
	if holder != nil {
		w.hear(holder, answered) // the holder before it may not have paused yet
	}
}

// list notes that a roster names a process.
func (w *watch) list(name, instance string, answered time.Duration) *process {
	p := w.processes[instance]
	if p == nil {
		p = &process{node: Node{Name: name, Instance: instance}, times: w.times}
		w.processes[instance] = p
		w.hear(p, answered)
	}
	p.listed = w.now
	return p
}

func (w *watch) hear(p *process, answered time.Duration) {
	p.heard, p.expires = w.now, answered+p.times.pause()
}

// process returns what is known of an instance. One that the rosters no longer name counts as ended.
func (w *watch) process(instance string) *process {
	if p := w.processes[instance]; p != nil {
		return p
	}
	return &process{times: w.times, ended: true}
}

// silence returns how long a process has given no sign of life.
func (w *watch) silence(p *process) time.Duration { return w.now - p.heard }

func (w *watch) alive(p *process) bool { return !p.ended && w.silence(p) < p.times.timeout() }

// replaced reports whether a later process of the same node has joined in the place of a duty's holder.
func (w *watch) replaced(d Duty) bool {
	n, ok := w.last.Node(d.Node)
	return ok && slices.Contains(n.Replaces, d.Instance)
}

// paused returns when a former holder has paused, by Moment.Running. The last roster must have been requested after its
// duty was swapped. Each later heartbeat of the holder then returns the new term, so its lease ends with the last one
// seen here.
func (w *watch) paused(former Duty) time.Duration {
	if n, ok := w.last.Node(former.Node); ok && n.Instance != former.Instance && !w.replaced(former) {
		return w.terms[former.Name].exclusive // a late heartbeat of an earlier process may hide the holder's
	}
	return w.process(former.Instance).expires
}

// setExclusive replaces the estimate for a duty's current term.
func (w *watch) setExclusive(duty string, from time.Duration) {
	t := w.terms[duty]
	t.exclusive = from
	w.terms[duty] = t
}
