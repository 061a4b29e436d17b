package process

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/domain"
	"github.com/lanternist/lanternist/internal/base/yamlfile"
	"github.com/lanternist/lanternist/row"
	"github.com/lanternist/lanternist/suggest"
	"github.com/lanternist/lanternist/views"
)

// Parse reads the processes of one file, one per YAML document. file is only for messages. The error is views.Problems,
// with every mistake.
func Parse(file string, data []byte) ([]*Process, error) {
	p := &parser{file: file}
	roots := p.documents(data)
	var all []*Process
	for _, root := range roots {
		made := p.definition(resolve(root))
		if slices.ContainsFunc(all, func(other *Process) bool { return other.Name == made.Name }) {
			p.addf(made.line, "there is a process %q already in this file", made.Name)
		}
		all = append(all, made)
	}
	if len(roots) == 0 && len(p.found) == 0 {
		p.addf(1, "no process is defined here")
	}
	if len(p.found) > 0 {
		slices.SortStableFunc(p.found, func(a, b views.Problem) int { return cmp.Compare(a.Line, b.Line) })
		return nil, slices.Compact(p.found)
	}
	return all, nil
}

// parser collects the mistakes of a file.
type parser struct {
	file  string
	found views.Problems
	nodes int

	process *Process // that is being read, or tested
	inCall  bool     // the body or the arguments of a call are being read
}

// documents returns the documents of a file.
func (p *parser) documents(data []byte) []*yaml.Node {
	roots, mistakes := yamlfile.ReadBounded(data)
	for _, m := range mistakes {
		p.addf(max(m.Line, 1), "YAML: %s", m.Text)
	}
	return roots
}

func (p *parser) addf(line int, format string, args ...any) {
	p.found = append(p.found, views.Problem{File: p.file, Line: line, Text: fmt.Sprintf(format, args...)})
}

// resolve follows an alias.
func resolve(n *yaml.Node) *yaml.Node {
	if n.Kind == yaml.AliasNode {
		return n.Alias
	}
	return n
}

func isNull(n *yaml.Node) bool { return n.Kind == yaml.ScalarNode && n.Tag == "!!null" }

// pairs calls visit for each key of a mapping. what names the mapping in messages. known are the allowed keys; nil
// allows any.
func (p *parser) pairs(n *yaml.Node, what string, known []string, visit func(key, value *yaml.Node)) {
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

// find returns the value of a key, or nil.
func find(n *yaml.Node, name string) *yaml.Node {
	if n.Kind != yaml.MappingNode {
		return nil
	}
	for i := 0; i+1 < len(n.Content); i += 2 {
		if n.Content[i].Value == name {
			return resolve(n.Content[i+1])
		}
	}
	return nil
}

// text returns a scalar that is not empty.
func (p *parser) text(n *yaml.Node, what string) string {
	if n.Kind != yaml.ScalarNode || n.Value == "" || isNull(n) {
		p.addf(n.Line, "%s is empty, or not a text", what)
		return ""
	}
	return n.Value
}

// name returns a name of lower-case letters, digits and _.
func (p *parser) name(n *yaml.Node, what string) string {
	name := p.text(n, what)
	if name != "" && !views.IsName(name) {
		p.addf(n.Line, "%s: %q is no name: lower-case letters, digits and _, a letter first, at most 63 bytes", what, name)
	}
	return name
}

// eventType checks the name of an event type.
func (p *parser) eventType(n *yaml.Node, what string) string {
	name := p.text(n, what)
	switch {
	case strings.HasPrefix(name, reserved):
		p.addf(n.Line, "%s: types that begin with %s are those of processes themselves", what, reserved)
	case strings.ContainsAny(name, " \t\n"):
		p.addf(n.Line, "%s: %q is no event type such as order.placed", what, name)
	}
	return name
}

func (p *parser) expression(n *yaml.Node, what string, variables []string) *expression {
	text := p.text(n, what)
	if text == "" {
		return nil
	}
	before := len(p.found)
	e := p.compile(text, n.Line, what, variables)
	if e == nil && slices.ContainsFunc(p.found[before:], isSyntaxError) && isPlainText(text) {
		p.found = p.found[:before]
		p.addf(n.Line, "%s: %q is no expression; %s", what, text, quotesHint(text))
	}
	return e
}

func isSyntaxError(p views.Problem) bool { return strings.Contains(p.Text, "Syntax error") }

var (
	// expressionSign matches what a sentence, a path or a URL rarely has: an operator, a call, or a member of a variable.
	expressionSign = regexp.MustCompile(`^['"\[{]|['"]$|[=!<>]=|&&|\|\||\w\(|\b(answer|data|event|failure|rows|state)\.\w`)
	// valueSign matches an attempt to put a value into a text.
	valueSign = regexp.MustCompile(`[{+]`)
)

// isPlainText reports whether a text that is no expression was probably meant as it is written.
func isPlainText(text string) bool { return text[0] == '/' || !expressionSign.MatchString(text) }

// quotesHint returns how to write a text as an expression.
func quotesHint(text string) string {
	if text[0] == '/' && valueSign.MatchString(text) {
		return `put quotes around text, and add values with +, as in "'/orders/' + urlencode(key)"`
	}
	return fmt.Sprintf("put quotes around text: %q", "'"+strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text)+"'")
}

