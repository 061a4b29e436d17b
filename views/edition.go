package views

import (
	"slices"
	"strconv"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"
	"cel.dev/cel-go/common/types"
	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/base/edition"
	"github.com/lanternist/lanternist/internal/expr"
)

// UseEdition gives the edition of a configuration to a definition that names none. Its Source then names it, so that a
// stored definition means the same under every configuration.
func (d *Definition) UseEdition(year int) {
	if d.edition != 0 || year < edition.Of2027 || d.node == nil || d.node.Kind != yaml.MappingNode {
		return
	}
	named := *d.node
	named.Content = append(slices.Clip(named.Content),
		&yaml.Node{Kind: yaml.ScalarNode, Value: edition.Key}, &yaml.Node{Kind: yaml.ScalarNode, Value: strconv.Itoa(year)})
	d.node, d.edition = &named, year
	d.applyEdition()
}

// applyEdition sets the defaults of the definition's edition, also in its branches.
func (d *Definition) applyEdition() {
	d.sqlValues = d.sqlValues || d.edition >= edition.Of2027
	for _, b := range d.union {
		b.def.edition, b.def.sqlValues = d.edition, d.sqlValues
	}
}

// warnOfNullsKept reports each != of a condition that holds for a null column, unless the condition tests for that null.
func (c *compiler) warnOfNullsKept(o *object, p *program) {
	if c.def.edition < edition.Of2027 {
		return
	}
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
