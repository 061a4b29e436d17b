package relay

import (
	"maps"
	"slices"

	"cel.dev/cel-go/common/ast"
)

// ColumnUse is a column that a setting reads from data.before or data.after.
type ColumnUse struct{ Setting, Column string }

// Columns returns the columns that the rules expect in the events of a table. It omits those that an expression tests
// with has.
func (r Rules) Columns() (uses []ColumnUse) {
	add := func(setting, column string) {
		if use := (ColumnUse{setting, column}); !slices.Contains(uses, use) {
			uses = append(uses, use)
		}
	}
	for setting, program := range r.programs() {
		for _, column := range rowColumns(program.Tree()) {
			add(setting, column)
		}
	}
	for _, column := range patternColumns(r.Pattern, 0) {
		add("pattern", column)
	}
	return uses
}

func isRowMember(name string) bool { return name == "before" || name == "after" }

func rowColumns(tree ast.Expr) (columns []string) {
	tested := map[string]bool{}
	ast.PostOrderVisit(tree, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.SelectKind || e.AsSelect().Operand().Kind() != ast.SelectKind {
			return
		}
		column, side := e.AsSelect(), e.AsSelect().Operand().AsSelect()
		if name := column.FieldName(); isRowMember(side.FieldName()) && side.Operand().AsIdent() == "data" {
			columns = append(columns, name)
			tested[name] = tested[name] || column.IsTestOnly()
		}
	}))
	return slices.DeleteFunc(columns, func(name string) bool { return tested[name] })
}

// patternColumns returns the columns in a part of a pattern. Depth 0 is the event, 1 its data, and 2 a row.
func patternColumns(part any, depth int) (columns []string) {
	members, _ := part.(map[string]any)
	for _, name := range slices.Sorted(maps.Keys(members)) {
		switch {
		case name == "$or":
			alternatives, _ := members[name].([]any)
			for _, alternative := range alternatives {
				columns = append(columns, patternColumns(alternative, depth)...)
			}
		case depth == 2:
			columns = append(columns, name)
		case depth == 0 && (name == "detail" || name == "data"), depth == 1 && isRowMember(name):
			columns = append(columns, patternColumns(members[name], depth+1)...)
		}
	}
	return columns
}
