package processfile

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"hash"
	"maps"
	"regexp"
	"slices"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/delivery/envelopes"
	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/yamlfile"
	"github.com/lanternist/lanternist/views"
)

// maxColumns is how many columns a process may declare.
const maxColumns = 100

// Parse reads the processes of one file, one per YAML document. file is only for messages. The error is views.Problems,
// with every mistake.
func Parse(file string, data []byte) ([]*process.Process, error) {
	p := &parser{File: file}
	roots := p.Documents(data)
	var all []*process.Process
	for _, root := range roots {
		made := p.definition(root)
		if slices.ContainsFunc(all, func(other *process.Process) bool { return other.Name == made.Name }) {
			p.Addf(made.Line, "there is a process %q already in this file", made.Name)
		}
		all = append(all, made)
	}
	if len(roots) == 0 && len(p.Problems) == 0 {
		p.Addf(1, "no process is defined here")
	}
	if err := diag.Err[views.Problems](p.Problems); err != nil {
		return nil, err
	}
	return all, nil
}

// parser reads a file of definitions or tests.
type parser struct {
	yamlfile.Walker

	process  *process.Process // that is being read, or tested
	tooLarge bool             // the process has too many states or columns, so the rest of it is not read
	inCall   bool             // the body or the arguments of a call are being read
}

// name returns a name of lower-case letters, digits and _.
func (p *parser) name(n *yaml.Node, what string) string {
	name := p.Text(n, what)
	if name != "" && !diag.IsValidName(name) {
		p.Addf(n.Line, "%s: %q is no name: %s", what, name, diag.NameRule)
	}
	return name
}

// eventType checks the name of an event type.
func (p *parser) eventType(n *yaml.Node, what string) string {
	name := p.Text(n, what)
	switch {
	case strings.HasPrefix(name, process.ReservedPrefix):
		p.Addf(n.Line, "%s: types that begin with %s are those of processes themselves", what, process.ReservedPrefix)
	case strings.ContainsAny(name, " \t\n"):
		p.Addf(n.Line, "%s: %q is no event type such as order.placed", what, name)
	}
	return name
}

func (p *parser) expression(n *yaml.Node, what string, variables []string) *process.Expression {
	text := p.Text(n, what)
	if text == "" {
		return nil
	}
	before := len(p.Problems)
	e := p.compile(text, n.Line, what, variables)
	if e == nil && slices.ContainsFunc(p.Problems[before:], isSyntaxError) && isPlainText(text) {
		p.Problems = p.Problems[:before]
		p.Addf(n.Line, "%s: %q is no expression; %s", what, text, quotesHint(text))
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
	processKeys = []string{"process", "start", "key", "columns", "on", "states", "steps", "completed", "undone", "lock", "early", "metadata", "moved", "start_from", "rows", "versions"}
	needed      = []struct{ name, what string }{
		{"process", "its name, for example order_fulfilment"}, {"start", "the type of the event that starts an instance, for example order.placed"},
		{"key", "an expression that tells the instances apart, for example data.order_id"},
	}
)

// definition reads one process.
func (p *parser) definition(n *yaml.Node) *process.Process {
	made := &process.Process{File: p.File, Line: n.Line, Keys: map[string]*process.Expression{}, Endings: process.NewEndings(), ColumnText: columnText}
	p.process, p.tooLarge = made, false
	sum := sha256.New()
	writeNode(sum, n)
	made.Digest = hex.EncodeToString(sum.Sum(nil)[:8])
	n = p.SkipRetired(n)                                        // the digests that instances have stored cover all keys
	if columns := yamlfile.Find(n, "columns"); columns != nil { // expressions need them
		p.Pairs(columns, "columns", nil, p.column)
	}
	if rows := yamlfile.Find(n, "rows"); rows != nil { // calls need them
		p.rows(rows)
	}
	if name := yamlfile.Find(n, "process"); name != nil { // the targets of events need it
		made.Name = p.name(name, "process")
	}
	p.Pairs(n, "a process", processKeys, func(key, value *yaml.Node) {
		if p.tooLarge {
			return
		}
		switch key.Value {
		case "start":
			made.Start = p.eventType(value, "start")
		case "on":
			made.Common = p.reactions(value, "on")
			for _, r := range slices.Concat(slices.Collect(maps.Values(made.Common))...) {
				r.Common = true
			}
		case "states":
			p.states(value)
		case "steps":
			p.steps(value)
		case "completed":
			p.ending(process.Completed, value)
		case "undone":
			p.ending(process.Undone, value)
		}
	})
	if n.Kind != yaml.MappingNode || p.tooLarge {
		return made
	}
	for _, k := range needed {
		if yamlfile.Find(n, k.name) == nil {
			p.Addf(n.Line, "the process has no %q: %s", k.name, k.what)
		}
	}
	if states, steps := yamlfile.Find(n, "states"), yamlfile.Find(n, "steps"); (states == nil) == (steps == nil) {
		p.Addf(n.Line, `the process needs either "states" or "steps": states wait for events and timers, and steps follow each other`)
	}
	for _, s := range made.States {
		for typ, reactions := range made.Common {
			if s.On[typ] == nil {
				s.On[typ] = reactions
			}
		}
	}
	if key := yamlfile.Find(n, "key"); key != nil {
		p.key(key)
	}
	p.connect()
	p.options(n)
	return made
}

// writeNode writes what determines the meaning of a node, without comments and style.
func writeNode(to hash.Hash, n *yaml.Node) {
	n = yamlfile.Resolve(n)
	fmt.Fprintf(to, "%d %q %d\n", n.Kind, n.Value, len(n.Content))
	for _, child := range n.Content {
		writeNode(to, child)
	}
}

// column reads a column: its name and its type.
func (p *parser) column(key, value *yaml.Node) {
	if p.tooLarge {
		return
	}
	if p.name(key, "columns"); slices.Contains(ownColumns, key.Value) {
		p.Addf(key.Line, "columns: every process has a column %q already", key.Value)
	}
	text := p.Text(value, "columns."+key.Value)
	t, err := envelopes.ColumnType(text)
	if err != nil && text != "" {
		p.Addf(value.Line, "columns.%s: %v", key.Value, err)
	}
	// The column is added without a type, too, so that its uses are not reported as further mistakes.
	p.process.Columns = append(p.process.Columns, row.Column{Name: key.Value, Type: t})
	p.process.ColumnTypes = append(p.process.ColumnTypes, text)
	if p.tooLarge = len(p.process.Columns) > maxColumns; p.tooLarge {
		p.Addf(key.Line, "a process has at most %d columns", maxColumns)
	}
}

// ownColumns are the columns that the table of every process has.
var ownColumns = []string{"stream", "id", "version", "state", "status", "since", "due", "reason", "updated_at", "error", "delete"}

// key reads the expression that names the instance of an event: one for all types, or one for each.
func (p *parser) key(n *yaml.Node) {
	types := p.process.Types()
	if n.Kind == yaml.ScalarNode {
		p.process.Keys[""] = p.expression(n, "key", withStart)
		return
	}
	p.Pairs(n, "key", types, func(key, value *yaml.Node) {
		p.process.Keys[key.Value] = p.expression(value, "key."+key.Value, withStart)
	})
	for _, typ := range types {
		if yamlfile.Find(n, typ) == nil {
			p.Addf(n.Line, "key has no expression for %s, which the process reads", typ)
		}
	}
}

// ending reads what happens when an instance ends.
func (p *parser) ending(status process.Status, n *yaml.Node) {
	e, what, variables := p.process.Endings[status], string(status), withState
	if status == process.Undone {
		variables = withFailure
	}
	p.Pairs(n, what, []string{"name", "emit"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "name":
			e.Name = p.name(value, what+".name")
		case "emit":
			e.Emit = p.emit(value, what+".emit", variables)
		}
	})
}

