package processfile

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// addState adds a state or step.
func (p *parser) addState(key *yaml.Node, what string) *process.State {
	s := p.newState(key, what)
	p.process.States = append(p.process.States, s)
	return s
}

// newState returns a state, a step or a member of a group. Its name must be new.
func (p *parser) newState(key *yaml.Node, what string) *process.State {
	s := &process.State{Name: p.name(key, what), Line: key.Line, On: map[string][]*process.Reaction{}}
	switch {
	case p.process.State(s.Name) != nil:
		p.Addf(key.Line, "%s: there is a %q already", what, s.Name)
	case s.Name == process.ToCompleted, s.Name == process.ToUndo:
		p.Addf(key.Line, "%s: %q has a meaning of its own as the target of a transition; choose another name", what, s.Name)
	case s.Name == process.WaitingForLock:
		p.Addf(key.Line, "%s: %q is the state in which an instance waits for its lock; choose another name", what, s.Name)
	}
	if p.tooLarge = len(p.process.AllStates()) >= process.MaxStates; p.tooLarge {
		p.Addf(key.Line, "a process has at most %d states or steps", process.MaxStates)
	}
	return s
}

// states reads the states. The first is the initial one.
func (p *parser) states(n *yaml.Node) {
	p.Pairs(n, "states", nil, func(key, value *yaml.Node) {
		if p.tooLarge {
			return
		}
		s := p.addState(key, "states")
		what := "states." + key.Value
		p.Pairs(value, what, []string{"do", "on", "after", "at"}, func(key, value *yaml.Node) {
			switch key.Value {
			case "do":
				s.Do = p.do(value, what+".do", stepKeys)
			case "on":
				s.On = p.reactions(value, what+".on")
			case "at":
				p.times(s, value, what+".at")
			case "after":
				p.Pairs(value, what+".after", nil, func(key, value *yaml.Node) {
					t := &process.StateTimer{Name: key.Value, After: p.duration(key, what+".after")}
					if r := p.reaction(value, what+".after."+key.Value, reactionKeys[1:]); r != nil {
						t.Reaction = *r
					}
					s.After = append(s.After, t)
				})
			}
		})
		if len(s.On) == 0 && len(s.After) == 0 && value.Kind == yaml.MappingNode && yamlfile.Find(value, "on") == nil && yamlfile.Find(value, "at") == nil {
			p.Addf(key.Line, `%s has no way out: add "on" or "after"`, what)
		}
		slices.SortStableFunc(s.After, func(a, b *process.StateTimer) int { return cmp.Compare(a.After, b.After) })
	})
	if len(p.process.States) == 0 && n.Kind == yaml.MappingNode {
		p.Addf(n.Line, "states has none")
	}
}

// duration reads how long something takes, such as 2h or 7d.
func (p *parser) duration(n *yaml.Node, what string) time.Duration {
	text := p.Text(n, what)
	if text == "" {
		return 0
	}
	d, err := yamlfile.ParseDuration(text)
	if err != nil {
		p.Addf(n.Line, "%s: %v", what, err)
	} else if d <= 0 {
		p.Addf(n.Line, "%s: %s is too short", what, text)
	}
	return d
}

// reactions reads the reactions to events, by type. A type can have a list of them.
func (p *parser) reactions(n *yaml.Node, what string) map[string][]*process.Reaction {
	all := map[string][]*process.Reaction{}
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		typ := p.eventType(key, what)
		nodes := yamlfile.Items(value)
		for i, node := range nodes {
			if r := p.reaction(node, what+"."+typ, reactionKeys); r != nil {
				all[typ] = append(all[typ], r)
				if r.When == nil && i+1 < len(nodes) && yamlfile.Find(node, "when") == nil {
					p.Addf(nodes[i+1].Line, `%s.%s: this is never reached, because the entry before it has no "when"`, what, typ)
				}
			}
		}
	})
	return all
}

var reactionKeys = []string{"when", "set", "emit", "to", "reason", "stuck"}

// reaction reads what an event or a timer causes.
func (p *parser) reaction(n *yaml.Node, what string, known []string) *process.Reaction {
	r := &process.Reaction{Line: n.Line}
	if n.Kind == yaml.MappingNode && (yamlfile.Find(n, "http") != nil || yamlfile.Find(n, "sql") != nil) {
		p.Addf(n.Line, `%s: a call belongs to a state: go to a state with "do", which also has its undo`, what)
		return nil
	}
	p.Pairs(n, what, known, func(key, value *yaml.Node) {
		switch key.Value {
		case "when":
			r.When = p.expression(value, what+".when", withEvent)
		case "set":
			r.Set = p.assignments(value, what+".set", withEvent)
		case "emit":
			r.Emit = p.emit(value, what+".emit", withEvent)
		case "to":
			r.To = p.Text(value, what+".to")
		case "reason":
			r.Reason = p.expression(value, what+".reason", withEvent)
		case "stuck":
			r.Stuck = p.expression(value, what+".stuck", withEvent)
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	switch {
	case yamlfile.Find(n, "stuck") != nil && yamlfile.Find(n, "to") != nil:
		p.Addf(n.Line, `%s has "to" and "stuck"; a stuck instance stays where it is`, what)
	case yamlfile.Find(n, "reason") != nil && yamlfile.Find(n, "to") == nil:
		p.Addf(n.Line, `%s has a "reason" but no "to"`, what)
	case len(n.Content) == 0:
		p.Addf(n.Line, "%s does nothing", what)
	}
	return r
}

// connect checks the targets of all reactions, and finds which events later states wait for.
func (p *parser) connect() {
	var names []string
	for _, s := range p.process.States {
		names = append(names, s.Name)
	}
	names = append(names, process.ToCompleted, process.ToUndo)
	following := map[*process.State][]*process.State{}
	for _, s := range p.process.States {
		for _, r := range s.Reactions() {
			if next := p.process.State(r.To); next != nil && next.Group != nil {
				p.Addf(r.Line, "to: %s begins only together with its parallel steps; go to %s", r.To, next.Group.Name)
			} else if next != nil {
				following[s] = append(following[s], next)
			} else if r.To != "" && !slices.Contains(names, r.To) {
				p.Addf(r.Line, "to: there is no state %q%s; there are %s", r.To, diag.Suggestion(r.To, names), strings.Join(names, ", "))
			}
		}
		if next := p.process.State(s.Next); next != nil {
			following[s] = append(following[s], next)
		}
	}
	for _, s := range p.process.States {
		s.Later = map[string]bool{}
		for later := range reachable(following, following[s]) {
			for typ := range later.On {
				s.Later[typ] = true
			}
		}
	}
	if len(p.process.States) == 0 {
		return
	}
	reached := reachable(following, p.process.States[:1])
	for _, s := range p.process.States {
		if !reached[s] {
			p.Addf(s.Line, "no transition leads to %q; remove it, or name it in a \"to\"", s.Name)
		}
	}
}

// reachable returns the given states, and all that can follow them.
func reachable(following map[*process.State][]*process.State, from []*process.State) map[*process.State]bool {
	reached := map[*process.State]bool{}
	for open := slices.Clone(from); len(open) > 0; open = open[1:] {
		if !reached[open[0]] {
			reached[open[0]] = true
			open = append(open, following[open[0]]...)
		}
	}
	return reached
}
