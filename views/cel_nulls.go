package views

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"

	"github.com/lanternist/lanternist/internal/expr"
)

// warnOfNullsKept reports each != of a condition that holds for a null column, unless the condition tests for that null.
func (c *compiler) warnOfNullsKept(o *object, p *program) {
	var unequal, tested []string
	ast.PreOrderVisit(p.program.Tree(), ast.NewExprVisitor(func(e ast.Expr) {
		name, args := e.AsCall().FunctionName(), e.AsCall().Args()
		if name != operators.Equals && name != operators.NotEquals {
			return
		}
		for i, arg := range args {
			switch path := o.nullableColumn(arg); {
			case path == "":
			case args[1-i].AsLiteral() == types.NullValue:
				tested = append(tested, path)
			case name == operators.NotEquals:
				unequal = append(unequal, path)
			}
		}
	}))
	for _, path := range unequal {
		if !slices.Contains(tested, path) {
			c.warnf(p.def.line, "!= keeps a row in which %[1]s is null, and SQL would drop it; add `&& %[1]s != null` to drop it, "+
				"or `|| %[1]s == null` to keep it", path)
		}
	}
}

// nullableColumn returns the text of an expression such as row.state or doc.state if it names a column of the object that
// can be null, and else "".
func (o *object) nullableColumn(e ast.Expr) string {
	for call := e.AsCall(); len(call.Args()) == 1 && (call.FunctionName() == "dyn" || call.FunctionName()[0] == '@'); call = e.AsCall() {
		e = call.Args()[0] // the compiler has added this conversion
	}
	variable, member := expr.Selection(e)
	at := -1
	switch variable {
	case "row":
		at = o.column(member)
	case "doc":
		if i := slices.IndexFunc(o.fields, func(f *field) bool { return f.name == member && f.kind == columnField && !f.isBroken() }); i >= 0 {
			at = o.column(o.slots[o.fields[i].slot].name)
		}
	}
	if at < 0 || o.schema.Columns[at].NotNull {
		return ""
	}
	return variable + "." + member
}
