package expr

import (
	"regexp"
	"slices"
	"strings"

	"cel.dev/cel-go/cel"
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/overloads"
)

// maxRepairs is how often an expression is checked again. One round repairs all operations that do not contain another
// one that needs it.
const maxRepairs = 64

// check parses an expression and checks its types. While the checker refuses operands for which convert has a
// conversion, it inserts that and checks again. It returns no tree if there are problems.
func check(environment func() (*cel.Env, error), convert converter, text string) (*cel.Env, *cel.Ast, []Problem) {
	env, err := environment()
	if err != nil {
		return nil, nil, []Problem{{Message: err.Error()}}
	}
	parsed, issues := env.Parse(text)
	for round := 0; parsed != nil && round < maxRepairs; round++ {
		var checked *cel.Ast
		if checked, issues = env.Check(parsed); issues.Err() == nil {
			return env, checked, nil
		}
		if !repair(parsed.NativeRep(), issues.Errors(), convert) {
			break
		}
	}
	var problems []Problem
	for _, issue := range issues.Errors() {
		problems = append(problems, Problem{max(issue.Location.Line()-1, 0), issue.Location.Column() + 1, withoutWrappers(issue.Message)})
	}
	return nil, nil, problems
}

// noOverload matches the checker's message about the types of operands, which is the only place where it reports them.
// The groups are the function, the type of its receiver, and those of its arguments.
var noOverload = regexp.MustCompile(`^found no matching overload for '(.+)' applied to '(?:(.+)\.)?\((.*)\)'$`)

// repair inserts conversions for the operands that the checker has refused. It reports whether it inserted one.
func repair(tree *ast.AST, issues []*cel.Error, convert converter) (repaired bool) {
	refused := map[int64][]string{}
	for _, issue := range issues {
		if m := noOverload.FindStringSubmatch(withoutWrappers(issue.Message)); m != nil {
			refused[issue.ExprID] = m
		}
	}
	next := ast.MaxID(tree)
	ast.PostOrderVisit(tree.Expr(), ast.NewExprVisitor(func(e ast.Expr) {
		m := refused[e.ID()]
		if m == nil || e.Kind() != ast.CallKind {
			return
		}
		if i, function := convert(m[1], m[2], splitTypes(m[3])); function != "" {
			args := e.AsCall().Args()
			if args[i].AsCall().FunctionName() == function {
				return // the mistake is elsewhere in the call
			}
			next++
			args[i], repaired = ast.NewExprFactory().NewCall(next, function, args[i]), true
		}
	}))
	return repaired
}

// splitTypes splits a list of types such as "int, map(string, int)".
func splitTypes(list string) (names []string) {
	depth, start := 0, 0
	for i, c := range list + "," {
		switch {
		case c == '(':
			depth++
		case c == ')':
			depth--
		case c == ',' && depth == 0:
			names, start = append(names, strings.TrimSpace(list[start:i])), i+1
		}
	}
	return names
}

var (
	integerType = regexp.MustCompile(`\bu?int\b`)
	primitives  = []string{"bool", "int", "uint", "double", "string", "bytes"}
)

// converter returns the argument of a refused call that must be converted, and the function that converts it. The
// function is "" if the call is a mistake. receiver and args are the names of types.
type converter func(function, receiver string, args []string) (int, string)

// valueOrNull is the converter of the first check. It accepts a conditional that returns either a value or null, as in
// has(row.doc) ? string(row.doc.email) : null. CEL accepts that only if the value's type includes null already.
func valueOrNull(function, _ string, args []string) (int, string) {
	if function == coalesce || function == operators.Conditional {
		a, b := len(args)-2, len(args)-1
		if args[a] == "null" && slices.Contains(primitives, args[b]) {
			return b, asNullable
		}
		if args[b] == "null" && slices.Contains(primitives, args[a]) {
			return a, asNullable
		}
	}
	return 0, ""
}

// mixedOperands is the converter of the second check. It also accepts integers beside doubles, and tests for null.
func mixedOperands(function, receiver string, args []string) (int, string) {
	widened := make([]string, len(args))
	for i, name := range args {
		widened[i] = integerType.ReplaceAllString(name, "double")
	}
	integer := slices.IndexFunc(args, func(name string) bool { return name == "int" || name == "uint" })
	mixed := integer >= 0 && slices.Contains(args, "double")
	switch function {
	case operators.Add, operators.Subtract, operators.Multiply, operators.Divide:
		if mixed {
			return integer, asDouble
		}
	case "round", "math.round", "math.floor", "math.ceil", "math.trunc", "math.isNaN", "math.isInf", "math.isFinite":
		if integer == 0 {
			return integer, asDouble
		}
	case "orValue":
		if integer == 0 && strings.HasSuffix(receiver, "(double)") {
			return integer, asChoice
		}
	case operators.Equals, operators.NotEquals:
		if widened[0] == widened[1] || slices.Contains(args, "null") {
			return 0, overloads.TypeConvertDyn
		}
	case operators.In:
		if widened[1] == "list("+widened[0]+")" {
			return 0, overloads.TypeConvertDyn
		}
	case operators.Conditional, coalesce:
		if mixed && integer >= len(args)-2 {
			return integer, asChoice
		}
	}
	return valueOrNull(function, receiver, args)
}
