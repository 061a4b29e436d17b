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
	if p.Locks != nil {
		d.Nodes = append(d.Nodes, DiagramNode{ID: WaitingForLock, Label: WaitingForLock, Kind: "state"})
		d.edge(from, WaitingForLock, label)
		from, label = WaitingForLock, "locked"
	}
	if len(p.States) > 0 { // a process in Go declares none
		d.edge(from, p.States[0].Name, label)
	}
	for _, s := range p.States {
		d.Nodes = append(d.Nodes, DiagramNode{ID: s.Name, Label: s.Name, Kind: "state"})
		d.state(s)
	}
	if d.leadsTo(ToCompleted) {
		d.Nodes = append(d.Nodes, DiagramNode{ID: ToCompleted, Label: p.Endings[Completed].Name, Kind: "end"})
	}
	if d.leadsTo(ToUndo) {
		name := p.Endings[Undone].Name
		d.Nodes = append(d.Nodes, DiagramNode{ID: ToUndo, Label: ToUndo, Kind: "undo"}, DiagramNode{ID: undoneNode, Label: name, Kind: "end"})
		d.edge(ToUndo, undoneNode, name)
	}
	d.showTargets(p)
	return d
}

// Node returns the node of instances with a state and a status, or nil if the diagram has none.
func (d *Diagram) Node(state string, status Status) *DiagramNode {
	id := map[Status]string{"": startNode, Running: state, Stuck: state, Undoing: ToUndo, Completed: ToCompleted, Undone: undoneNode}[status]
	if at := slices.IndexFunc(d.Nodes, func(n DiagramNode) bool { return n.ID == id }); at >= 0 {
		return &d.Nodes[at]
	}
	return nil
}

// state adds the transitions that leave a state. Reactions that stay in it have an edge back to it.
func (d *Diagram) state(s *State) {
	if s.When != nil {
		d.edge(s.Name, s.Next, "omitted unless ["+s.When.Text+"]")
	}
	for _, m := range s.Steps() {
		d.refusals(s, m)
	}
	switch {
	case s.Members != nil:
		d.edge(s.Name, s.Next, s.groupLabel())
	case s.Next != "" && !s.Awaits && s.calls():
		d.edge(s.Name, s.Next, "answered")
	case s.Next != "" && !s.Awaits:
		d.edge(s.Name, s.Next, "")
	}
	for _, typ := range s.Types() {
		for _, r := range s.On[typ] {
			switch completes := s.Next != "" && r.To == s.Next && !r.Common; {
			case completes && r.Member != nil: // it is in the label of the group
			case completes && s.calls():
				d.reaction(s, r, "answered and "+typ)
			default:
				d.reaction(s, r, typ)
			}
		}
	}
	for _, t := range s.After {
		if t.Time != nil {
			d.reaction(s, &t.Reaction, "at "+t.Time.Text)
		} else {
			d.reaction(s, &t.Reaction, "after "+t.Name)
		}
	}
}

// calls reports whether the action of a state is a call.
func (s *State) calls() bool { return s.Do != nil && s.Do.Emit == nil }

// refusals adds the ways in which the call of a state, or of a member of it, is refused.
func (d *Diagram) refusals(s, m *State) {
	if !m.calls() {
		return
	}
	name := ""
	if m != s {
		name = m.Name + " "
	}
	d.edge(s.Name, ToUndo, name+"refused")
	for _, r := range m.Do.Refusals {
		d.edge(s.Name, ToUndo, name+"answered ["+r.When.Text+"]")
	}
}

// groupLabel returns the members of a group, each with the events that complete it and its condition.
func (s *State) groupLabel() string {
	var labels []string
	for _, m := range s.Members {
		label := m.Name
		if until := slices.DeleteFunc(m.Types(), func(typ string) bool { return m.On[typ][0].Refused }); len(until) > 0 {
			label += " (" + strings.Join(until, " or ") + ")"
		}
		if m.When != nil {
			label += " [" + m.When.Text + "]"
		}
		labels = append(labels, label)
	}
	return strings.Join(labels, " and ")
}

func (d *Diagram) reaction(s *State, r *Reaction, label string) {
	if r.When != nil {
		label += " [" + r.When.Text + "]"
	}
	for _, e := range r.Emit {
		label += " / " + e.label()
	}
	if r.Stuck != nil {
		label += " / stuck"
	}
	d.Edges = append(d.Edges, DiagramEdge{From: s.Name, To: cmp.Or(r.To, s.Name), Label: label, stays: r.To == ""})
}

// label returns the type of the event, with its stream if that is not the instance's.
func (e *Emission) label() string {
	if e.To == nil {
		return e.Type
	}
	return e.Type + " to " + e.To.Text
}

// elsewhere returns the part of a label that shows the events for other streams.
func elsewhere(all []*Emission) (label string) {
	for _, e := range all {
		if e.To != nil {
			label += " / " + e.label()
		}
	}
	return label
}

// showTargets adds the events that states and endings append to other streams to the edges that lead there.
func (d *Diagram) showTargets(p *Process) {
	labels := map[string]string{ToCompleted: elsewhere(p.Endings[Completed].Emit), undoneNode: elsewhere(p.Endings[Undone].Emit)}
	for _, s := range p.States {
		for _, m := range s.Steps() {
			if m.Do != nil {
				labels[s.Name] += elsewhere(m.Do.Emit)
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
