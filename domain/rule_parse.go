package domain

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/base/yamlfile"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// ParseRules reads the rules of one file: one per YAML document, or a list of them. file is only for messages. The
// error is views.Problems: every mistake that can be found without the tables. The rules that could be read are
// returned with it, so that a check can find further mistakes.
func ParseRules(file string, data []byte) ([]*Rule, error) {
	p := &ruleParser{file: file}
	var rules []*Rule
	p.documents(data, func(n *yaml.Node) {
		if r := p.rule(n); r != nil {
			rules = append(rules, r)
		}
	})
	if len(rules) == 0 && len(p.found) == 0 {
		p.addf(1, "no rule is declared here")
	}
	return rules, p.err()
}

// documents visits what a file declares: one thing per YAML document, or a list of them.
func (p *ruleParser) documents(data []byte, visit func(n *yaml.Node)) {
	roots, mistakes := yamlfile.Read(data)
	for _, m := range mistakes {
		p.addf(max(m.Line, 1), "YAML: %s", m.Text)
	}
	for _, root := range roots {
		nodes := []*yaml.Node{root}
		if root.Kind == yaml.SequenceNode {
			nodes = root.Content
		}
		for _, n := range nodes {
			visit(resolve(n))
		}
	}
}

// place returns "file:line".
func place(file string, line int) string { return file + ":" + strconv.Itoa(line) }

// ruleProblems collects the mistakes of one file.
type ruleProblems struct{ found views.Problems }

// err returns all problems in order, each once. It returns nil if the rules are valid.
func (l *ruleProblems) err() error {
	if len(l.found) == 0 {
		return nil
	}
	slices.SortStableFunc(l.found, func(a, b views.Problem) int {
		return cmp.Or(cmp.Compare(a.File, b.File), cmp.Compare(a.Line, b.Line))
	})
	return slices.Compact(l.found)
}

type ruleParser struct {
	ruleProblems
	file  string
	nodes int // of data, read so far
}

func (p *ruleParser) addf(line int, format string, args ...any) {
	p.found = append(p.found, views.Problem{File: p.file, Line: line, Text: fmt.Sprintf(format, args...)})
}

// resolve follows an alias.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

// pairs calls visit for each key of a mapping. what names the mapping in messages. known are the
// allowed keys; nil allows any.
func (p *ruleParser) pairs(n *yaml.Node, what string, known []string, visit func(key, value *yaml.Node)) {
	if n.Kind != yaml.MappingNode {
		p.addf(n.Line, "%s must be a mapping", what)
		return
	}
	seen := map[string]bool{}
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], resolve(n.Content[i+1])
		switch {
		case seen[key.Value]:
			p.addf(key.Line, "%s has %q twice", what, key.Value)
		case known != nil && !slices.Contains(known, key.Value):
			p.addf(key.Line, "%s has no %q%s; it has %s", what, key.Value, suggest.Hint(key.Value, known), strings.Join(known, ", "))
		default:
			visit(key, value)
		}
		seen[key.Value] = true
	}
}

// text returns a scalar that is not empty.
func (p *ruleParser) text(n *yaml.Node, what string) string {
	if n.Kind != yaml.ScalarNode || n.Value == "" || n.Tag == "!!null" {
		p.addf(n.Line, "%s is empty, or not a text", what)
		return ""
	}
	return n.Value
}

func (p *ruleParser) expression(n *yaml.Node, what string) expression {
	return expression{p.text(n, what), n.Line}
}

var ruleKeys = []string{"event", "version", "name", "on", "when", "subject", "data", "with"}

