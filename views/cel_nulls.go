package views

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// keepingForms has the comparisons that are true for a null operand, unlike in SQL. The key is true for negated ones.
var keepingForms = map[bool]map[string]string{
	false: {operators.NotEquals: "… != …"},
	true:  {operators.Equals: "!(… == …)", operators.In: "!(… in …)"},
}

// refuseNullsKept refuses each comparison in a condition that is true for a null column, unless the condition also
// tests that column for null.
func (c *compiler) refuseNullsKept(o *object, p *program) {
	tested := testedForNull(p.program.Tree())
	for _, e := range ast.MatchDescendants(ast.NavigateAST(ast.NewAST(p.program.Tree(), nil)), ast.KindMatcher(ast.CallKind)) {
		name, negated := e.AsCall().FunctionName(), false
		// A negation around a loop does not count, because NOT EXISTS keeps nulls, too.
		for outer, ok := e.Parent(); ok && outer.Kind() == ast.CallKind; outer, ok = outer.Parent() {
			negated = negated != (outer.AsCall().FunctionName() == operators.LogicalNot)
		}
		for i, arg := range e.AsCall().Args() {
			form, path := keepingForms[negated][name], operandPath(arg)
			if form != "" && (i == 0 || name != operators.In) && !slices.Contains(tested, path) && o.namesNullable(path) {
				c.made.refusals = append(c.made.refusals, Problem{File: c.def.File, Line: p.def.line, Text: fmt.Sprintf(
					"%[1]s keeps a row in which %[2]s is null, and SQL would drop it; write (%[1]s && %[2]s != null) to drop it, "+
						"or (%[1]s || %[2]s == null) to keep it", form, path)})
			}
		}
	}
}

// testedForNull returns the paths that an expression compares with null, or passes to has.
func testedForNull(root ast.Expr) (paths []string) {
	isNull := func(e ast.Expr) bool { return e.AsLiteral() == types.NullValue }
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		switch args := e.AsCall().Args(); {
		case e.AsSelect().IsTestOnly():
			paths = append(paths, operandPath(e))
		case len(args) == 2 && (slices.ContainsFunc(args, isNull) || slices.ContainsFunc(args[1].AsList().Elements(), isNull)):
			paths = append(paths, operandPath(args[0]), operandPath(args[1]))
		}
	}))
	return paths
}

// operandPath returns the path that an operand reads, such as row.state. It looks through functions of one argument,
// which give null for null.
func operandPath(e ast.Expr) string {
	switch args := e.AsCall().Args(); {
	case e.Kind() == ast.SelectKind:
		return operandPath(e.AsSelect().Operand()) + "." + e.AsSelect().FieldName()
	case len(args) == 1 && !e.AsCall().IsMemberFunction():
		return operandPath(args[0])
	}
	return e.AsIdent()
}

// namesNullable reports whether a path such as row.state or doc.customer.country names a column that can be null.
func (o *object) namesNullable(path string) bool {
	variable, rest, _ := strings.Cut(path, ".")
	if at := o.column(rest); variable == "row" && at >= 0 {
		if o.group != nil {
			return !o.group.table.Columns[o.group.keys[at].column].NotNull
		}
		return !o.schema.Columns[at].NotNull
	}
	name, tail, _ := strings.Cut(rest, ".")
	switch i := slices.IndexFunc(o.fields, func(f *field) bool { return f.name == name && !f.isBroken() }); {
	case variable != "doc" || i < 0:
	case o.fields[i].kind == columnField:
		return tail == "" && o.namesNullable("row."+o.slots[o.fields[i].slot].name)
	case o.fields[i].kind == joinField && !o.fields[i].join.many:
		j := o.fields[i].join
		return j.target.namesNullable("doc."+tail) || j.value >= 0 && tail == "" && j.target.namesNullable("row."+j.target.slots[j.value].name)
	}
	return false
}
