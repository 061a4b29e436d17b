package processfile

import (
	"slices"
	"strconv"
	"time"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// maxLocks is how many locks an instance may take.
const maxLocks = 16

// options reads lock, early, metadata, moved, start_from and versions. The states must have been read.
func (p *parser) options(n *yaml.Node) {
	if early := yamlfile.Find(n, "early"); early != nil {
		p.process.Early = p.duration(early, "early")
	}
	if names := yamlfile.Find(n, "metadata"); names != nil {
		p.metadata(names)
	}
	if from := yamlfile.Find(n, "start_from"); from != nil {
		if from.Value != "beginning" && from.Value != "end" {
			p.Addf(from.Line, "start_from must be beginning or end")
		}
		p.process.FromBeginning = from.Value == "beginning"
	}
	if versions := yamlfile.Find(n, "versions"); versions != nil {
		p.versions(versions)
	}
	if names := yamlfile.Find(n, "moved"); names != nil {
		p.moved(names)
	}
	if lock := yamlfile.Find(n, "lock"); lock != nil {
		p.lock(lock)
	}
	// The state exists without lock, too: instances of an older definition may be in it.
	limit := &process.StateTimer{Name: "1h", After: time.Hour}
	limit.Stuck = p.compile("'another owner has had its lock for 1h'", n.Line, "lock", nil)
	p.process.Waiting = &process.State{Name: process.WaitingForLock, After: []*process.StateTimer{limit}, Later: map[string]bool{}}
	for _, s := range p.process.States {
		for typ := range s.On {
			p.process.Waiting.Later[typ] = true
		}
	}
}

// versions reads the versions of the event types that the process reads or emits.
func (p *parser) versions(n *yaml.Node) {
	p.process.Versions = process.Versions{Named: map[string]int{}, Line: n.Line}
	types := p.process.AllTypes()
	p.Pairs(n, "versions", nil, func(key, value *yaml.Node) {
		if !slices.Contains(types, key.Value) {
			p.Addf(key.Line, "versions: the process neither reads nor emits %q%s", key.Value, diag.Suggestion(key.Value, types))
		}
		version, err := strconv.ParseInt(value.Value, 10, 32)
		if err != nil || version < 1 || value.ShortTag() != "!!int" {
			p.Addf(value.Line, "versions.%s must be a number from 1", key.Value)
		}
		p.process.Versions.Named[key.Value] = int(version)
	})
}

// moved reads the new names of states and steps.
func (p *parser) moved(n *yaml.Node) {
	p.process.Renamed = map[string]string{}
	p.Pairs(n, "moved", nil, func(key, value *yaml.Node) {
		old, name := p.name(key, "moved"), p.Text(value, "moved."+key.Value)
		if p.process.State(old) != nil || old == process.WaitingForLock {
			p.Addf(key.Line, "moved: %q is still a state or step; write {old_name: new_name}", old)
		} else if name != "" && p.process.State(name) == nil {
			p.Addf(value.Line, "moved.%s: there is no state or step %q", old, name)
		}
		p.process.Renamed[old] = name
	})
}

// metadata reads the name of a member, or a list of them, which may be empty.
func (p *parser) metadata(n *yaml.Node) {
	p.process.Metadata = []string{}
	for _, node := range yamlfile.Items(n) {
		name := p.Text(node, "metadata")
		if err := process.CheckMember(name); err != nil {
			p.Addf(node.Line, "metadata: %v", err)
		}
		p.process.Metadata = append(p.process.Metadata, name)
	}
}

// lock reads an expression, or a list of them.
func (p *parser) lock(n *yaml.Node) {
	nodes := yamlfile.Items(n)
	if len(nodes) == 0 || len(nodes) > maxLocks {
		p.Addf(n.Line, `lock needs 1 to %d expressions, such as "'order-' + key"`, maxLocks)
		return
	}
	for _, node := range nodes {
		p.process.Locks = append(p.process.Locks, p.expression(node, "lock", withState))
	}
}
