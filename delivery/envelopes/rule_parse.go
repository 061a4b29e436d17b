package envelopes

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// ParseRules reads the rules of one file: one per YAML document, or a list of them. file is only for messages. The
// error is views.Problems: every mistake that can be found without the tables. The rules that could be read are
// returned with it, so that a check can find further mistakes.
func ParseRules(file string, data []byte) ([]*Rule, error) {
	p := &ruleParser{yamlfile.Walker{File: file}}
	var rules []*Rule
	p.documents(data, func(n *yaml.Node) {
		if r := p.rule(p.SkipRetired(n)); r != nil {
			rules = append(rules, r)
		}
	})
	if len(rules) == 0 && len(p.Problems) == 0 {
		p.Addf(1, "no rule is declared here")
	}
	return rules, diag.Err[views.Problems](p.Problems)
}

// ruleParser reads rules and folds.
type ruleParser struct{ yamlfile.Walker }

// documents visits what a file declares: one thing per YAML document, or a list of them.
func (p *ruleParser) documents(data []byte, visit func(n *yaml.Node)) {
	for _, root := range p.Documents(data) {
		for _, n := range yamlfile.Items(root) {
			visit(n)
		}
	}
}

// place returns "file:line".
func place(file string, line int) string { return file + ":" + strconv.Itoa(line) }

func (p *ruleParser) expression(n *yaml.Node, what string) expression {
	return expression{p.Text(n, what), n.Line}
}

var ruleKeys = []string{"event", "version", "name", "on", "when", "subject", "data", "with"}

// rule reads one rule.
func (p *ruleParser) rule(n *yaml.Node) *Rule {
	r := &Rule{file: p.File, line: n.Line}
	p.Pairs(n, "a rule", ruleKeys, func(key, value *yaml.Node) {
		switch key.Value {
		case "event":
			r.Event = p.Text(value, "event")
		case "version":
			if err := value.Decode(&r.Version); err != nil || r.Version < 1 {
				p.Addf(value.Line, "version must be a number from 1")
			}
		case "name":
			r.Name = p.Text(value, "name")
		case "on":
			p.on(r, value)
		case "when":
			r.when = p.expression(value, "when")
		case "subject":
			r.subject = p.expression(value, "subject")
		case "data":
			r.data = p.template(value, "data", 0)
		case "with":
			p.Pairs(value, "with", nil, func(key, value *yaml.Node) { r.with = append(r.with, p.with(key, value)) })
		}
	})
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for _, needed := range []struct{ name, what, value string }{
		{"event", "the type of the events that it makes, for example order.shipped", r.Event}, {"on", "the table whose changes it reads, for example public.orders", r.Table},
	} {
		if needed.value == "" && yamlfile.Find(n, needed.name) == nil {
			p.Addf(n.Line, "the rule has no %q: %s", needed.name, needed.what)
		}
	}
	if yamlfile.Find(n, "data") == nil && len(r.with) == 0 {
		p.Addf(n.Line, `the rule has no "data": expressions by member, for example {order_id: after.id}, or one for all, as in data: after`)
	}
	for _, w := range r.with {
		if slices.ContainsFunc(r.data.members, func(t template) bool { return t.name == w.name }) {
			p.Addf(w.line, "data has %q already", w.name)
		}
		if !r.data.object && r.data.text != "" {
			p.Addf(w.line, "rows of other tables are members of data, which must then be a mapping")
		}
	}
	r.Name = cmp.Or(r.Name, r.Event)
	return r
}

var changes = map[string]event.Op{"insert": event.Insert, "update": event.Update, "delete": event.Delete}

// on reads the table: "public.orders", or {public.orders: [insert, update]}.
func (p *ruleParser) on(r *Rule, n *yaml.Node) {
	r.Ops = []event.Op{event.Insert, event.Update, event.Delete}
	if n.Kind == yaml.ScalarNode {
		r.Table = p.table(n, "on")
		return
	}
	p.Pairs(n, "on", nil, func(key, value *yaml.Node) {
		if r.Table != "" {
			p.Addf(key.Line, "on has a second table, %s; a rule reads the changes of one", key.Value)
			return
		}
		r.Table = p.table(key, "on")
		r.Ops = nil
		for _, item := range yamlfile.Items(value) {
			op, ok := changes[item.Value]
			if !ok {
				p.Addf(item.Line, "%q is no change%s; want insert, update or delete", item.Value, diag.Suggestion(item.Value, []string{"insert", "update", "delete"}))
			}
			r.Ops = append(r.Ops, op)
		}
		if len(r.Ops) == 0 {
			p.Addf(value.Line, "on names no change of %s; want insert, update or delete", key.Value)
		}
	})
}

// table reads the name of a table.
func (p *ruleParser) table(n *yaml.Node, what string) string {
	name := p.Text(n, what)
	if namespace, table, ok := strings.Cut(name, "."); name != "" && (!ok || namespace == "" || table == "") {
		p.Addf(n.Line, "%s: %q must be schema.table; did you mean %q?", what, name, "public."+name)
	}
	return name
}

// template reads an expression, or a mapping of them.
func (p *ruleParser) template(n *yaml.Node, what string, depth int) template {
	t := template{line: n.Line}
	if !p.CountData(n, what, depth) {
		return t
	}
	switch n.Kind {
	case yaml.ScalarNode:
		t.text = p.Text(n, what)
	case yaml.MappingNode:
		t.object = true
		p.Pairs(n, what, nil, func(key, value *yaml.Node) {
			member := p.template(value, what+"."+key.Value, depth+1)
			member.name = key.Value
			t.members = append(t.members, member)
		})
	default:
		p.Addf(n.Line, `%s: a list is written as one expression, as in "[after.first, after.second]"`, what)
	}
	return t
}

// with reads rows of another table.
func (p *ruleParser) with(name, n *yaml.Node) *withRows {
	w := &withRows{name: name.Value, line: name.Line}
	what := "with." + name.Value
	p.Pairs(n, what, []string{"rows", "on", "data"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "rows":
			w.table = p.table(value, what+".rows")
		case "on":
			p.Pairs(value, what+".on", nil, func(key, value *yaml.Node) {
				w.on = append(w.on, joined{theirs: key.Value, ours: p.Text(value, what+".on."+key.Value), line: key.Line})
			})
		case "data":
			w.data = p.template(value, what+".data", 0)
		}
	})
	if n.Kind == yaml.MappingNode && (yamlfile.Find(n, "rows") == nil || len(w.on) == 0) {
		p.Addf(name.Line, "%s needs rows and on, as in {rows: public.order_items, on: {order_id: id}}", what)
	}
	return w
}
