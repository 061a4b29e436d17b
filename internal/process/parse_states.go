package process

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/duration"
	"github.com/lanternist/lanternist/suggest"
)

// addState adds a state or step.
func (p *parser) addState(key *yaml.Node, what string) *state {
	s := p.newState(key, what)
	p.process.states = append(p.process.states, s)
	return s
}

// newState returns a state, a step or a member of a group. Its name must be new.
func (p *parser) newState(key *yaml.Node, what string) *state {
	s := &state{name: p.name(key, what), line: key.Line, on: map[string][]*reaction{}}
	switch {
	case p.process.state(s.name) != nil:
		p.addf(key.Line, "%s: there is a %q already", what, s.name)
	case s.name == toCompleted, s.name == toUndo:
		p.addf(key.Line, "%s: %q has a meaning of its own as the target of a transition; choose another name", what, s.name)
	case s.name == waitingForLock:
		p.addf(key.Line, "%s: %q is the state in which an instance waits for its lock; choose another name", what, s.name)
	case len(p.process.allStates()) == maxStates:
		p.addf(key.Line, "a process has at most %d states or steps", maxStates)
	}
	return s
}

// states reads the states. The first is the initial one.
func (p *parser) states(n *yaml.Node) {
	p.pairs(n, "states", nil, func(key, value *yaml.Node) {
		s := p.addState(key, "states")
		what := "states." + key.Value
		p.pairs(value, what, []string{"do", "on", "after", "at"}, func(key, value *yaml.Node) {
			switch key.Value {
			case "do":
				s.do = p.do(value, what+".do", stepKeys)
			case "on":
				s.on = p.reactions(value, what+".on")
			case "at":
				p.times(s, value, what+".at")
			case "after":
				p.pairs(value, what+".after", nil, func(key, value *yaml.Node) {
					t := &timer{name: key.Value, after: p.duration(key, what+".after")}
					if r := p.reaction(value, what+".after."+key.Value, reactionKeys[1:]); r != nil {
						t.reaction = *r
					}
					s.after = append(s.after, t)
				})
			}
		})
		if len(s.on) == 0 && len(s.after) == 0 && value.Kind == yaml.MappingNode && find(value, "on") == nil && find(value, "at") == nil {
			p.addf(key.Line, `%s has no way out: add "on" or "after"`, what)
		}
		slices.SortStableFunc(s.after, func(a, b *timer) int { return cmp.Compare(a.after, b.after) })
	})
	if len(p.process.states) == 0 && n.Kind == yaml.MappingNode {
		p.addf(n.Line, "states has none")
	}
}

// duration reads how long something takes, such as 2h or 7d.
func (p *parser) duration(n *yaml.Node, what string) time.Duration {
	text := p.text(n, what)
	if text == "" {
		return 0
	}
	d, err := duration.Parse(text)
	if err != nil {
		p.addf(n.Line, "%s: %v", what, err)
	} else if d <= 0 {
		p.addf(n.Line, "%s: %s is too short", what, text)
	}
	return d
}

// reactions reads the reactions to events, by type. A type can have a list of them.
func (p *parser) reactions(n *yaml.Node, what string) map[string][]*reaction {
	all := map[string][]*reaction{}
	p.pairs(n, what, nil, func(key, value *yaml.Node) {
		typ := p.eventType(key, what)
		nodes := []*yaml.Node{value}
		if value.Kind == yaml.SequenceNode {
			nodes = value.Content
		}
		for i, node := range nodes {
			if r := p.reaction(resolve(node), what+"."+typ, reactionKeys); r != nil {
				all[typ] = append(all[typ], r)
				if r.when == nil && i+1 < len(nodes) && find(resolve(node), "when") == nil {
					p.addf(resolve(nodes[i+1]).Line, `%s.%s: this is never reached, because the entry before it has no "when"`, what, typ)
				}
			}
		}
	})
	return all
}

var reactionKeys = []string{"when", "set", "emit", "to", "reason", "stuck"}

// reaction reads what an event or a timer causes.
func (p *parser) reaction(n *yaml.Node, what string, known []string) *reaction {
	r := &reaction{line: n.Line}
	if n.Kind == yaml.MappingNode && (find(n, "http") != nil || find(n, "sql") != nil) {
		p.addf(n.Line, `%s: a call belongs to a state: go to a state with "do", which also has its undo`, what)
		return nil
	}
	p.pairs(n, what, known, func(key, value *yaml.Node) {
		switch key.Value {
		case "when":
			r.when = p.expression(value, what+".when", withEvent)
		case "set":
			r.set = p.assignments(value, what+".set", withEvent)
		case "emit":
			r.emit = p.emit(value, what+".emit", withEvent)
		case "to":
			r.to = p.text(value, what+".to")
		case "reason":
			r.reason = p.expression(value, what+".reason", withEvent)
		case "stuck":
			r.stuck = p.expression(value, what+".stuck", withEvent)
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	switch {
	case find(n, "stuck") != nil && find(n, "to") != nil:
		p.addf(n.Line, `%s has "to" and "stuck"; a stuck instance stays where it is`, what)
	case find(n, "reason") != nil && find(n, "to") == nil:
		p.addf(n.Line, `%s has a "reason" but no "to"`, what)
	case len(n.Content) == 0:
		p.addf(n.Line, "%s does nothing", what)
	}
	return r
}

// connect checks the targets of all reactions, and finds which events later states wait for.
func (p *parser) connect() {
	var names []string
	for _, s := range p.process.states {
		names = append(names, s.name)
	}
	names = append(names, toCompleted, toUndo)
	following := map[*state][]*state{}
	for _, s := range p.process.states {
		for _, r := range s.reactions() {
			if next := p.process.state(r.to); next != nil && next.group != nil {
				p.addf(r.line, "to: %s begins only together with its parallel steps; go to %s", r.to, next.group.name)
			} else if next != nil {
				following[s] = append(following[s], next)
			} else if r.to != "" && !slices.Contains(names, r.to) {
				p.addf(r.line, "to: there is no state %q%s; there are %s", r.to, suggest.Hint(r.to, names), strings.Join(names, ", "))
			}
		}
		if next := p.process.state(s.next); next != nil {
			following[s] = append(following[s], next)
		}
	}
	for _, s := range p.process.states {
		s.later = map[string]bool{}
		seen := map[*state]bool{}
		for open := following[s]; len(open) > 0; open = open[1:] {
			if seen[open[0]] {
				continue
			}
			seen[open[0]] = true
			open = append(open, following[open[0]]...)
			for typ := range open[0].on {
				s.later[typ] = true
			}
		}
	}
	if len(p.process.states) == 0 {
		return
	}
	reached := map[*state]bool{}
	for open := []*state{p.process.states[0]}; len(open) > 0; open = open[1:] {
		if !reached[open[0]] {
			reached[open[0]] = true
			open = append(open, following[open[0]]...)
		}
	}
	for _, s := range p.process.states {
		if !reached[s] {
			p.addf(s.line, "no transition leads to %q; remove it, or name it in a \"to\"", s.name)
		}
	}
}

// reactions returns all reactions of a state, those to events in the order of the types.
func (s *state) reactions() (all []*reaction) {
	for _, typ := range s.types() {
		all = append(all, s.on[typ]...)
	}
	for _, t := range s.after {
		all = append(all, &t.reaction)
	}
	return all
}

// types returns the event types that a state reacts to, in order.
func (s *state) types() (all []string) {
	for typ := range s.on {
		all = append(all, typ)
	}
	slices.Sort(all)
	return all
}
