package process

import (
	"regexp"
	"strings"

	"go.yaml.in/yaml/v3"
)

var (
	actionKeys = []string{"emit", "http", "sql"}
	// stepKeys are the keys of "do" in a state, and allStepKeys those of a step.
	stepKeys    = append(actionKeys[:3:3], "undo", "keep", "retry", "refuse")
	allStepKeys = append(stepKeys[:7:7], "until", "unless", "within", deadlineTimer, "when", "parallel", waitTimer)
)

// steps compiles steps to states. Each leads to the next one, and a refusal undoes those before it.
func (p *parser) steps(n *yaml.Node) {
	var before *state
	p.stepList(n, "steps", func(key, value *yaml.Node) {
		s := p.addState(key, "steps")
		if before != nil {
			p.lead(before, s.name)
		}
		before = s
		p.step(s, value)
	})
	if before != nil {
		p.lead(before, toCompleted)
	}
}

// stepList calls visit with the name and the definition of each step of a list.
func (p *parser) stepList(n *yaml.Node, what string, visit func(key, value *yaml.Node)) {
	if n.Kind != yaml.SequenceNode || len(n.Content) == 0 {
		p.addf(n.Line, "%s must be a list, for example: - reserve: {emit: {stock.requested: {order_id: state.order_id}}, undo: none}", what)
		return
	}
	for _, item := range n.Content {
		if item = resolve(item); item.Kind != yaml.MappingNode || len(item.Content) != 2 {
			p.addf(item.Line, "a step is a mapping with its name as the only key; indent the rest below it")
			continue
		}
		visit(item.Content[0], resolve(item.Content[1]))
	}
}

// lead lets a step lead to the next one.
func (p *parser) lead(from *state, to string) {
	from.next = to
	for _, r := range from.reactions() {
		if r.to == "" {
			r.to = to
		}
	}
}

// step reads one step.
func (p *parser) step(s *state, n *yaml.Node) {
	what := "steps." + s.name
	p.condition(s, n, what)
	switch {
	case find(n, "parallel") != nil:
		p.group(s, n, what)
	case find(n, waitTimer) != nil:
		p.wait(s, n, what)
	default:
		if p.actingStep(s, n, what); s.do != nil {
			p.limits(s, n, what)
		}
	}
}

// condition reads "when" of a step.
func (p *parser) condition(s *state, n *yaml.Node, what string) {
	if when := find(n, "when"); when != nil {
		s.when = p.expression(when, what+".when", withState)
	}
}

// actingStep reads the action of a step, and the events that complete and refuse it.
func (p *parser) actingStep(s *state, n *yaml.Node, what string) {
	if s.do = p.do(n, what, allStepKeys); s.do == nil {
		return
	}
	if until := find(n, "until"); until != nil {
		s.awaits = true
		p.pairs(until, what+".until", nil, func(key, value *yaml.Node) {
			r := &reaction{line: key.Line, completes: true}
			if !isNull(value) {
				p.pairs(value, what+".until."+key.Value, []string{"keep"}, func(_, kept *yaml.Node) {
					r.set = p.assignments(kept, what+".until."+key.Value+".keep", withEvent)
				})
			}
			s.on[p.eventType(key, what+".until")] = []*reaction{r}
		})
	}
	if unless := find(n, "unless"); unless != nil {
		if !s.awaits {
			p.addf(unless.Line, `%s has "unless" but no "until": nothing else would complete it`, what)
		}
		p.pairs(unless, what+".unless", nil, func(key, value *yaml.Node) {
			typ := p.eventType(key, what+".unless")
			if s.on[typ] != nil {
				p.addf(key.Line, "%s: %s cannot both complete and refuse it", what, typ)
			}
			s.on[typ] = []*reaction{{line: key.Line, to: toUndo, refused: true, reason: p.expression(value, what+".unless."+key.Value, withEvent)}}
		})
	}
}

