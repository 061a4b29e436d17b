package processfile

import (
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"sync"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/internal/expr"
)

// The variables that expressions can use, by where they are.
var (
	withStart   = []string{"data", "event"}
	withEvent   = []string{"data", "event", "key", "state"}
	withState   = []string{"key", "state"}
	withAnswer  = []string{"answer"}
	withFailure = []string{"failure", "key", "state"}
)

// members are the members of variables that always have the same ones. Those of state are the columns.
var members = map[string][]string{"event": {"id", "subject", "time", "type"}, "failure": {"reason", "step"}}

var (
	undeclared   = regexp.MustCompile(`^undeclared reference to '([^']*)'`)
	allVariables = []string{"answer", "data", "event", "failure", "key", "state"}
)

// compile compiles the expression of a scalar. It returns nil and reports every mistake if that is not possible.
func (p *parser) compile(text string, line int, what string, variables []string) *process.Expression {
	program, problems := environment(variables).Compile(text)
	for _, problem := range problems {
		p.Addf(line+problem.Line, "%s: %s%s", what, problem, p.meant(problem.Message, variables))
	}
	if program == nil {
		return nil
	}
	root := program.Tree()
	columns, valid := p.checkMembers(root, line, what)
	if !valid {
		return nil
	}
	for _, warning := range program.Warnings(p.columnType) {
		p.process.ExpressionWarnings.Addf(p.File, line+warning.Line, "%s: %s", what, warning)
	}
	for _, warning := range p.typeWarnings(root, what) {
		p.process.ExpressionWarnings.Addf(p.File, line, "%s: %s", what, warning)
	}
	names := identifiers(root)
	e := &process.Expression{
		Text: text, What: what, Line: line, Program: &celProgram{what: what, program: program, names: names},
		Columns: columns, Members: map[string][][]string{}, Constant: len(names) == 0, Category: categoryOf(root), Length: 1,
	}
	for _, variable := range variables {
		if slices.Contains(names, variable) {
			e.Members[variable] = memberPaths(root, variable)
		}
	}
	e.Root, e.Path = pathOf(root)
	e.Comparisons = comparisons(root)
	if root.Kind() == ast.ListKind {
		e.Length = root.AsList().Size()
	}
	return e
}

// environments has the *expr.Env of each list of variables.
var environments sync.Map

// environment returns the environment of expressions with these variables.
func environment(variables []string) *expr.Env {
	list := strings.Join(variables, " ")
	if env, ok := environments.Load(list); ok {
		return env.(*expr.Env)
	}
	declared := map[string]*cel.Type{}
	for _, name := range variables {
		declared[name] = cel.DynType
		if name == "key" {
			declared[name] = cel.StringType
		}
	}
	// Whether an amount in JSON is whole must not decide how much is charged.
	env := expr.NewEnv(expr.Config{Variables: declared, ExactQuotients: true})
	environments.Store(list, env)
	return env
}

// columnType returns the type of the column that a path such as state.total names, or nil.
func (p *parser) columnType(path string) *cel.Type {
	if name, ok := strings.CutPrefix(path, "state."); ok && p.process.Column(name) != nil {
		return expr.ColumnType(&p.process.Column(name).Type)
	}
	return nil
}

// meant returns the likely fix of an unknown name, or nothing.
func (p *parser) meant(message string, variables []string) string {
	m := undeclared.FindStringSubmatch(message)
	switch {
	case m == nil:
		return ""
	case m[1] == "rows":
		return rowsHint
	case slices.Contains(allVariables, m[1]):
		return fmt.Sprintf("; only %s can be used here", strings.Join(variables, ", "))
	case p.process.Column(m[1]) != nil && slices.Contains(variables, "state"):
		return fmt.Sprintf(" (did you mean %q?)", "state."+m[1])
	}
	return fmt.Sprintf(`; put quotes around text: "'%s'"`, m[1])
}

// checkMembers reports members that a variable does not have. It returns the columns that are read.
func (p *parser) checkMembers(root ast.Expr, line int, what string) (columns []string, valid bool) {
	valid = true
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		variable, member := expr.Selection(e)
		known := members[variable]
		if variable == "state" {
			columns = append(columns, member)
			for i := range p.process.Columns {
				known = append(known, p.process.Columns[i].Name)
			}
		} else if known == nil {
			return
		}
		if !slices.Contains(known, member) {
			valid = false
			p.Addf(line, "%s: %s has no %q%s; it has %s", what, variable, member, diag.Suggestion(member, known), strings.Join(known, ", "))
		}
	}))
	return columns, valid
}

// identifiers returns the identifiers in an expression.
func identifiers(root ast.Expr) (names []string) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.IdentKind {
			names = append(names, strings.TrimPrefix(e.AsIdent(), ".")) // .data is data
		}
	}))
	return names
}

// pathOf returns the variable and the members if an expression does no more than name a value.
func pathOf(e ast.Expr) (root string, path []string) {
	for ; e.Kind() == ast.SelectKind && !e.AsSelect().IsTestOnly(); e = e.AsSelect().Operand() {
		path = append(path, e.AsSelect().FieldName())
	}
	if e.Kind() != ast.IdentKind {
		return "", nil
	}
	slices.Reverse(path)
	return e.AsIdent(), path
}

// categoryOf returns the text before the first '-' of every result of an expression, or "" if that is not known.
func categoryOf(e ast.Expr) string {
	for e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.Add {
		e = e.AsCall().Args()[0]
	}
	if text, ok := e.AsLiteral().(types.String); ok {
		if category, _, found := strings.Cut(string(text), "-"); found {
			return category
		}
	}
	return ""
}

// memberPaths returns the paths of the members of a variable that an expression reads. An empty path is the whole
// value.
func memberPaths(root ast.Expr, variable string) [][]string {
	// A member is visited before the expression that selects from it, so the longest path replaces the shorter ones.
	found := map[int64][]string{} // by the ID of the outermost selection
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(n ast.Expr) {
		switch n.Kind() {
		case ast.IdentKind:
			if strings.TrimPrefix(n.AsIdent(), ".") == variable {
				found[n.ID()] = nil
			}
		case ast.SelectKind:
			if path, ok := found[n.AsSelect().Operand().ID()]; ok {
				delete(found, n.AsSelect().Operand().ID())
				found[n.ID()] = append(path, n.AsSelect().FieldName())
			}
		}
	}))
	return slices.SortedFunc(maps.Values(found), slices.Compare)
}
