package process

import (
	"go.yaml.in/yaml/v3"
)

// group reads a step whose members run in parallel.
func (p *parser) group(s *state, n *yaml.Node, what string) {
	p.pairs(n, what+", a parallel group,", []string{"parallel", "when", "within", deadlineTimer}, func(*yaml.Node, *yaml.Node) {})
	p.stepList(find(n, "parallel"), what+".parallel", func(key, value *yaml.Node) {
		m := p.newState(key, what+".parallel")
		m.group, s.members = s, append(s.members, m)
		p.member(m, value, what+"."+m.name)
	})
	p.limits(s, n, what)
}

// member reads a step of a group. The group gets its reactions.
func (p *parser) member(m *state, n *yaml.Node, what string) {
	if find(n, "parallel") != nil || find(n, waitTimer) != nil {
		p.addf(n.Line, `%s: a parallel step has one of emit, http and sql; put "parallel" and "at" before or after the group`, what)
		return
	}
	for _, name := range []string{"within", deadlineTimer} {
		if given := find(n, name); given != nil {
			p.addf(given.Line, `%s has %q, which applies to the whole group; write it beside "parallel"`, what, name)
		}
	}
	p.condition(m, n, what)
	p.actingStep(m, n, what)
	for _, typ := range m.types() {
		r := m.on[typ][0]
		if other := m.group.on[typ]; other != nil {
			p.addf(r.line, `%s: %s waits for %s too; give each parallel step its own events, or react in the "on" of the process`,
				what, other[0].member.name, typ)
		}
		r.member, m.group.on[typ] = m, m.on[typ]
	}
}
