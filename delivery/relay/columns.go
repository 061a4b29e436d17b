package relay

import (
	"fmt"
	"slices"
	"strings"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/lanternist/lanternist/delivery/envelopes"
)

// The members of a change that have the names of columns.
const (
	inBefore  = "before"
	inAfter   = "after"
	inChanged = "changed"
	inKey     = "key"
)

// columnUse is a column that a setting reads in one member of a change.
type columnUse struct {
	envelopes.ColumnUse
	member string
}

// Columns returns the columns that the rules read in the changes of tables.
func (r Rules) Columns() (all envelopes.ColumnUses) {
	for _, use := range r.columnUses() {
		if !slices.Contains(all, use.ColumnUse) {
			all = append(all, use.ColumnUse)
		}
	}
	return all
}

func (r Rules) columnUses() (uses []columnUse) {
	tested := map[[2]string]bool{} // by setting and column
	add := func(setting string, path []string, isTest bool) {
		if member, column := columnAt(path); column != "" {
			uses = append(uses, columnUse{envelopes.ColumnUse{Setting: setting, Column: column}, member})
			tested[[2]string{setting, column}] = tested[[2]string{setting, column}] || isTest
		}
	}
	for setting, program := range r.programs() {
		ast.PostOrderVisit(program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
			if call := e.AsCall(); call.FunctionName() == operators.Conditional && call.Args()[0].AsSelect().IsTestOnly() {
				add(setting, pathOf(call.Args()[2]), true) // b of has(a) ? a : b
			} else if call.FunctionName() != operators.In {
				add(setting, pathOf(e), e.AsSelect().IsTestOnly())
			} else if name := call.Args()[0]; name.Kind() == ast.LiteralKind {
				path := append(pathOf(call.Args()[1]), fmt.Sprint(name.AsLiteral().Value()))
				add(setting, path, !slices.Contains(path, inChanged))
			}
		}))
	}
	visitPattern(r.Pattern, nil, func(path []string, part any) {
		values, _ := part.([]any)
		add("pattern", path, strings.Contains(fmt.Sprint(values), "exists:false"))
		for _, value := range values {
			if name, ok := value.(string); ok && len(path) == 2 && path[1] == inChanged {
				add("pattern", append(path[:2:2], name), false)
			}
		}
	})
	for i := range uses { // other events have a key, too, and a dropped column does not change
		u := &uses[i]
		u.Optional = tested[[2]string{u.Setting, u.Column}] || u.member == inKey || u.member == inChanged
	}
	return uses
}

// columnAt returns the column that a path in an event ends with, and the member that has it. The column is "" for other paths.
func columnAt(path []string) (member, column string) {
	switch {
	case len(path) == 2 && path[0] == inKey:
		return inKey, path[1]
	case len(path) == 3 && (path[0] == "data" || path[0] == "detail") && slices.Contains([]string{inBefore, inAfter, inChanged}, path[1]):
		return path[1], path[2]
	}
	return "", ""
}
