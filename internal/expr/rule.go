package expr

import (
	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// This file compiles the expressions of access rules. Their only variable is user, which has a caller's claims.

// RuleCostLimit bounds the work of one evaluation, in CEL's units. Each request of an end user pays it.
const RuleCostLimit = 100_000

const variable = "user"

var ruleEnv, claimEnv = userEnv(StrictPresence), userEnv(StrictTypes)

func userEnv(s Strictness) *Env {
	return NewEnv(Config{
		Variables: map[string]*cel.Type{variable: cel.MapType(cel.StringType, cel.DynType)},
		CostLimit: RuleCostLimit, Strictness: s,
	})
}

// CompileRule compiles an expression of a rule. It returns nil and every mistake if that is not possible.
func CompileRule(text string) (*Program, []Problem) { return ruleEnv.Compile(text) }

// CompileClaim is CompileRule for an expression that derives a value from claims. It may give them defaults.
func CompileClaim(text string) (*Program, []Problem) { return claimEnv.Compile(text) }

// HasDefault reports whether the expression of a rule tries to get a result from a missing claim. program may be nil.
func HasDefault(program *Program) (found bool) {
	if program == nil {
		return false
	}
	listParts := map[int64]bool{}
	addListParts(program.Tree(), listParts)
	ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		switch args := e.AsCall().Args(); e.AsCall().FunctionName() {
		case operators.LogicalNot, operators.Conditional:
			found = found || args[0].AsSelect().IsTestOnly() && !listParts[e.ID()]
		case operators.Equals:
			found = found || args[1].AsLiteral() == types.NullValue
		case coalesce, "orValue":
			found = found || !listParts[e.ID()]
		}
	}))
	return found
}

// Claims is the value of user. It is the argument of expr.Program.Eval.
type Claims map[string]any

// ResolveName implements cel.Activation.
func (c Claims) ResolveName(name string) (any, bool) { return map[string]any(c), name == variable }

// Parent implements cel.Activation.
func (Claims) Parent() cel.Activation { return nil }
