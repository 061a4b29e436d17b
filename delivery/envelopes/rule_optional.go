package envelopes

import (
	"fmt"
	"maps"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
)

// optionalColumns returns the columns that an expression tests for, and b of `has(after.a) ? after.a : after.b`. Some of
// them may be missing, so that a rule can have the names from before and after a migration.
func (s *scope) optionalColumns(root ast.Expr) (names []string) {
	for _, test := range columnTestsOf(root) {
		if _, isRow := s.rows[test.variable]; isRow && test.column != "" {
			names = append(names, test.column)
		}
	}
	column := func(e ast.Expr) string {
		if _, isRow := s.rows[e.AsSelect().Operand().AsIdent()]; isRow {
			return e.AsSelect().FieldName()
		}
		return ""
	}
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		if args := e.AsCall().Args(); e.AsCall().FunctionName() == operators.Conditional && args[0].AsSelect().IsTestOnly() {
			if tested, other := column(args[0]), column(args[2]); tested != "" && other != "" && tested == column(args[1]) {
				names = append(names, other)
			}
		}
	}))
	return names
}

// compileRule is compile for an expression of a rule. An optional column that the table lacks is null. One of them must
// exist, and none may be the former name of a column whose present name is not among them.
func (s *scope) compileRule(e expression, what string) (*program, []ruleMistake) {
	root := expr.Parse(e.text)
	if root == nil {
		return s.compile(e, what)
	}
	rows, optional := maps.Clone(s.rows), s.optionalColumns(root)
	for variable, v := range rows {
		v.absent = slices.DeleteFunc(slices.Clone(optional), func(name string) bool { return v.column(name) != nil })
		if len(v.absent) == 0 {
			return s.compile(e, what)
		}
		for _, name := range v.absent {
			if now := v.newName(name); now != "" && !slices.Contains(optional, now) {
				return nil, []ruleMistake{{e.line, fmt.Sprintf("%s: column %q is now %q", what, name, now)}}
			}
		}
		if len(v.absent) == len(optional) {
			if _, mistakes := s.compile(e, what); len(mistakes) > 0 {
				return nil, mistakes
			}
			return nil, []ruleMistake{{e.line, fmt.Sprintf("%s: %s has no column %q", what, v.then.QualifiedName(), optional[0])}}
		}
		rows[variable] = v
	}
	return newScope(rows, s.others, true).compile(e, what)
}

// newName returns the name that a column of an earlier definition has in the rows' own one, or "".
func (v tableVersions) newName(name string) string {
	for _, s := range slices.Backward(v.all) {
		if at := s.Column(name); at >= 0 && (s.ID < v.then.ID || v.then.ID == 0) { // the catalog's definition has no ID
			if at, presence := v.then.Place(&s.Columns[at]); presence == row.Present {
				return v.then.Columns[at].Name
			}
			break
		}
	}
	return ""
}
