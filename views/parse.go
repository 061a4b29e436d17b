package views

import (
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/diag"
	"github.com/lanternist/lanternist/internal/base/ident"
	"github.com/lanternist/lanternist/internal/base/yamlfile"
	"github.com/lanternist/lanternist/suggest"
)

// Parse reads the views of one file: one per YAML document, or a list of them. file is used only in messages. The error
// is Problems: every mistake that can be found without the tables. The definitions that could be read are returned with
// it, only so that Compile can find the other mistakes too.
func Parse(file string, data []byte) ([]*Definition, error) {
	p := &parser{Walker: yamlfile.Walker{File: file, UnknownKey: unknownKey}}
	var defs []*Definition
	for _, root := range p.Documents(data) {
		if yamlfile.IsNull(root) {
			continue
		}
		for _, n := range yamlfile.Items(root) {
			defs = append(defs, p.view(n))
		}
	}
	if len(defs) == 0 && len(p.Problems) == 0 {
		p.Addf(1, "no view is declared here")
	}
	return defs, diag.Err[Problems](p.Problems)
}

// parser reads YAML nodes into definitions.
type parser struct {
	yamlfile.Walker
	fields int // read so far
}

// fail notes a problem on the node's line.
func (p *parser) fail(n *yaml.Node, format string, args ...any) {
	p.Addf(n.Line, format, args...)
}

// view reads one view.
func (p *parser) view(n *yaml.Node) *Definition {
	def := &Definition{File: p.File, Line: n.Line, node: n}
	sinks := 0
	seen := p.Pairs(n, "a view", []string{"view", "from", "fields", "where", "version", "search", "cache", "postgres"}, func(key, value *yaml.Node) {
		switch key.Value {
		case "view":
			def.Line = key.Line
			def.Name = p.text(value, "view").text
			if def.Name != "" && !ident.Valid(def.Name) {
				p.fail(value, "view name %q is not a name: %s", def.Name, ident.Rule)
			}
		case "from":
			def.from = p.text(value, "from")
		case "fields":
			def.fields = p.fieldList(value, 1)
		case "where":
			def.where = p.expr(value, "where")
		case "version":
			def.versionField = p.text(value, "version")
		case "search":
			def.search = p.search(value)
			sinks++
		case "cache":
			def.cache = p.cache(value)
			sinks++
		case "postgres":
			def.postgres = p.postgres(value)
			sinks++
		}
	})
	for _, needed := range [][2]string{{"view", "name (view: NAME)"}, {"from", "root table (from: TABLE)"}, {"fields", "fields"}} {
		if n.Kind == yaml.MappingNode && !seen[needed[0]] {
			p.fail(n, "view %s has no %s", quoteName(def.Name), needed[1])
		}
	}
	if n.Kind == yaml.MappingNode && sinks == 0 {
		p.fail(n, "view %s has no sink: add search:, cache: or postgres:", quoteName(def.Name))
	}
	return def
}

func quoteName(name string) string {
	if name == "" {
		return "without a name"
	}
	return strconv.Quote(name)
}

// text reads a scalar that must not be empty.
func (p *parser) text(n *yaml.Node, what string) word {
	if !yamlfile.IsText(n) {
		p.fail(n, "%s must be a word", what)
		return word{line: n.Line}
	}
	return word{n.Value, n.Line}
}

// expr reads a CEL expression.
func (p *parser) expr(n *yaml.Node, what string) *exprDef {
	if !yamlfile.IsText(n) || strings.TrimSpace(n.Value) == "" {
		p.fail(n, "%s must be an expression", what)
		return nil
	}
	line := n.Line
	if n.Style&(yaml.LiteralStyle|yaml.FoldedStyle) != 0 {
		line++ // the text begins below the | or >
	}
	return &exprDef{n.Value, line}
}

// boolean reads true or false.
func (p *parser) boolean(n *yaml.Node, what string) bool {
	switch {
	case n.Kind == yaml.ScalarNode && n.Value == "true":
		return true
	case n.Kind == yaml.ScalarNode && n.Value == "false":
		return false
	}
	p.fail(n, "%s must be true or false", what)
	return false
}

// words reads one word or a list of words.
func (p *parser) words(n *yaml.Node, what string) []word {
	var list []word
	for _, item := range yamlfile.Items(n) {
		list = append(list, p.text(item, what))
	}
	if list == nil {
		p.fail(n, "%s is empty", what)
	}
	return list
}

// unknownKey does not list the known keys, because a field has too many.
func unknownKey(what, key string, known []string) string {
	return fmt.Sprintf("%s has no key %q%s", what, key, suggestion(key, known))
}

// suggestion returns `; did you mean "x"?`, or "" if no candidate is similar.
func suggestion(name string, candidates []string) string {
	if near, ok := suggest.Nearest(name, candidates); ok {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}
