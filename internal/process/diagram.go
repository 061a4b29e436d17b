package process

import (
	"cmp"
	"slices"
	"strings"
)

// The IDs of nodes that no definition names.
const (
	startNode  = "[*]"
	undoneNode = "[undone]"
)

// Diagram has the states of a process and the transitions between them.
type Diagram struct {
	Nodes []DiagramNode `json:"nodes" doc:"In the order of the definition."`
	Edges []DiagramEdge `json:"edges"`
}

// DiagramNode is a state, the start, the compensation or an end.
type DiagramNode struct {
	ID        string `json:"id"`
	Label     string `json:"label"`
	Kind      string `json:"kind" enum:"start,state,undo,end"`
	Instances int    `json:"instances"`
	Stuck     int    `json:"stuck"`
	Visited   bool   `json:"visited,omitempty" doc:"Whether the requested instance has been here."`
	Current   bool   `json:"current,omitempty" doc:"Whether the requested instance is here."`
}

// DiagramEdge is a transition.
type DiagramEdge struct {
	From  string `json:"from"`
	To    string `json:"to"`
	Label string `json:"label"`

	stays bool // the state is not entered again
}

// Diagram returns the diagram of the process, without instances.
func (p *Process) Diagram() *Diagram {
	d := &Diagram{Nodes: []DiagramNode{{ID: startNode, Label: "start", Kind: "start"}}}
	from, label := startNode, p.Start
	if p.locks != nil {
		d.Nodes = append(d.Nodes, DiagramNode{ID: waitingForLock, Label: waitingForLock, Kind: "state"})
		d.edge(from, waitingForLock, label)
		from, label = waitingForLock, "locked"
	}
	if len(p.states) > 0 { // a process in Go declares none
		d.edge(from, p.states[0].name, label)
	}
	for _, s := range p.states {
		d.Nodes = append(d.Nodes, DiagramNode{ID: s.name, Label: s.name, Kind: "state"})
		d.state(s)
	}
	if d.leadsTo(toCompleted) {
		d.Nodes = append(d.Nodes, DiagramNode{ID: toCompleted, Label: p.endings[Completed].name, Kind: "end"})
	}
	if d.leadsTo(toUndo) {
		name := p.endings[Undone].name
		d.Nodes = append(d.Nodes, DiagramNode{ID: toUndo, Label: toUndo, Kind: "undo"}, DiagramNode{ID: undoneNode, Label: name, Kind: "end"})
		d.edge(toUndo, undoneNode, name)
	}
	d.showTargets(p)
	return d
}

// Node returns the node of instances with a state and a status, or nil if the diagram has none.
func (d *Diagram) Node(state string, status Status) *DiagramNode {
	id := map[Status]string{"": startNode, Running: state, Stuck: state, Undoing: toUndo, Completed: toCompleted, Undone: undoneNode}[status]
	if at := slices.IndexFunc(d.Nodes, func(n DiagramNode) bool { return n.ID == id }); at >= 0 {
		return &d.Nodes[at]
	}
	return nil
}

// state adds the transitions that leave a state. Reactions that stay in it have an edge back to it.
func (d *Diagram) state(s *state) {
	if s.when != nil {
		d.edge(s.name, s.next, "omitted unless ["+s.when.text+"]")
	}
	for _, m := range s.steps() {
		d.refusals(s, m)
	}
	switch {
	case s.members != nil:
		d.edge(s.name, s.next, s.groupLabel())
	case s.next != "" && !s.awaits && s.calls():
		d.edge(s.name, s.next, "answered")
	case s.next != "" && !s.awaits:
		d.edge(s.name, s.next, "")
	}
	for _, typ := range s.types() {
		for _, r := range s.on[typ] {
			switch completes := s.next != "" && r.to == s.next && !r.common; {
			case completes && r.member != nil: // it is in the label of the group
			case completes && s.calls():
				d.reaction(s, r, "answered and "+typ)
			default:
				d.reaction(s, r, typ)
			}
		}
	}
	for _, t := range s.after {
		if t.time != nil {
			d.reaction(s, &t.reaction, "at "+t.time.text)
		} else {
			d.reaction(s, &t.reaction, "after "+t.name)
		}
	}
}

// calls reports whether the action of a state is a call.
func (s *state) calls() bool { return s.do != nil && s.do.emit == nil }

// refusals adds the ways in which the call of a state, or of a member of it, is refused.
func (d *Diagram) refusals(s, m *state) {
	if !m.calls() {
		return
	}
	name := ""
	if m != s {
		name = m.name + " "
	}
	d.edge(s.name, toUndo, name+"refused")
	for _, r := range m.do.refusals {
		d.edge(s.name, toUndo, name+"answered ["+r.when.text+"]")
	}
}

// groupLabel returns the members of a group, each with the events that complete it and its condition.
func (s *state) groupLabel() string {
	var labels []string
	for _, m := range s.members {
		label := m.name
		if until := slices.DeleteFunc(m.types(), func(typ string) bool { return m.on[typ][0].refused }); len(until) > 0 {
			label += " (" + strings.Join(until, " or ") + ")"
		}
		if m.when != nil {
			label += " [" + m.when.text + "]"
		}
		labels = append(labels, label)
	}
	return strings.Join(labels, " and ")
}

func (d *Diagram) reaction(s *state, r *reaction, label string) {
	if r.when != nil {
		label += " [" + r.when.text + "]"
	}
	for _, e := range r.emit {
		label += " / " + e.label()
	}
	if r.stuck != nil {
		label += " / stuck"
	}
	d.Edges = append(d.Edges, DiagramEdge{From: s.name, To: cmp.Or(r.to, s.name), Label: label, stays: r.to == ""})
}

// label returns the type of the event, with its stream if that is not the instance's.
func (e *emission) label() string {
	if e.to == nil {
		return e.typ
	}
	return e.typ + " to " + e.to.text
}

// elsewhere returns the part of a label that shows the events for other streams.
func elsewhere(all []*emission) (label string) {
	for _, e := range all {
		if e.to != nil {
			label += " / " + e.label()
		}
	}
	return label
}

// showTargets adds the events that states and endings append to other streams to the edges that lead there.
func (d *Diagram) showTargets(p *Process) {
	labels := map[string]string{toCompleted: elsewhere(p.endings[Completed].emit), undoneNode: elsewhere(p.endings[Undone].emit)}
	for _, s := range p.states {
		for _, m := range s.steps() {
			if m.do != nil {
				labels[s.name] += elsewhere(m.do.emit)
			}
		}
	}
	for n := range d.Edges {
		if e := &d.Edges[n]; !e.stays {
			e.Label = strings.TrimSpace(e.Label + labels[e.To])
		}
	}
}

func (d *Diagram) edge(from, to, label string) {
	d.Edges = append(d.Edges, DiagramEdge{From: from, To: to, Label: label})
}

func (d *Diagram) leadsTo(id string) bool {
	return slices.ContainsFunc(d.Edges, func(e DiagramEdge) bool { return e.To == id })
}
