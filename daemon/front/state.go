package front

import (
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/httpapi"
	"github.com/lanternist/lanternist/store/cluster"
)

// state has what the routing of a request depends on. It is immutable.
type state struct {
	holders map[string]holder // by duty; only those that were taken once
	nodes   map[string]holder // by name
	local   *httpapi.Server   // nil between roles
	role    Role
	reader  Reader        // may be nil
	stored  []string      // the names of the stored views; nil if they are not known
	changed chan struct{} // closed when there is a newer state
}

// holder is the process that holds a duty. It has no name if the duty is free.
type holder struct {
	name, instance string
	address        string
	self, alive    bool
	next           string // the node that is asked to take a free duty
}

// is reports whether two holders are the same process.
func (h holder) is(other holder) bool { return h.name == other.name && h.instance == other.instance }

// update publishes the next state.
func (f *Front) update(change func(next *state)) {
	f.updating.Lock()
	defer f.updating.Unlock()
	f.updateLocked(change)
}

// updateLocked is update for a caller that holds updating.
func (f *Front) updateLocked(change func(next *state)) {
	before := f.state.Load()
	next := *before
	next.changed = make(chan struct{})
	change(&next)
	f.state.Store(&next)
	close(before.changed)
}

// followRoster keeps the state equal to the roster until the Front is closed.
func (f *Front) followRoster() {
	for {
		changed := f.options.Member.Changed()
		f.readRoster()
		select {
		case <-changed:
		case <-f.closing:
			return
		}
	}
}

// readRoster publishes a state if a holder has changed. A heartbeat alone wakes no request.
func (f *Front) readRoster() {
	f.updating.Lock()
	defer f.updating.Unlock()
	roster, self := f.options.Member.Roster(), f.options.Member.Self()
	nodes, holders := map[string]holder{}, map[string]holder{}
	for _, n := range roster.Nodes {
		nodes[n.Name] = holder{name: n.Name, instance: n.Instance, address: strings.TrimRight(n.Address, "/"), alive: n.Alive && n.Name != self.Name}
	}
	nodes[self.Name] = holder{name: self.Name, instance: self.Instance, self: true, alive: true}
	for _, d := range roster.Duties {
		h := nodes[d.Node]
		if h.name == "" || h.instance != d.Instance {
			h = holder{name: d.Node, instance: d.Instance, next: d.Next}
		}
		holders[d.Name] = h
	}
	before := f.state.Load()
	if maps.Equal(before.holders, holders) && maps.Equal(before.nodes, nodes) {
		return
	}
	for duty, h := range holders {
		if former, taken := before.holders[duty]; taken && h.self && !former.self {
			f.metrics.tookOver(duty)
		}
	}
	f.updateLocked(func(next *state) { next.holders, next.nodes = holders, nodes })
}

// views returns the names of the cluster's views, as far as they are known.
func (s *state) views() []string {
	if s.reader == nil {
		return nil
	}
	names, _ := s.reader.Views()
	return names
}

// exists reports whether a view is in the stored configuration. Without a reader, a held duty also counts. A duty stays
// in the roster after its view was removed.
func (s *state) exists(view string) bool {
	if s.reader != nil {
		if names, ok := s.reader.Views(); ok {
			return slices.Contains(names, view)
		}
	}
	h := s.holders[cluster.ViewDuty(view)]
	return h.name != "" || h.next != "" || slices.Contains(s.stored, view)
}

// dutyOf returns the duty whose holder answers for a view. The leader answers for views as of a moment, and for names
// that are no view.
func (s *state) dutyOf(view string) string {
	if view == "" {
		return cluster.Source
	}
	duty := cluster.ViewDuty(view)
	if h := s.holders[duty]; s.serves(duty) || h.alive && !h.self || s.exists(view) {
		return duty
	}
	return cluster.Source
}

// serves reports whether this node holds a duty, and its Server can answer for it.
func (s *state) serves(duty string) bool {
	if s.local == nil || !s.holders[duty].self {
		return false
	}
	if view, ok := viewOfDuty(duty); ok {
		return s.local.Serves(view)
	}
	return s.role == Leader && s.local.Serves("")
}

// dutiesOf returns the duties of a live node, in the order of their names.
func (s *state) dutiesOf(node string) (duties []string) {
	for duty, h := range s.holders {
		if h.alive && h.name == node {
			duties = append(duties, duty)
		}
	}
	slices.Sort(duties)
	return duties
}

// viewOfDuty returns the view that a duty writes. It reports false for the leader's duty.
func viewOfDuty(duty string) (string, bool) { return strings.CutPrefix(duty, cluster.ViewDuty("")) }

// leads reports whether this node answers as the leader.
func (s *state) leads() bool { return s.serves(cluster.Source) }
