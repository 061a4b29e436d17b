package processfile

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/eventstore/process"
	"github.com/lanternist/lanternist/internal/expr"
)

// kindNames names the kinds of values that cannot be compared with one another.
var kindNames = map[types.Kind]string{
	types.IntKind: "number", types.UintKind: "number", types.DoubleKind: "number", types.StringKind: "text", types.BoolKind: "boolean",
}

// mismatchEffects has what each comparison does with values of different kinds.
var mismatchEffects = map[string]string{
	operators.Equals: "so they are never equal", operators.NotEquals: "so they are never equal",
	operators.Less: "which fails", operators.LessEquals: "which fails", operators.Greater: "which fails", operators.GreaterEquals: "which fails",
}

// columnKind returns the path and the kind of the column that an expression names. The kind is "" if it is not known.
func (p *parser) columnKind(e ast.Expr) (path, kind string) {
	variable, member := expr.Selection(e)
	path = variable + "." + member
	if t := p.columnType(path); t != nil && (e.Kind() != ast.SelectKind || !e.AsSelect().IsTestOnly()) {
		kind = kindNames[t.Kind()]
	}
	return path, kind
}

// typeWarnings returns where the declared type of a column makes a condition fail, or constant.
func (p *parser) typeWarnings(root ast.Expr, what string) (all []string) {
	if path, kind := p.columnKind(root); strings.HasSuffix(what, ".when") && !strings.HasSuffix(what, ".set.when") && kind != "" && kind != "boolean" {
		all = append(all, fmt.Sprintf("%s is a %s, and neither true nor false; compare it with a value", path, kind))
	}
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind || mismatchEffects[e.AsCall().FunctionName()] == "" {
			return
		}
		for n, operand := range e.AsCall().Args() {
			path, kind := p.columnKind(operand)
			other := e.AsCall().Args()[1-n]
			if kind == "" || other.Kind() != ast.LiteralKind {
				continue
			}
			if t, ok := other.AsLiteral().Type().(*types.Type); ok && kindNames[t.Kind()] != "" && kindNames[t.Kind()] != kind {
				all = append(all, fmt.Sprintf("%s is a %s and is compared with a %s, %s; write the value as a %[2]s",
					path, kind, kindNames[t.Kind()], mismatchEffects[e.AsCall().FunctionName()]))
			}
		}
	}))
	return all
}

// comparisons returns the members that an expression compares. It leaves out tests for null, and tests whether a column
// has changed.
func comparisons(root ast.Expr) (all []process.Comparison) {
	ast.PostOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind {
			return
		}
		operator, operands := e.AsCall().FunctionName(), e.AsCall().Args()
		equality := slices.Contains([]string{operators.Equals, operators.NotEquals, operators.In}, operator)
		if !equality && mismatchEffects[operator] == "" {
			return
		}
		for n, operand := range operands {
			variable, path := pathOf(operand)
			other := operands[1-n]
			otherVariable, otherPath := pathOf(other)
			isNull := other.Kind() == ast.LiteralKind && other.AsLiteral() == types.NullValue
			isChange := equality && otherVariable == variable && len(path) == 2 && len(otherPath) == 2 && path[1] == otherPath[1]
			if len(path) > 0 && !isNull && !isChange {
				all = append(all, process.Comparison{Root: variable, Path: path, Ordered: !equality})
			}
		}
	}))
	return all
}
