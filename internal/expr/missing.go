package expr

import (
	"cmp"
	"slices"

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

// MissingMembers returns the members of JSON whose absence makes the whole result null, although a null in their place would
// not. With Columns.SQL there are none. In a condition, null and false are the same result.
func (p *Program) MissingMembers(isCondition bool) (problems []Problem) {
	if p.cfg.Columns != nil && p.cfg.Columns.SQL {
		return nil
	}
	var tested []string
	ast.PostOrderVisit(p.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		if s := e.AsSelect(); s.IsTestOnly() {
			tested = append(tested, pathOf(s.Operand())+"."+s.FieldName())
		}
	}))
	for _, e := range jsonPaths(p.checked) {
		var read ast.Expr = e
		var value ref.Val = types.NullValue
		if e.AsSelect().IsTestOnly() {
			read, value = e.AsSelect().Operand(), types.False
		}
		if !p.readsMember(read) || slices.Contains(tested, pathOf(read)) {
			continue
		}
		if result := resultWith(e, value); result != types.NullValue && (result != types.False || !isCondition) {
			problems = append(problems, problemAt(p.checked, e, "the whole expression is null if "+cmp.Or(pathOf(read), "this member")+" is missing"))
		}
	}
	return problems
}

// readsMember reports whether a path has a step that is not the position of an element.
func (p *Program) readsMember(e ast.Expr) bool {
	of := jsonOperand(p.checked, e)
	if of == nil {
		return false
	}
	return e.Kind() == ast.SelectKind || p.checked.GetType(e.AsCall().Args()[1].ID()).Kind() != types.IntKind || p.readsMember(of)
}

// resultWith returns the result of the whole expression if a node has a value in place of an error. It considers only the
// cases in which that error would be the result. It returns nil if the result is not known.
func resultWith(e ast.NavigableExpr, value ref.Val) ref.Val {
	parent, ok := e.Parent()
	switch {
	case !ok || value == nil:
		return value
	case parent.Kind() == ast.ListKind || parent.Kind() == ast.MapKind:
		return nil
	case parent.Kind() != ast.CallKind:
		return resultWith(parent, value)
	}
	operands := operandsOf(parent.AsCall())
	isFirst, other := operands[0].ID() == e.ID(), operands[0]
	if isFirst {
		other = operands[len(operands)-1]
	}
	switch name := parent.AsCall().FunctionName(); {
	case name == coalesce && (value == types.NullValue || isFirst && value == other.AsLiteral()):
		return types.NullValue // it takes the error in the same way
	case name == operators.Conditional && isFirst:
		return nil
	case name == operators.Equals || name == operators.NotEquals:
		if other.Kind() != ast.LiteralKind {
			return nil
		}
		value = types.Bool((value == other.AsLiteral()) == (name == operators.Equals))
	case name == operators.In && isFirst:
		if value != types.NullValue || other.Kind() != ast.ListKind || slices.ContainsFunc(other.AsList().Elements(), mayBeNull) {
			return nil
		}
		value = types.False
	case value == types.NullValue, name == operators.LogicalAnd, name == operators.LogicalOr, name == operators.Conditional:
	case name == operators.LogicalNot:
		value = types.Bool(value == types.False)
	default:
		return nil
	}
	return resultWith(parent, value)
}

func mayBeNull(e ast.Expr) bool { return e.Kind() != ast.LiteralKind || isNull(e) }