var (
	processKeys = []string{"process", "start", "key", "columns", "on", "states", "steps", "completed", "undone", "lock", "early", "moved", "start_from", "rows"}
	needed      = []struct{ name, what string }{
		{"process", "its name, for example order_fulfilment"}, {"start", "the type of the event that starts an instance, for example order.placed"},
		{"key", "an expression that tells the instances apart, for example data.order_id"},
	}
)

// definition reads one process.
func (p *parser) definition(n *yaml.Node) *Process {
	made := &Process{file: p.file, line: n.Line, keys: map[string]*expression{}, endings: newEndings()}
	p.process = made
	sum := sha256.New()
	writeNode(sum, n)
	made.hash = hex.EncodeToString(sum.Sum(nil)[:8])
	if columns := find(n, "columns"); columns != nil { // expressions need them
		p.pairs(columns, "columns", nil, p.column)
	}
	if rows := find(n, "rows"); rows != nil { // calls need them
		p.rows(rows)
	}
	if name := find(n, "process"); name != nil { // the targets of events need it
		made.Name = p.name(name, "process")
	}
	p.pairs(n, "a process", processKeys, func(key, value *yaml.Node) {
		switch key.Value {
		case "start":
			made.Start = p.eventType(value, "start")
		case "on":
			made.common = p.reactions(value, "on")
			for _, r := range slices.Concat(slices.Collect(maps.Values(made.common))...) {
				r.common = true
			}
		case "states":
			p.states(value)
		case "steps":
			p.steps(value)
		case "completed":
			p.ending(Completed, value)
		case "undone":
			p.ending(Undone, value)
		}
	})
	if n.Kind != yaml.MappingNode {
		return made
	}
	for _, k := range needed {
		if find(n, k.name) == nil {
			p.addf(n.Line, "the process has no %q: %s", k.name, k.what)
		}
	}
	if states, steps := find(n, "states"), find(n, "steps"); (states == nil) == (steps == nil) {
		p.addf(n.Line, `the process needs either "states" or "steps": states wait for events and timers, and steps follow each other`)
	}
	for _, s := range made.states {
		for typ, reactions := range made.common {
			if s.on[typ] == nil {
				s.on[typ] = reactions
			}
		}
	}
	if key := find(n, "key"); key != nil {
		p.key(key)
	}
	p.connect()
	p.options(n)
	return made
}

// writeNode writes what determines the meaning of a node, without comments and style.
func writeNode(to hash.Hash, n *yaml.Node) {
	n = resolve(n)
	fmt.Fprintf(to, "%d %q %d\n", n.Kind, n.Value, len(n.Content))
	for _, child := range n.Content {
		writeNode(to, child)
	}
}

// column reads a column: its name and its type.
func (p *parser) column(key, value *yaml.Node) {
	if p.name(key, "columns"); slices.Contains(ownColumns, key.Value) {
		p.addf(key.Line, "columns: every process has a column %q already", key.Value)
	}
	text := p.text(value, "columns."+key.Value)
	t, err := domain.ColumnType(text)
	if err != nil && text != "" {
		p.addf(value.Line, "columns.%s: %v", key.Value, err)
	}
	// The column is added without a type, too, so that its uses are not reported as further mistakes.
	p.process.columns = append(p.process.columns, row.Column{Name: key.Value, Type: t})
	p.process.types = append(p.process.types, text)
	if len(p.process.columns) == maxColumns+1 {
		p.addf(key.Line, "a process has at most %d columns", maxColumns)
	}
}