// emit reads events with their data. The key "to" names the stream of all of them.
func (p *parser) emit(n *yaml.Node, what string, variables []string) (all []*process.Emission) {
	var to *process.Expression
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		if key.Value == "to" {
			to = p.target(value, what+".to", variables)
			return
		}
		e := &process.Emission{Type: p.eventType(key, what)}
		if !yamlfile.IsNull(value) {
			e.Data = p.template(value, what+"."+key.Value, variables, 0)
		}
		all = append(all, e)
	})
	if len(all) == 0 && n.Kind == yaml.MappingNode {
		p.Addf(n.Line, "%s has no event, for example {order.confirmed: {order_id: state.order_id}}", what)
	}
	for _, e := range all {
		e.To = to
	}
	return all
}

// target reads the expression that names the stream of events.
func (p *parser) target(n *yaml.Node, what string, variables []string) *process.Expression {
	e := p.expression(n, what, variables)
	if e != nil && e.Category != "" {
		if err := process.CheckTarget(e.Category, p.process.Name); err != nil {
			p.Addf(n.Line, "%s: %v", what, err)
		}
	}
	return e
}

// template reads an expression, or a mapping of them.
func (p *parser) template(n *yaml.Node, what string, variables []string, depth int) *process.Template {
	t := &process.Template{}
	if !p.CountData(n, what, depth) {
		return t
	}
	switch n.Kind {
	case yaml.ScalarNode:
		if p.inCall && rowReference.MatchString(n.Value) {
			t.Row = p.rowColumn(n, what)
			break
		}
		t.Value = p.expression(n, what, variables)
	case yaml.MappingNode:
		p.Pairs(n, what, nil, func(key, value *yaml.Node) {
			t.Members = append(t.Members, process.Member{Name: key.Value, Template: p.template(value, what+"."+key.Value, variables, depth+1)})
		})
	default:
		p.Addf(n.Line, `%s: a list is written as one expression, as in "[state.first, state.second]"`, what)
	}
	return t
}

// assignments reads new values of columns.
func (p *parser) assignments(n *yaml.Node, what string, variables []string) (all []*process.Assignment) {
	p.Pairs(n, what, nil, func(key, value *yaml.Node) {
		if p.process.Column(key.Value) == nil {
			names := make([]string, len(p.process.Columns))
			for i := range names {
				names[i] = p.process.Columns[i].Name
			}
			p.Addf(key.Line, "%s: columns has no %q%s", what, key.Value, diag.Suggestion(key.Value, names))
		}
		all = append(all, &process.Assignment{Column: key.Value, Value: p.expression(value, what+"."+key.Value, variables)})
	})
	return all
}
