package process

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/duration"
	"github.com/lanternist/lanternist/row"
)

const (
	// stepLimit is how long a step may take if the definition does not say so.
	stepLimit = "1h"
	// timeExample shows an expression for a time.
	timeExample = `"state.departure - duration('24h')"`
)

// limits reads "within" and "deadline" of a step or a group. Without either, it may take stepLimit.
func (p *parser) limits(s *state, n *yaml.Node, what string) {
	limit, deadline := find(n, "within"), find(n, deadlineTimer)
	if !slices.ContainsFunc(s.steps(), func(m *state) bool { return m.awaits || m.do == nil || m.do.emit == nil }) {
		for _, name := range []string{"within", deadlineTimer} {
			if given := find(n, name); given != nil {
				p.addf(given.Line, `%s has %q but no "until": the step ends as soon as the event is stored`, what, name)
			}
		}
		return
	}
	if deadline != nil {
		t := &timer{name: deadlineTimer, time: p.time(deadline, what+".deadline")}
		t.reaction = reaction{line: deadline.Line, to: toUndo, reason: p.compile("'"+pastDeadline+"'", deadline.Line, what, nil)}
		s.after = append(s.after, t)
	} else if limit == nil {
		limit = &yaml.Node{Kind: yaml.ScalarNode, Value: stepLimit, Line: n.Line}
	}
	if limit != nil {
		t := &timer{name: limit.Value, after: p.duration(limit, what+".within")}
		reason := fmt.Sprintf("'no result within %s'", strings.ReplaceAll(limit.Value, "'", ""))
		t.reaction = reaction{line: limit.Line, to: toUndo, reason: p.compile(reason, limit.Line, what, nil)}
		s.after = append(s.after, t)
	}
}

// wait reads a step that only waits for a time.
func (p *parser) wait(s *state, n *yaml.Node, what string) {
	s.awaits = true
	p.pairs(n, what+", which waits for a time,", []string{waitTimer, "when"}, func(key, value *yaml.Node) {
		if key.Value == waitTimer {
			s.after = []*timer{{name: waitTimer, time: p.time(value, what+".at"), reaction: reaction{line: value.Line}}}
		}
	})
}

// times reads "at" of a state: timers by name, each with its time and its reaction.
func (p *parser) times(s *state, n *yaml.Node, what string) {
	const example = "{reminder: {time: " + timeExample + ", emit: {trip.reminded: }}}"
	if n.Kind != yaml.MappingNode {
		p.addf(n.Line, "%s must be a mapping of timers, as in %s", what, example)
		return
	}
	p.pairs(n, what, nil, func(key, value *yaml.Node) {
		t, what := &timer{name: p.name(key, what)}, what+"."+key.Value
		s.after = append(s.after, t)
		if given := find(value, "time"); given == nil {
			p.addf(value.Line, `%s needs "time", as in %s`, what, example)
		} else if t.time = p.time(given, what+".time"); len(value.Content) == 2 {
			p.addf(value.Line, "%s does nothing", what)
		}
		if value.Kind != yaml.MappingNode {
			return
		}
		if r := p.reaction(value, what, append([]string{"time"}, reactionKeys[1:]...)); r != nil {
			t.reaction = *r
		}
	})
}

// time reads an expression for a time. It checks the type of a constant and of a single column.
func (p *parser) time(n *yaml.Node, what string) *expression {
	if _, err := duration.Parse(n.Value); err == nil {
		p.addf(n.Line, `%s: %s is a duration; write a time such as %s, or use "within" or "after"`, what, n.Value, timeExample)
		return nil
	}
	if n.Tag == "!!timestamp" { // CEL would subtract the month and the day from the year
		p.addf(n.Line, `%s: write a fixed time as "timestamp('2026-03-01T10:00:00Z')"`, what)
		return nil
	}
	e := p.expression(n, what, withState)
	switch {
	case e == nil:
	case len(e.names) == 0:
		if _, err := e.moment(&values{process: p.process}); err != nil {
			p.addf(n.Line, "%v", err)
		}
	case e.root == "state" && len(e.path) == 1:
		if class := p.process.column(e.path[0]).Type.Class; slices.Contains([]row.Class{row.Bool, row.Int, row.Float, row.Numeric}, class) {
			p.addf(n.Line, "%s: the column %s has no time; declare it as timestamptz", what, e.path[0])
		}
	}
	return e
}