// ownColumns are the columns that the table of every process has.
var ownColumns = []string{"stream", "id", "version", "state", "status", "since", "due", "reason", "updated_at", "error", "delete"}

// key reads the expression that names the instance of an event: one for all types, or one for each.
func (p *parser) key(n *yaml.Node) {
	types := p.process.Types()
	if n.Kind == yaml.ScalarNode {
		p.process.keys[""] = p.expression(n, "key", withStart)
		return
	}
	p.pairs(n, "key", types, func(key, value *yaml.Node) {
		p.process.keys[key.Value] = p.expression(value, "key."+key.Value, withStart)
	})
	for _, typ := range types {
		if find(n, typ) == nil {
			p.addf(n.Line, "key has no expression for %s, which the process reads", typ)
		}
	}
}

// ending reads what happens when an instance ends.
func (p *parser) ending(status Status, n *yaml.Node) {
	e, what, variables := p.process.endings[status], string(status), withState
	if status == Undone {
		variables = withFailure
	}
	p.pairs(n, what, []string{"name", "emit"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "name":
			e.name = p.name(value, what+".name")
		case "emit":
			e.emit = p.emit(value, what+".emit", variables)
		}
	})
}

// emit reads events with their data. The key "to" names the stream of all of them.
func (p *parser) emit(n *yaml.Node, what string, variables []string) (all []*emission) {
	var to *expression
	p.pairs(n, what, nil, func(key, value *yaml.Node) {
		if key.Value == "to" {
			to = p.target(value, what+".to", variables)
			return
		}
		e := &emission{typ: p.eventType(key, what)}
		if !isNull(value) {
			e.data = p.template(value, what+"."+key.Value, variables, 0)
		}
		all = append(all, e)
	})
	if len(all) == 0 && n.Kind == yaml.MappingNode {
		p.addf(n.Line, "%s has no event, for example {order.confirmed: {order_id: state.order_id}}", what)
	}
	for _, e := range all {
		e.to = to
	}
	return all
}

// target reads the expression that names the stream of events.
func (p *parser) target(n *yaml.Node, what string, variables []string) *expression {
	e := p.expression(n, what, variables)
	if e != nil && e.category != "" {
		if err := CheckTarget(e.category, p.process.Name); err != nil {
			p.addf(n.Line, "%s: %v", what, err)
		}
	}
	return e
}

// template reads an expression, or a mapping of them.
func (p *parser) template(n *yaml.Node, what string, variables []string, depth int) *template {
	t := &template{}
	p.nodes++
	if depth > maxDepth || p.nodes > maxNodes {
		if p.nodes <= maxNodes+1 {
			p.addf(n.Line, "%s is nested more than %d deep, or the file has more than %d members of data", what, maxDepth, maxNodes)
		}
		return t
	}
	switch n.Kind {
	case yaml.ScalarNode:
		if p.inCall && rowReference.MatchString(n.Value) {
			t.row = p.rowColumn(n, what)
			break
		}
		t.value = p.expression(n, what, variables)
	case yaml.MappingNode:
		p.pairs(n, what, nil, func(key, value *yaml.Node) {
			t.members = append(t.members, member{key.Value, p.template(value, what+"."+key.Value, variables, depth+1)})
		})
	default:
		p.addf(n.Line, `%s: a list is written as one expression, as in "[state.first, state.second]"`, what)
	}
	return t
}

// assignments reads new values of columns.
func (p *parser) assignments(n *yaml.Node, what string, variables []string) (all []*assignment) {
	p.pairs(n, what, nil, func(key, value *yaml.Node) {
		if p.process.column(key.Value) == nil {
			names := make([]string, len(p.process.columns))
			for i := range names {
				names[i] = p.process.columns[i].Name
			}
			p.addf(key.Line, "%s: columns has no %q%s", what, key.Value, suggest.Hint(key.Value, names))
		}
		all = append(all, &assignment{key.Value, p.expression(value, what+"."+key.Value, variables)})
	})
	return all
}