// do reads an action with its undo. Undo must be stated, so that it is not forgotten.
func (p *parser) do(n *yaml.Node, what string, known []string) *step {
	s := &step{retry: defaultRetry}
	var undo *yaml.Node
	p.pairs(n, what, known, func(key, value *yaml.Node) {
		switch key.Value {
		case "undo":
			undo = value
		case "keep":
			s.keep = p.assignments(value, what+".keep", withAnswer)
		case "retry":
			p.retry(&s.retry, value, what+".retry")
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	s.action = p.action(n, what)
	switch {
	case undo == nil:
		p.addf(n.Line, `%s has no "undo"; write undo: none if there is nothing to undo`, what)
	case undo.Kind == yaml.ScalarNode && undo.Value == "none":
	default:
		p.pairs(undo, what+".undo", actionKeys, func(*yaml.Node, *yaml.Node) {})
		a := p.action(undo, what+".undo")
		s.undo = &a
	}
	if refuse := find(n, "refuse"); refuse != nil {
		p.refusals(s, refuse, what+".refuse")
	}
	for _, name := range []string{"keep", "retry", "refuse"} {
		if given := find(n, name); given != nil && s.emit != nil {
			p.addf(given.Line, "%s has %q, which only calls can have: an event has no answer", what, name)
		}
	}
	return s
}

func (p *parser) retry(r *Retry, n *yaml.Node, what string) {
	p.pairs(n, what, []string{"attempts", "first", "max"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "attempts":
			if err := value.Decode(&r.Attempts); err != nil || r.Attempts < 1 || r.Attempts > 1000 {
				p.addf(value.Line, "%s.attempts must be a number from 1 to 1000", what)
			}
		case "first":
			r.First = p.duration(value, what+".first")
		case "max":
			r.Max = p.duration(value, what+".max")
		}
	})
	if r.Max < r.First {
		p.addf(n.Line, "%s: the first pause is longer than the longest one, max", what)
	}
}

// action reads exactly one of emit, http and sql.
func (p *parser) action(n *yaml.Node, what string) action {
	a := action{line: n.Line}
	found := 0
	for _, name := range actionKeys {
		value := find(n, name)
		if value == nil {
			continue
		}
		found++
		switch name {
		case "emit":
			a.emit = p.emit(value, what+".emit", withState)
		case "http":
			a.http = p.http(value, what+".http")
		case "sql":
			a.sql = p.sql(value, what+".sql")
		}
	}
	if found != 1 && n.Kind == yaml.MappingNode {
		p.addf(n.Line, "%s needs exactly one of emit, http and sql, and has %d of them", what, found)
	}
	return a
}

var methods = []string{"get", "post", "put", "patch", "delete"}

func (p *parser) http(n *yaml.Node, what string) *httpCall {
	c := &httpCall{}
	p.pairs(n, what, append([]string{"service", "body"}, methods...), func(key, value *yaml.Node) {
		switch key.Value {
		case "service":
			c.service = p.name(value, what+".service")
		case "body":
			c.body = p.callData(value, what+".body")
		default:
			if c.method != "" {
				p.addf(key.Line, "%s has a second method, %s", what, key.Value)
			}
			c.method, c.path = strings.ToUpper(key.Value), p.expression(value, what+"."+key.Value, withState)
		}
	})
	if n.Kind == yaml.MappingNode && (find(n, "service") == nil || c.method == "") {
		p.addf(n.Line, `%s needs a service and a method with the path, as in {service: payments, post: "'/charges'"}`, what)
	}
	return c
}

// functionName is a function with its schema. Nothing else can be called, so no text of SQL is ever run.
var functionName = regexp.MustCompile(`^[a-z_][a-z0-9_]*\.[a-z_][a-z0-9_]*$`)

func (p *parser) sql(n *yaml.Node, what string) *sqlCall {
	c := &sqlCall{}
	p.pairs(n, what, []string{"function", "with"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "function":
			if c.function = p.text(value, what+".function"); c.function != "" && !functionName.MatchString(c.function) {
				p.addf(value.Line, "%s.function: %q is no function with its schema, such as shop.reserve", what, c.function)
			}
		case "with":
			if value.Kind != yaml.MappingNode {
				p.addf(value.Line, "%s.with must be a mapping of the function's arguments, by name", what)
				return
			}
			c.with = p.callData(value, what+".with")
		}
	})
	if n.Kind == yaml.MappingNode && find(n, "function") == nil {
		p.addf(n.Line, "%s needs a function, as in {function: shop.reserve, with: {order_id: state.order_id}}", what)
	}
	return c
}
