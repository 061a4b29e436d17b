package processfile

import (
	"fmt"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

const (
	// stepLimit is how long a step may take if the definition does not say so.
	stepLimit = "1h"
	// timeExample shows an expression for a time.
	timeExample = `"state.departure - duration('24h')"`
)

// limits reads "within" and "deadline" of a step or a group. Without either, it may take stepLimit.
func (p *parser) limits(s *process.State, n *yaml.Node, what string) {
	limit, deadline := yamlfile.Find(n, "within"), yamlfile.Find(n, process.DeadlineTimer)
	if !slices.ContainsFunc(s.Steps(), func(m *process.State) bool { return m.Awaits || m.Do == nil || m.Do.Emit == nil }) {
		for _, name := range []string{"within", process.DeadlineTimer} {
			if given := yamlfile.Find(n, name); given != nil {
				p.Addf(given.Line, `%s has %q but no "until": the step ends as soon as the event is stored`, what, name)
			}
		}
		return
	}
	if deadline != nil {
		t := &process.StateTimer{Name: process.DeadlineTimer, Time: p.time(deadline, what+".deadline")}
		t.Reaction = process.Reaction{Line: deadline.Line, To: process.ToUndo, Reason: p.compile("'"+process.PastDeadline+"'", deadline.Line, what, nil)}
		s.After = append(s.After, t)
	} else if limit == nil {
		limit = &yaml.Node{Kind: yaml.ScalarNode, Value: stepLimit, Line: n.Line}
	}
	if limit != nil {
		t := &process.StateTimer{Name: limit.Value, After: p.duration(limit, what+".within")}
		reason := fmt.Sprintf("'no result within %s'", strings.ReplaceAll(limit.Value, "'", ""))
		t.Reaction = process.Reaction{Line: limit.Line, To: process.ToUndo, Reason: p.compile(reason, limit.Line, what, nil)}
		s.After = append(s.After, t)
	}
}

// wait reads a step that only waits for a time.
func (p *parser) wait(s *process.State, n *yaml.Node, what string) {
	s.Awaits = true
	p.Pairs(n, what+", which waits for a time,", []string{process.WaitTimer, "when"}, func(key, value *yaml.Node) {
		if key.Value == process.WaitTimer {
			s.After = []*process.StateTimer{{Name: process.WaitTimer, Time: p.time(value, what+".at"), Line: value.Line}}
		}
	})
}

// times reads "at" of a state: timers by name, each with its time and its reaction.
func (p *parser) times(s *process.State, n *yaml.Node, what string) {
	const example = "{reminder: {time: " + timeExample + ", emit: {trip.reminded: }}}"
	if n.Kind != yaml.MappingNode {
		p.Addf(n.Line, "%s must be a mapping of timers, as in %s", what, example)
		return
	}
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		t, what := &process.StateTimer{Name: p.name(key, what)}, what+"."+key.Value
		s.After = append(s.After, t)
		if given := yamlfile.Find(value, "time"); given == nil {
			p.Addf(value.Line, `%s needs "time", as in %s`, what, example)
		} else if t.Time = p.time(given, what+".time"); len(value.Content) == 2 {
			p.Addf(value.Line, "%s does nothing", what)
		}
		if value.Kind != yaml.MappingNode {
			return
		}
		if r := p.reaction(value, what, append([]string{"time"}, reactionKeys[1:]...)); r != nil {
			t.Reaction = *r
		}
	})
}

// time reads an expression for a time. It checks the type of a constant and of a single column.
func (p *parser) time(n *yaml.Node, what string) *process.Expression {
	if _, err := yamlfile.ParseDuration(n.Value); err == nil {
		p.Addf(n.Line, `%s: %s is a duration; write a time such as %s, or use "within" or "after"`, what, n.Value, timeExample)
		return nil
	}
	if n.Tag == "!!timestamp" { // CEL would subtract the month and the day from the year
		p.Addf(n.Line, `%s: write a fixed time as "timestamp('2026-03-01T10:00:00Z')"`, what)
		return nil
	}
	e := p.expression(n, what, withState)
	switch {
	case e == nil:
	case e.Constant:
		if _, err := e.Moment(&process.Values{Process: p.process}); err != nil {
			p.Addf(n.Line, "%v", err)
		}
	case e.Root == "state" && len(e.Path) == 1:
		if class := p.process.Column(e.Path[0]).Type.Class; slices.Contains([]row.Class{row.Bool, row.Int, row.Float, row.Numeric}, class) {
			p.Addf(n.Line, "%s: the column %s has no time; declare it as timestamptz", what, e.Path[0])
		}
	}
	return e
}
