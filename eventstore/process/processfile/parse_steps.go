package processfile

import (
	"cmp"
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

var (
	actionKeys = []string{"emit", "http", "sql"}
	// stepKeys are the keys of "do" in a state, and allStepKeys those of a step.
	stepKeys    = append(actionKeys[:3:3], "undo", "keep", "retry", "refuse")
	allStepKeys = append(stepKeys[:7:7], "until", "unless", "within", process.DeadlineTimer, "when", "parallel", process.WaitTimer)
)

// steps compiles steps to states. Each leads to the next one, and a refusal undoes those before it.
func (p *parser) steps(n *yaml.Node) {
	var before *process.State
	p.stepList(n, "steps", func(key, value *yaml.Node) {
		s := p.addState(key, "steps")
		if before != nil {
			p.lead(before, s.Name)
		}
		before = s
		p.step(s, value)
	})
	if before != nil {
		p.lead(before, process.ToCompleted)
	}
}

// stepList calls visit with the name and the definition of each step of a list.
func (p *parser) stepList(n *yaml.Node, what string, visit func(key, value *yaml.Node)) {
	if n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		p.Addf(n.Line, "%s must be a list, for example: - reserve: {emit: {stock.requested: {order_id: state.order_id}}, undo: none}", what)
		return
	}
	for _, item := range yamlfile.Items(n) {
		if p.tooLarge {
			return
		}
		if item.Kind != yaml.MappingNode || len(item.Content) != 2 {
			p.Addf(item.Line, "a step is a mapping with its name as the only key; indent the rest below it")
			continue
		}
		visit(item.Content[0], yamlfile.Resolve(item.Content[1]))
	}
}

// lead lets a step lead to the next one.
func (p *parser) lead(from *process.State, to string) {
	from.Next = to
	for _, r := range from.Reactions() {
		r.To = cmp.Or(r.To, to)
	}
}

// step reads one step.
func (p *parser) step(s *process.State, n *yaml.Node) {
	what := "steps." + s.Name
	p.condition(s, n, what)
	switch {
	case yamlfile.Find(n, "parallel") != nil:
		p.group(s, n, what)
	case yamlfile.Find(n, process.WaitTimer) != nil:
		p.wait(s, n, what)
	default:
		if p.actingStep(s, n, what); s.Do != nil {
			p.limits(s, n, what)
		}
	}
}

// condition reads "when" of a step.
func (p *parser) condition(s *process.State, n *yaml.Node, what string) {
	if when := yamlfile.Find(n, "when"); when != nil {
		s.When = p.expression(when, what+".when", withState)
	}
}

// actingStep reads the action of a step, and the events that complete and refuse it.
func (p *parser) actingStep(s *process.State, n *yaml.Node, what string) {
	if s.Do = p.do(n, what, allStepKeys); s.Do == nil {
		return
	}
	if until := yamlfile.Find(n, "until"); until != nil {
		s.Awaits = true
		p.Pairs(until, what+".until", nil, func(key, value *yaml.Node) {
			r := &process.Reaction{Line: key.Line, Completes: true}
			if !yamlfile.IsNull(value) {
				p.Pairs(value, what+".until."+key.Value, []string{"keep"}, func(_, kept *yaml.Node) {
					r.Set = p.assignments(kept, what+".until."+key.Value+".keep", withEvent)
				})
			}
			s.On[p.eventType(key, what+".until")] = []*process.Reaction{r}
		})
	}
	if unless := yamlfile.Find(n, "unless"); unless != nil {
		if !s.Awaits {
			p.Addf(unless.Line, `%s has "unless" but no "until": nothing else would complete it`, what)
		}
		p.Pairs(unless, what+".unless", nil, func(key, value *yaml.Node) {
			typ := p.eventType(key, what+".unless")
			if s.On[typ] != nil {
				p.Addf(key.Line, "%s: %s cannot both complete and refuse it", what, typ)
			}
			s.On[typ] = []*process.Reaction{{Line: key.Line, To: process.ToUndo, Refused: true, Reason: p.expression(value, what+".unless."+key.Value, withEvent)}}
		})
	}
}

