package expr

import (
	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"cel.dev/cel-go/common/types/ref"
)

// jsonOperand returns the value from which an expression reads a member or an element that may not exist, or nil.
func jsonOperand(checked *ast.AST, e ast.Expr) ast.Expr {
	switch {
	case e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.Index:
		return e.AsCall().Args()[0]
	case e.Kind() == ast.SelectKind:
		of := e.AsSelect().Operand()
		if kind := checked.GetType(of.ID()).Kind(); kind == types.DynKind || kind == types.MapKind {
			return of
		}
	}
	return nil
}

// jsonPaths returns the longest paths into JSON and lists: of row.meta.a.b, but not of its operand.
func jsonPaths(checked *ast.AST) []ast.NavigableExpr {
	return ast.MatchDescendants(ast.NavigateAST(checked), func(e ast.NavigableExpr) bool {
		if parent, ok := e.Parent(); ok {
			if of := jsonOperand(checked, parent); of != nil && of.ID() == e.ID() {
				return false
			}
		}
		return jsonOperand(checked, e) != nil && checked.GetType(e.ID()).Kind() != types.OpaqueKind
	})
}

// castMissing makes what JSON or a list lacks null as a value.
func (t *tracer) castMissing() {
	for _, e := range jsonPaths(t.checked) {
		if e.AsSelect().IsTestOnly() {
			t.cast(e, orFalse)
		} else {
			t.cast(e, orNull)
		}
	}
}

// unlessAbsent returns a function that gives a value in place of a member or an element that does not exist.
func unlessAbsent(otherwise ref.Val) func(c *call, f *frame) ref.Val {
	return func(c *call, f *frame) ref.Val {
		v := c.args[0].Exec(f)
		if err, failed := v.(*types.Err); failed && isAbsent(err) {
			return otherwise
		}
		return v
	}
}
