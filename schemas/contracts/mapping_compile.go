package contracts

import (
	"fmt"
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/schemas/shape"
)

// castEnv is the environment of casts.
var castEnv = expr.NewEnv(expr.Config{Variables: map[string]*cel.Type{"data": cel.DynType}, Optionals: true})

// mappingCompiler compiles one declared cast.
type mappingCompiler struct {
	*loader
	file     string
	from, to *Version
	made     mapping
}

// compileMapping compiles a cast; nil after a problem.
func (l *loader) compileMapping(t *Type, def *castDef) *mapping {
	before := len(l.List)
	c := &mappingCompiler{loader: l, file: t.settings.file, from: t.Versions[def.from-1], to: t.Versions[def.to-1]}
	c.made.from = shape.Of(c.from.schema)
	for _, name := range def.drop {
		if _, known := c.made.from.Member(name.text); !known {
			c.Addf(c.file, name.line, "drop: %s has no member %q%s", c.from, name.text, diag.Suggestion(name.text, c.made.from.Names()))
		}
		c.made.drop = append(c.made.drop, name.text)
	}
	if def.set != nil {
		c.made.set = c.members(def.set, shape.Of(c.to.schema))
	}
	if len(def.drop) == 0 && len(c.made.set) == 0 {
		c.Addf(c.file, def.line, "the cast changes nothing; add set or drop, or remove the cast: without one the data stays as it is")
	}
	if len(l.List) > before {
		return nil
	}
	return &c.made
}

// members compiles the members below "set", or below one of them. of is the shape of the object in the new version.
func (c *mappingCompiler) members(n *yaml.Node, of shape.Shape) []template {
	var members []template
	for i := 0; i+1 < len(n.Content); i += 2 {
		key, value := n.Content[i], n.Content[i+1]
		if value.Kind == yaml.AliasNode {
			value = value.Alias
		}
		inside, known := of.Member(key.Value)
		if !known {
			c.Addf(c.file, key.Line, "%s has no member %q%s", c.to, key.Value, diag.Suggestion(key.Value, of.Names()))
		}
		if slices.ContainsFunc(members, func(t template) bool { return t.name == key.Value }) {
			c.Addf(c.file, key.Line, "%s is set twice", key.Value)
		}
		t := template{name: key.Value, place: fmt.Sprintf("%s:%d", c.file, value.Line)}
		switch {
		case value.Kind == yaml.MappingNode:
			t.object, t.members = true, c.members(value, inside)
		case value.Kind == yaml.ScalarNode && value.Value != "":
			c.expression(&t, value)
		case value.Kind == yaml.SequenceNode:
			c.Addf(c.file, value.Line, `%s: a list is written as one expression, as in "[data.first, data.second]"`, key.Value)
		default:
			c.Addf(c.file, value.Line, "%s: want an expression", key.Value)
		}
		members = append(members, t)
	}
	return members
}

var undeclaredName = regexp.MustCompile(`^undeclared reference to '([^']*)'`)

// expression compiles a leaf.
func (c *mappingCompiler) expression(t *template, n *yaml.Node) {
	program, problems := castEnv.Compile(n.Value)
	for _, problem := range problems {
		hint := ""
		if m := undeclaredName.FindStringSubmatch(problem.Message); m != nil {
			hint = fmt.Sprintf(`; put quotes around text: "'%s'"`, m[1])
			if _, known := c.made.from.Member(m[1]); known {
				hint = fmt.Sprintf("; did you mean %q?", "data."+m[1])
			}
		}
		c.Addf(c.file, n.Line+problem.Line, "%s: %s%s", t.name, problem, hint)
	}
	if program == nil {
		return
	}
	root := program.Tree()
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) { c.checkPath(t.name, n.Line, e) }))
	if path, ok := pathOf(root); ok {
		t.path = path
		return
	}
	t.program, c.made.eval = program, true
	for _, warning := range program.Warnings(c.numberType) {
		c.warnings = append(c.warnings, Problem{c.file, n.Line + warning.Line, t.name + ": " + warning.String()})
	}
}

// numberType returns int or double if the old version declares that for a path such as data.amount, and otherwise nil.
func (c *mappingCompiler) numberType(path string) (typ *cel.Type) {
	names := strings.Split(path, ".")
	if names[0] != "data" {
		return nil
	}
	of := c.made.from
	for _, name := range names[1:] {
		of, _ = of.Member(name)
	}
	for _, schema := range of {
		switch {
		case schema.Types == nil:
		case slices.Contains(schema.Types.ToStrings(), "number"):
			return cel.DoubleType
		case slices.Contains(schema.Types.ToStrings(), "integer"):
			typ = cel.IntType
		}
	}
	return typ
}

// checkPath reports a member of data that the old version does not declare.
func (c *mappingCompiler) checkPath(name string, line int, e ast.Expr) {
	path, ok := pathOf(e)
	if !ok || len(path) == 0 {
		return
	}
	of := c.made.from
	for i, part := range path {
		inside, known := of.Member(part)
		if !known {
			if i == len(path)-1 { // otherwise it is reported for the shorter path
				c.Addf(c.file, line, "%s: %s has no member %q%s", name, c.from, part, diag.Suggestion(part, of.Names()))
			}
			return
		}
		of = inside
	}
}

// pathOf returns the path of an expression that only names a value of data. It reports false for other expressions.
func pathOf(e ast.Expr) ([]string, bool) {
	switch e.Kind() {
	case ast.IdentKind:
		return []string{}, e.AsIdent() == "data"
	case ast.SelectKind:
		s := e.AsSelect()
		if path, ok := pathOf(s.Operand()); ok && !s.IsTestOnly() {
			return append(path, s.FieldName()), true
		}
	case ast.CallKind:
		call := e.AsCall()
		if call.FunctionName() != operators.OptSelect || len(call.Args()) != 2 || call.Args()[1].Kind() != ast.LiteralKind {
			return nil, false
		}
		name, isText := call.Args()[1].AsLiteral().(types.String)
		if path, ok := pathOf(call.Args()[0]); ok && isText {
			return append(path, string(name)), true
		}
	}
	return nil, false
}