// do reads an action with its undo. Undo must be stated, so that it is not forgotten.
func (p *parser) do(n *yaml.Node, what string, known []string) *process.Step {
	s := &process.Step{Retry: process.DefaultRetry}
	var undo *yaml.Node
	p.Pairs(n, what, known, func(key, value *yaml.Node) {
		switch key.Value {
		case "undo":
			undo = value
		case "keep":
			s.Keep = p.assignments(value, what+".keep", withAnswer)
		case "retry":
			p.retry(&s.Retry, value, what+".retry")
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	s.Action = p.action(n, what)
	switch {
	case undo == nil:
		p.Addf(n.Line, `%s has no "undo"; write undo: none if there is nothing to undo`, what)
	case undo.Kind == yaml.ScalarNode && undo.Value == "none":
	default:
		p.Pairs(undo, what+".undo", actionKeys, func(*yaml.Node, *yaml.Node) {})
		a := p.action(undo, what+".undo")
		s.Undo = &a
	}
	if refuse := yamlfile.Find(n, "refuse"); refuse != nil {
		p.refusals(s, refuse, what+".refuse")
	}
	for _, name := range []string{"keep", "retry", "refuse"} {
		if given := yamlfile.Find(n, name); given != nil && s.Emit != nil {
			p.Addf(given.Line, "%s has %q, which only calls can have: an event has no answer", what, name)
		}
	}
	return s
}

func (p *parser) retry(r *process.Retry, n *yaml.Node, what string) {
	p.Pairs(n, what, []string{"attempts", "first", "max"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "attempts":
			if err := value.Decode(&r.Attempts); err != nil || r.Attempts < 1 || r.Attempts > 1000 {
				p.Addf(value.Line, "%s.attempts must be a number from 1 to 1000", what)
			}
		case "first":
			r.First = p.duration(value, what+".first")
		case "max":
			r.Max = p.duration(value, what+".max")
		}
	})
	if r.Max < r.First {
		p.Addf(n.Line, "%s: the first pause is longer than the longest one, max", what)
	}
}

// action reads exactly one of emit, http and sql.
func (p *parser) action(n *yaml.Node, what string) process.Action {
	a := process.Action{Line: n.Line}
	found := 0
	for _, name := range actionKeys {
		value := yamlfile.Find(n, name)
		if value == nil {
			continue
		}
		found++
		switch name {
		case "emit":
			a.Emit = p.emit(value, what+".emit", withState)
		case "http":
			a.HTTP = p.http(value, what+".http")
		case "sql":
			a.SQL = p.sql(value, what+".sql")
		}
	}
	if found != 1 && n.Kind == yaml.MappingNode {
		p.Addf(n.Line, "%s needs exactly one of emit, http and sql, and has %d of them", what, found)
	}
	return a
}

var methods = []string{"get", "post", "put", "patch", "delete"}

func (p *parser) http(n *yaml.Node, what string) *process.HTTPCall {
	c := &process.HTTPCall{}
	p.Pairs(n, what, append([]string{"service", "body"}, methods...), func(key, value *yaml.Node) {
		switch key.Value {
		case "service":
			c.Service = p.name(value, what+".service")
		case "body":
			c.Body = p.callData(value, what+".body")
		default:
			if c.Method != "" {
				p.Addf(key.Line, "%s has a second method, %s", what, key.Value)
			}
			c.Method, c.Path = strings.ToUpper(key.Value), p.expression(value, what+"."+key.Value, withState)
		}
	})
	if n.Kind == yaml.MappingNode && (yamlfile.Find(n, "service") == nil || c.Method == "") {
		p.Addf(n.Line, `%s needs a service and a method with the path, as in {service: payments, post: "'/charges'"}`, what)
	}
	return c
}

// functionName is a function with its schema. Nothing else can be called, so no text of SQL is ever run.
var functionName = regexp.MustCompile(`^[a-z_][a-z0-9_]*\.[a-z_][a-z0-9_]*$`)

func (p *parser) sql(n *yaml.Node, what string) *process.SQLCall {
	c := &process.SQLCall{}
	p.Pairs(n, what, []string{"function", "with"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "function":
			if c.Function = p.Text(value, what+".function"); c.Function != "" && !functionName.MatchString(c.Function) {
				p.Addf(value.Line, "%s.function: %q is no function with its schema, such as shop.reserve", what, c.Function)
			}
		case "with":
			if value.Kind != yaml.MappingNode {
				p.Addf(value.Line, "%s.with must be a mapping of the function's arguments, by name", what)
				return
			}
			c.With = p.callData(value, what+".with")
		}
	})
	if n.Kind == yaml.MappingNode && yamlfile.Find(n, "function") == nil {
		p.Addf(n.Line, "%s needs a function, as in {function: shop.reserve, with: {order_id: state.order_id}}", what)
	}
	return c
}
