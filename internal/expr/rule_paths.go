package expr

import (
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
)

// ClaimPaths returns the claims that a program reads, such as user.app.teams. A path ends before a computed name or an
// index. program may be nil.
func ClaimPaths(program *Program) (paths []string) {
	if program == nil {
		return nil
	}
	longest := map[int64]string{} // by the id of the expression
	ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() == ast.IdentKind && e.AsIdent() == variable {
			longest[e.ID()] = variable
		} else if object, name := member(e); name != "" && longest[object.ID()] != "" {
			longest[e.ID()] = longest[object.ID()] + "." + name
			delete(longest, object.ID())
		}
	}))
	for _, path := range longest {
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return slices.Compact(paths)
}

// member returns the object and the name if an expression selects a member by a constant name. Otherwise name is "".
func member(e ast.Expr) (object ast.Expr, name string) {
	if e.Kind() == ast.SelectKind {
		return e.AsSelect().Operand(), e.AsSelect().FieldName()
	}
	switch call := e.AsCall(); call.FunctionName() {
	case operators.Index, operators.OptIndex, operators.OptSelect:
		text, _ := call.Args()[1].AsLiteral().(types.String)
		return call.Args()[0], string(text)
	}
	return nil, ""
}

// CommonPaths returns the paths of a that are in b, or above or below a path of b.
func CommonPaths(a, b []string) []string {
	return slices.DeleteFunc(slices.Clone(a), func(path string) bool {
		return !slices.ContainsFunc(b, func(other string) bool {
			return strings.HasPrefix(path+".", other+".") || strings.HasPrefix(other, path+".")
		})
	})
}
