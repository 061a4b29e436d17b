package front

import (
	"net/http"
	"slices"

	"github.com/lanternist/lanternist/httpapi/reads"
	"github.com/lanternist/lanternist/httpapi/wire"
	"github.com/lanternist/lanternist/store/cluster"
)

// Cluster implements httpapi.Node. It lists the duty of each view, even if it was never taken, and no free duty of a
// removed view.
func (f *Front) Cluster() wire.ClusterStatus {
	roster, s := f.options.Member.Roster(), f.state.Load()
	status := wire.ClusterStatus{
		Node: f.peers.self, Reachable: f.options.Member.Reachable(), Digest: f.options.Digest(), Nodes: []wire.NodeStatus{},
	}
	for _, n := range roster.Nodes {
		status.Nodes = append(status.Nodes, wire.NodeStatus{
			Name: n.Name, Address: n.Address, Version: n.Version, Alive: n.Alive, Ready: n.Alive && n.Ready, Waiting: n.Waiting,
			Digest: n.Digest, DigestDiffers: differs(n.Digest, status.Digest), Unreachable: n.Unreachable,
		})
	}
	duties := []string{cluster.Source}
	for _, view := range s.views() {
		duties = append(duties, cluster.ViewDuty(view))
	}
	for _, d := range roster.Duties {
		if view, ok := viewOfDuty(d.Name); ok && (s.holders[d.Name].alive || s.exists(view)) {
			duties = append(duties, d.Name)
		}
	}
	slices.Sort(duties)
	for _, name := range slices.Compact(duties) {
		d := roster.Duty(name)
		holder, taken := roster.Holder(name)
		held := taken && holder.Alive
		status.Duties = append(status.Duties, wire.DutyStatus{Name: name, Term: d.Term, Node: d.Node, Held: held, Next: d.Next})
		if name == cluster.Source && held {
			status.Leader = d.Node
		}
	}
	return status
}

// differs reports whether a node's digest and the stored one are known and not equal.
func differs(digest, stored string) bool { return digest != "" && stored != "" && digest != stored }

// serveStatusWithoutLeader answers /v1/status with what this node knows itself.
func (f *Front) serveStatusWithoutLeader(w http.ResponseWriter, why string) {
	status := f.port.Status(why)
	status.Cluster = new(f.Cluster())
	writeJSON(w, status)
}

// NotReady implements httpapi.Node. A node is ready if its own views are kept up to date, and it can read all others
// from the sinks. For reads, one view is enough. A node that cannot read the sinks at all needs a leader.
//
// A view that this version compiles differently needs a live holder. A rolling upgrade waits for each node to be ready,
// and the view is built again only after the last one.
func (f *Front) NotReady(forReads bool) []string {
	if f.draining.Load() {
		return []string{"the node is stopping"}
	}
	if f.options.Refusing != nil {
		if why := f.options.Refusing(); why != "" {
			return []string{why}
		}
	}
	s := f.state.Load()
	if f.options.Starting != nil && f.options.Starting() && !s.leads() {
		return append(s.withoutLeader(), "the node has not looked up all views in the sinks yet")
	}
	return s.viewsNotReady(forReads)
}

// viewsNotReady is NotReady for a node that has started.
func (s *state) viewsNotReady(forReads bool) []string {
	var reasons []string
	readable, own := false, false
	for _, view := range s.views() {
		if s.serves(cluster.ViewDuty(view)) {
			own = true
		} else if h := s.holders[cluster.ViewDuty(view)]; h.alive && !h.self && s.reader.NeedsHolder(view) {
			readable = true
		} else if why := s.reader.Unreadable(view); why != "" {
			reasons = append(reasons, why)
			readable = readable || hasReadableSink(s.reader.View(view))
		} else {
			readable = readable || s.reader.View(view) != nil
		}
	}
	if forReads && readable {
		return nil
	}
	if !own && !s.leads() {
		if len(reasons) > 0 || readable {
			return reasons
		}
		return s.withoutLeader()
	}
	local := s.local.NotReady(forReads)
	if forReads && own && len(local) == 0 {
		return nil
	}
	return append(reasons, local...)
}

// hasReadableSink reports whether a view of the Reader answers either searches or reads by id. v may be nil.
func hasReadableSink(v *reads.View) bool {
	answers := func(p reads.Projector) bool {
		remote, ok := p.(reads.Checkpointed)
		if ok {
			_, _, ok = remote.Checkpoint()
		}
		return ok
	}
	return v != nil && (v.Cache != nil && answers(v.Cache.Projector) || v.Search != nil && answers(v.Search.Projector))
}

// withoutLeader returns a reason unless another node is the leader.
func (s *state) withoutLeader() []string {
	switch h := s.holders[cluster.Source]; {
	case h.self:
		return []string{"the node is becoming the leader"}
	case !h.alive:
		return []string{"no node is the leader"}
	}
	return nil
}