// rule reads one rule.
func (p *ruleParser) rule(n *yaml.Node) *Rule {
	r := &Rule{file: p.file, line: n.Line}
	p.pairs(n, "a rule", ruleKeys, func(key, value *yaml.Node) {
		switch key.Value {
		case "event":
			r.Event = p.text(value, "event")
		case "version":
			if err := value.Decode(&r.Version); err != nil || r.Version < 1 {
				p.addf(value.Line, "version must be a number from 1")
			}
		case "name":
			r.Name = p.text(value, "name")
		case "on":
			p.on(r, value)
		case "when":
			r.when = p.expression(value, "when")
		case "subject":
			r.subject = p.expression(value, "subject")
		case "data":
			r.data = p.template(value, "data", 0)
		case "with":
			p.pairs(value, "with", nil, func(key, value *yaml.Node) { r.with = append(r.with, p.with(key, value)) })
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for _, needed := range []struct{ name, what, value string }{
		{"event", "the type of the events that it makes, for example order.shipped", r.Event}, {"on", "the table whose changes it reads, for example public.orders", r.Table},
	} {
		if needed.value == "" && !hasKey(n, needed.name) {
			p.addf(n.Line, "the rule has no %q: %s", needed.name, needed.what)
		}
	}
	if !hasKey(n, "data") && len(r.with) == 0 {
		p.addf(n.Line, `the rule has no "data": expressions by member, for example {order_id: after.id}, or one for all, as in data: after`)
	}
	for _, w := range r.with {
		if slices.ContainsFunc(r.data.members, func(t template) bool { return t.name == w.name }) {
			p.addf(w.line, "data has %q already", w.name)
		}
		if !r.data.object && r.data.text != "" {
			p.addf(w.line, "rows of other tables are members of data, which must then be a mapping")
		}
	}
	r.Name = cmp.Or(r.Name, r.Event)
	return r
}

func hasKey(n *yaml.Node, name string) bool {
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return true
		}
	}
	return false
}

var changes = map[string]event.Op{"insert": event.Insert, "update": event.Update, "delete": event.Delete}

// on reads the table: "public.orders", or {public.orders: [insert, update]}.
func (p *ruleParser) on(r *Rule, n *yaml.Node) {
	r.Ops = []event.Op{event.Insert, event.Update, event.Delete}
	if n.Kind == yaml.ScalarNode {
		r.Table = p.table(n, "on")
		return
	}
	p.pairs(n, "on", nil, func(key, value *yaml.Node) {
		if r.Table != "" {
			p.addf(key.Line, "on has a second table, %s; a rule reads the changes of one", key.Value)
			return
		}
		r.Table = p.table(key, "on")
		r.Ops = nil
		list := value.Content
		if value.Kind == yaml.ScalarNode {
			list = []*yaml.Node{value}
		}
		for _, item := range list {
			op, ok := changes[item.Value]
			if !ok {
				p.addf(item.Line, "%q is no change%s; want insert, update or delete", item.Value, suggest.Hint(item.Value, []string{"insert", "update", "delete"}))
			}
			r.Ops = append(r.Ops, op)
		}
		if len(r.Ops) == 0 {
			p.addf(value.Line, "on names no change of %s; want insert, update or delete", key.Value)
		}
	})
}

// table reads the name of a table.
func (p *ruleParser) table(n *yaml.Node, what string) string {
	name := p.text(n, what)
	if namespace, table, ok := strings.Cut(name, "."); name != "" && (!ok || namespace == "" || table == "") {
		p.addf(n.Line, "%s: %q must be schema.table; did you mean %q?", what, name, "public."+name)
	}
	return name
}

// Bounds of a template, far beyond any event. What aliases repeat is counted each time.
const (
	maxDataDepth = 16
	maxDataNodes = 10_000
)

// template reads an expression, or a mapping of them.
func (p *ruleParser) template(n *yaml.Node, what string, depth int) template {
	t := template{expression: expression{line: n.Line}}
	p.nodes++
	if depth > maxDataDepth || p.nodes > maxDataNodes {
		if p.nodes <= maxDataNodes+1 {
			p.addf(n.Line, "%s is nested more than %d deep, or has more than %d members", what, maxDataDepth, maxDataNodes)
		}
		return t
	}
	switch n.Kind {
	case yaml.ScalarNode:
		t.text = p.text(n, what)
	case yaml.MappingNode:
		t.object = true
		p.pairs(n, what, nil, func(key, value *yaml.Node) {
			member := p.template(value, what+"."+key.Value, depth+1)
			member.name = key.Value
			t.members = append(t.members, member)
		})
	default:
		p.addf(n.Line, `%s: a list is written as one expression, as in "[after.first, after.second]"`, what)
	}
	return t
}

// with reads rows of another table.
func (p *ruleParser) with(name, n *yaml.Node) *withRows {
	w := &withRows{name: name.Value, line: name.Line}
	what := "with." + name.Value
	p.pairs(n, what, []string{"rows", "on", "data"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "rows":
			w.table = p.table(value, what+".rows")
		case "on":
			p.pairs(value, what+".on", nil, func(key, value *yaml.Node) {
				w.on = append(w.on, joined{theirs: key.Value, ours: p.text(value, what+".on."+key.Value), line: key.Line})
			})
		case "data":
			w.data = p.template(value, what+".data", 0)
		}
	})
	if n.Kind == yaml.MappingNode && (!hasKey(n, "rows") || len(w.on) == 0) {
		p.addf(name.Line, "%s needs rows and on, as in {rows: public.order_items, on: {order_id: id}}", what)
	}
	return w
}
