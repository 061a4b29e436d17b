package expr

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/parser"
)

// Implies reports whether the operands of && and || show that b is true whenever a is. It reports false if a program is
// nil.
func Implies(a, b *Program) bool {
	if a == nil || b == nil {
		return false
	}
	choices := termsOf(b.Tree())
	for _, known := range termsOf(a.Tree()) {
		isUnknown := func(term string) bool { return term == "" || !slices.Contains(known, term) }
		if !slices.ContainsFunc(choices, func(needed []string) bool { return !slices.ContainsFunc(needed, isUnknown) }) {
			return false
		}
	}
	return true
}

// termsOf splits a condition at ||, and each part at &&. A term that CEL cannot print, such as a macro, is "".
func termsOf(condition ast.Expr) (choices [][]string) {
	for _, choice := range operands(condition, operators.LogicalOr) {
		var terms []string
		for _, term := range operands(choice, operators.LogicalAnd) {
			text, err := parser.Unparse(term, nil)
			if err != nil {
				text = ""
			}
			terms = append(terms, text)
		}
		choices = append(choices, terms)
	}
	return choices
}

// operands returns the operands of a chain of one operator. Any other expression is its own operand.
func operands(e ast.Expr, operator string) (all []ast.Expr) {
	if e.AsCall().FunctionName() != operator {
		return []ast.Expr{e}
	}
	for _, arg := range e.AsCall().Args() {
		all = append(all, operands(arg, operator)...)
	}
	return all
}
