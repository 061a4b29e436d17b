package envelopes

import (
	"fmt"
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/views"
)

// columnTest is a part of an expression that depends on a column without reading it: has(after.x), or 'x' in changed.
// For any other use of changed, column is "".
type columnTest struct{ variable, column string }

func columnTestsOf(root ast.Expr) (tests []columnTest) {
	named := map[int64]types.String{} // by the ID of the list after "in"
	ast.PreOrderVisit(root, ast.NewExprVisitor(func(e ast.Expr) {
		switch {
		case e.Kind() == ast.SelectKind && e.AsSelect().IsTestOnly():
			tests = append(tests, columnTest{e.AsSelect().Operand().AsIdent(), e.AsSelect().FieldName()})
		case e.Kind() == ast.CallKind && e.AsCall().FunctionName() == operators.In:
			args := e.AsCall().Args()
			named[args[1].ID()], _ = args[0].AsLiteral().(types.String)
		case e.AsIdent() == "changed":
			tests = append(tests, columnTest{"before", string(named[e.ID()])})
		}
	}))
	return tests
}

// checkStored returns an error if a value is a row that lacks a column because it was unused. "" stands for all columns
// but the secret and excluded ones, which a whole row omits.
func checkStored(value any, column string) error {
	r, ok := value.(*rowValue)
	for i := 0; ok && i < len(r.schema.Columns); i++ {
		c := &r.schema.Columns[i]
		lacks := c.Switches > 0 && (c.Unused() || r.values[i].Kind == row.Unchanged)
		if lacks && (column == c.Name || column == "" && !c.Withheld && !c.Secret && !views.IsSecret(r.schema, *c)) {
			return fmt.Errorf("column %s is not known: it was unused before this change", c.Name)
		}
	}
	return nil
}

// withSecrets returns the variables of a change for a condition, which may read secret columns.
func withSecrets(ev *event.Event, variables map[string]any) map[string]any {
	if !slices.ContainsFunc(ev.Schema.Columns, func(c row.Column) bool { return c.Secret }) {
		return variables
	}
	open := *ev
	open.Schema = new(*ev.Schema)
	open.Schema.Columns = slices.Clone(ev.Schema.Columns)
	for i := range open.Schema.Columns {
		open.Schema.Columns[i].Secret = false
	}
	return variablesOf(&open)
}
