package expr

import "cel.dev/cel-go/cel"

// This file compiles the expressions of access rules. Their only variable is user, which has a caller's claims.

// RuleCostLimit bounds the work of one evaluation, in CEL's units. Each request of an end user pays it.
const RuleCostLimit = 100_000

const variable = "user"

var env = NewEnv(Config{
	Variables: map[string]*cel.Type{variable: cel.MapType(cel.StringType, cel.DynType)},
	CostLimit: RuleCostLimit,
})

// CompileRule compiles an expression. It returns nil and every mistake if that is not possible.
func CompileRule(text string) (*Program, []Problem) { return env.Compile(text) }

// Claims is the value of user. It is the argument of expr.Program.Eval.
type Claims map[string]any

// ResolveName implements cel.Activation.
func (c Claims) ResolveName(name string) (any, bool) { return map[string]any(c), name == variable }

// Parent implements cel.Activation.
func (Claims) Parent() cel.Activation { return nil }
