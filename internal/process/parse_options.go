package process

import (
	"time"

	"go.yaml.in/yaml/v3"
)

// maxLocks is how many locks an instance may take.
const maxLocks = 16

// options reads lock, early, moved and start_from. The states must have been read.
func (p *parser) options(n *yaml.Node) {
	if early := find(n, "early"); early != nil {
		p.process.Early = p.duration(early, "early")
	}
	if from := find(n, "start_from"); from != nil {
		if from.Value != "beginning" && from.Value != "end" {
			p.addf(from.Line, "start_from must be beginning or end")
		}
		p.process.FromBeginning = from.Value == "beginning"
	}
	if names := find(n, "moved"); names != nil {
		p.moved(names)
	}
	if lock := find(n, "lock"); lock != nil {
		p.lock(lock)
	}
	// The state exists without lock, too: instances of an older definition may be in it.
	limit := &timer{name: "1h", after: time.Hour}
	limit.stuck = p.compile("'another owner has had its lock for 1h'", n.Line, "lock", nil)
	p.process.waiting = &state{name: waitingForLock, after: []*timer{limit}, later: map[string]bool{}}
	for _, s := range p.process.states {
		for typ := range s.on {
			p.process.waiting.later[typ] = true
		}
	}
}

// moved reads the new names of states and steps.
func (p *parser) moved(n *yaml.Node) {
	p.process.renamed = map[string]string{}
	p.pairs(n, "moved", nil, func(key, value *yaml.Node) {
		old, name := p.name(key, "moved"), p.text(value, "moved."+key.Value)
		if p.process.state(old) != nil || old == waitingForLock {
			p.addf(key.Line, "moved: %q is still a state or step; write {old_name: new_name}", old)
		} else if name != "" && p.process.state(name) == nil {
			p.addf(value.Line, "moved.%s: there is no state or step %q", old, name)
		}
		p.process.renamed[old] = name
	})
}

// lock reads an expression, or a list of them.
func (p *parser) lock(n *yaml.Node) {
	nodes := []*yaml.Node{n}
	if n.Kind == yaml.SequenceNode {
		nodes = n.Content
	}
	if len(nodes) == 0 || len(nodes) > maxLocks {
		p.addf(n.Line, `lock needs 1 to %d expressions, such as "'order-' + key"`, maxLocks)
		return
	}
	for _, node := range nodes {
		p.process.locks = append(p.process.locks, p.expression(resolve(node), "lock", withState))
	}
}
