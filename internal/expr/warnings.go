package expr

import (
	"cmp"
	"fmt"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// Warnings returns the divisions whose result depends on how a number is written in JSON: 99 / 2 is 49, and 99.0 / 2
// is 49.5. typeOf returns the type of a path such as state.total, whose declared type is dyn, or nil if that is not
// known. typeOf may be nil.
func (p *Program) Warnings(typeOf func(path string) *types.Type) (warnings []Problem) {
	ast.PostOrderVisit(p.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.CallKind || e.AsCall().FunctionName() != operators.Divide || p.numberKind(e, typeOf) != eitherKind {
			return
		}
		args := e.AsCall().Args()
		fix := "write double(…) around one of them to keep it, or int(…) around both to drop it"
		if n, ok := args[1].AsLiteral().(types.Int); ok {
			fix = fmt.Sprintf("write / %[1]d.0 to keep it, or int(%[2]s) / %[1]d to drop it", n, cmp.Or(pathOf(args[0]), "…"))
		}
		warnings = append(warnings, problemAt(p.checked, e, "/ drops the fraction if both numbers are whole, so 99 / 2 is 49; "+fix))
	}))
	return warnings
}

// numberKind is what is known about a number before the evaluation. The greater kind of two operands is that of the result.
type numberKind int

const (
	integerKind numberKind = iota
	eitherKind
	doubleKind
)

func (p *Program) numberKind(e ast.Expr, typeOf func(path string) *types.Type) numberKind {
	t := p.checked.GetType(e.ID())
	if path := pathOf(e); path != "" && typeOf != nil {
		t = cmp.Or(typeOf(path), t)
	}
	switch {
	case t.Kind() == types.DoubleKind:
		return doubleKind
	case isArithmetic(e):
		kind := integerKind
		for _, operand := range e.AsCall().Args() {
			kind = max(kind, p.numberKind(operand, typeOf))
		}
		return kind
	case t.Kind() == types.IntKind || t.Kind() == types.UintKind:
		return integerKind
	}
	return eitherKind
}
