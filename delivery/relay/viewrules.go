package relay

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"

	"github.com/lanternist/lanternist/internal/diag"
	"github.com/lanternist/lanternist/views"
)

// CheckForView returns the rules that cannot work for the events of a view with these fields.
func (r Rules) CheckForView(fields []views.Field) (problems []string) {
	data := []views.Field{{Name: "id"}, {Name: "version"}, {Name: "document", Children: fields}}
	check := func(setting string, path []string, tested map[string]bool) {
		problem := ""
		if missing, hint := missingField(path, data); missing != "" && !tested[missing] {
			problem = fmt.Sprintf("%s reads data.%s, which the events of the view do not have%s", setting, missing, hint)
		} else if path[0] == "document" && (setting == "key" || setting == "topic") {
			problem = setting + " reads data.document, which a removal does not have; use data.id"
		}
		if problem != "" && !slices.Contains(problems, problem) {
			problems = append(problems, problem)
		}
	}
	for setting, program := range r.programs() {
		var paths [][]string
		tested := map[string]bool{} // with has
		ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
			if path := pathOf(e); len(path) > 1 && path[0] == "data" {
				if paths = append(paths, path[1:]); e.AsSelect().IsTestOnly() {
					tested[strings.Join(path[1:], ".")] = true
				}
			}
		}))
		for _, path := range paths {
			check(setting, path, tested)
		}
	}
	visitPattern(r.Pattern, nil, func(path []string, _ any) {
		if len(path) > 1 && (path[0] == "data" || path[0] == "detail") {
			check("pattern", path[1:], nil)
		}
	})
	return problems
}

// DocumentPaths returns the paths in data.document that the rules read. "" stands for the whole document.
func (r Rules) DocumentPaths() (paths []string) {
	var read [][]string
	add := func(path []string) { // a path is visited just before those that continue it
		if n := len(read) - 1; n >= 0 && len(path) > len(read[n]) && slices.Equal(path[:len(read[n])], read[n]) {
			read = read[:n]
		}
		if len(path) > 0 && (path[0] == "data" || path[0] == "detail") {
			read = append(read, path)
		}
	}
	for _, program := range r.programs() {
		ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) { add(pathOf(e)) }))
	}
	visitPattern(r.Pattern, nil, func(path []string, _ any) { add(path) })
	for _, path := range read {
		if len(path) == 1 || path[1] == "document" {
			paths = append(paths, strings.Join(path[min(len(path), 2):], "."))
		}
	}
	return paths
}

// pathOf returns the names in a.b or a["b"]. The first is "" unless it is that of a variable.
func pathOf(e ast.Expr) []string {
	if e.Kind() == ast.SelectKind {
		return append(pathOf(e.AsSelect().Operand()), e.AsSelect().FieldName())
	}
	if call := e.AsCall(); call.FunctionName() == "_[_]" && call.Args()[1].Kind() == ast.LiteralKind {
		if name, ok := call.Args()[1].AsLiteral().Value().(string); ok {
			return append(pathOf(call.Args()[0]), name)
		}
	}
	return []string{e.AsIdent()}
}

// visitPattern visits each member of a pattern, and its path.
func visitPattern(part any, path []string, visit func(path []string, part any)) {
	visit(path, part)
	members, _ := part.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		if name != "$or" {
			visitPattern(members[name], slices.Concat(path, strings.Split(name, ".")), visit)
			continue
		}
		alternatives, _ := members[name].([]any)
		for _, alternative := range alternatives {
			visitPattern(alternative, path, visit)
		}
	}
}

// missingField returns a path up to its first name that the fields lack, or "". A value may be JSON with any members.
func missingField(path []string, fields []views.Field) (missing, hint string) {
	for depth := 0; depth < len(path) && len(fields) > 0; depth++ {
		var names []string
		for _, f := range fields {
			names = append(names, f.Name)
		}
		i := slices.Index(names, path[depth])
		if i < 0 {
			return strings.Join(path[:depth+1], "."), cmp.Or(diag.Suggestion(path[depth], names), "; use one of "+strings.Join(names, ", "))
		}
		fields = fields[i].Children
	}
	return "", ""
}
