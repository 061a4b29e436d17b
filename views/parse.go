package views

import (
	"fmt"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/yamlfile"
)

// Parse reads the views of one file: one per YAML document, or a list of them. file is used only in messages. The error
// is Problems: every mistake that can be found without the tables. The definitions that could be read are returned with
// it, only so that Compile can find the other mistakes too.
func Parse(file string, data []byte) ([]*Definition, error) { return parse(file, data, false) }

// ParseStoredFile is like Parse, for the text of a whole file that this or an earlier release has stored.
func ParseStoredFile(file, text string) ([]*Definition, error) {
	return parse(file, []byte(text), true)
}

func parse(file string, data []byte, stored bool) ([]*Definition, error) {
	p := &parser{File: file, Stored: stored, UnknownKey: unknownKey}
	var defs []*Definition
	roots := p.Documents(data)
	misread := len(p.Problems) > 0
	for _, root := range roots {
		if yamlfile.IsNull(root) {
			continue
		}
		for _, n := range yamlfile.Items(root) {
			def := p.view(p.SkipRetired(n))
			if def.rules != nil && misread {
				def.rules.broken = true
			}
			defs = append(defs, def)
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

var viewKeys = []string{
	"view", "from", "fields", "where", "version", "group_by", "rows", "union", "schemas", "search", "cache", "postgres",
	"access", "text", "embedding", "alphabetical", "contains",
}

// view reads one view.
func (p *parser) view(n *yaml.Node) *Definition {
	def := &Definition{File: p.File, Line: n.Line, node: n}
	keys := map[string]*yaml.Node{}
	p.Pairs(n, "a view", viewKeys, func(key, value *yaml.Node) {
		keys[key.Value] = key
		switch key.Value {
		case "view":
			def.Line = key.Line
			def.Name = p.text(value, "view").text
			if def.Name != "" && !diag.IsValidName(def.Name) {
				p.fail(value, "view name %q is not a name: %s", def.Name, diag.NameRule)
			}
		case "from", "fields", "where":
			p.rootKey(def, key, value)
		case "version":
			def.versionField = p.text(value, "version")
		case "alphabetical":
			def.alphabets = p.alphabets(value)
		case "contains":
			def.contains = p.words(value, "contains")
		case "union":
			def.union = p.union(value)
		case "schemas":
			def.schemas = p.schemas(value)
		case "search":
			def.search = p.search(value)
		case "cache":
			def.cache = p.cache(value)
		case "postgres":
			def.postgres = p.postgres(value)
		case "access":
			p.access(def, key, value)
		case "text":
			p.textSection(def, key, value)
		case "embedding":
			p.embeddingSection(def, key, value)
		}
	})
	if n.Kind != yaml.MappingNode {
		return def
	}
	for _, b := range def.union {
		b.def.Name = def.Name
	}
	usable := p.grouping(def, keys)
	if usable = p.checkShape(def, keys) && usable; !usable {
		def.from, def.group, def.union, def.schemas = word{}, nil, nil, nil // the compiler would misread the fields
	}
	p.checkView(def, keys)
	def.excuseUsesOfBroken()
	return def
}

// rootKey reads from, fields or where of a view or of a branch.
func (p *parser) rootKey(def *Definition, key, value *yaml.Node) {
	switch key.Value {
	case "from":
		def.from = p.table(value, "from")
	case "fields":
		def.fields = p.fieldList(value, 0)
	case "where":
		def.where = p.expr(value, "where")
	}
}

// checkView reports the keys that a view lacks.
func (p *parser) checkView(def *Definition, keys map[string]*yaml.Node) {
	lacks := func(key string) bool { return keys[key] == nil && !intended(def.node, key, viewKeys) }
	needed := [][2]string{{"view", "name (view: NAME)"}, {"from", "root table (from: TABLE)"}, {"fields", "fields"}}
	if !lacks("union") {
		needed = needed[:1]
	}
	for _, key := range needed {
		if lacks(key[0]) {
			p.fail(def.node, "view %s has no %s", quoteName(def.Name), key[1])
		}
	}
	if lacks("search") && lacks("cache") && lacks("postgres") {
		p.fail(def.node, "view %s has no sink: add search:, cache: or postgres:", quoteName(def.Name))
	} else if def.access != nil && def.rules == nil && lacks("search") && lacks("postgres") {
		p.Addf(def.access.line, "access: %s has no effect in a view that cannot be searched; remove it, or add rules", accessPrepared)
	}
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

// table reads the name of a table.
func (p *parser) table(n *yaml.Node, what string) word {
	switch {
	case n.Kind == yaml.SequenceNode && what == "from":
		p.fail(n, "from must be one table; join others in fields, or list them in union: {NAME: {from: TABLE, fields: […]}}")
	case yamlfile.IsText(n) && sqlQuery.MatchString(n.Value):
		p.fail(n, "%s must be one table, and not SQL; a join is a field, such as customer: {one: customers, on: {id: customer_id}, fields: [name]}", what)
	default:
		return p.text(n, what)
	}
	return word{line: n.Line}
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
	value, ok := booleanOf(n.Value)
	if n.Kind != yaml.ScalarNode || !ok {
		p.fail(n, "%s must be true or false", what)
		return false
	}
	return value
}

// booleanOf returns the value of one of YAML's spellings of true and false. ok is false for any other text.
func booleanOf(text string) (value, ok bool) {
	switch text {
	case "true", "True", "TRUE":
		return true, true
	case "false", "False", "FALSE":
		return false, true
	}
	return false, false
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
	if foreign, ok := foreignKey(key, known); ok {
		return fmt.Sprintf("%s has no key %q; %s", what, key, foreign.answer)
	}
	return fmt.Sprintf("%s has no key %q%s", what, key, suggestion(key, known))
}

// suggestion returns `; did you mean "x"?`, or "" if no candidate is similar.
func suggestion(name string, candidates []string) string {
	if near, ok := diag.Nearest(name, candidates); ok {
		return fmt.Sprintf("; did you mean %q?", near)
	}
	return ""
}
