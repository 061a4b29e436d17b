package processfile

import (
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// group reads a step whose members run in parallel.
func (p *parser) group(s *process.State, n *yaml.Node, what string) {
	p.Pairs(n, what+", a parallel group,", []string{"parallel", "when", "within", process.DeadlineTimer}, func(*yaml.Node, *yaml.Node) {})
	p.stepList(yamlfile.Find(n, "parallel"), what+".parallel", func(key, value *yaml.Node) {
		m := p.newState(key, what+".parallel")
		m.Group, s.Members = s, append(s.Members, m)
		p.member(m, value, what+"."+m.Name)
	})
	p.limits(s, n, what)
}

// member reads a step of a group. The group gets its reactions.
func (p *parser) member(m *process.State, n *yaml.Node, what string) {
	if yamlfile.Find(n, "parallel") != nil || yamlfile.Find(n, process.WaitTimer) != nil {
		p.Addf(n.Line, `%s: a parallel step has one of emit, http and sql; put "parallel" and "at" before or after the group`, what)
		return
	}
	for _, name := range []string{"within", process.DeadlineTimer} {
		if given := yamlfile.Find(n, name); given != nil {
			p.Addf(given.Line, `%s has %q, which applies to the whole group; write it beside "parallel"`, what, name)
		}
	}
	p.condition(m, n, what)
	p.actingStep(m, n, what)
	for _, typ := range m.Types() {
		r := m.On[typ][0]
		if other := m.Group.On[typ]; other != nil {
			p.Addf(r.Line, `%s: %s waits for %s too; give each parallel step its own events, or react in the "on" of the process`,
				what, other[0].Member.Name, typ)
		}
		r.Member, m.Group.On[typ] = m, m.On[typ]
	}
}
