package views

import (
	"slices"

	"cel.dev/cel-go/common/ast"
	"cel.dev/cel-go/common/operators"

	"github.com/lanternist/lanternist/row"
)

// collateInput gives a computed text of o the collation of the texts that it is made of, as Postgres does. Without such
// texts, it is ordered by its bytes.
func (c *compiler) collateInput(a *aggregate, def *fieldDef, o *object) {
	found := collations{members: c.env.members}
	found.addField(o, a.computed)
	switch {
	case len(found.list) == 1:
		a.of.Collation = found.list[0]
	case len(found.list) > 1 && (a.isExtreme() || a.distinct):
		c.notAsSQL(def.of.line, "%s of %q: %s is made of columns with different collations, so it can only be compared by its bytes; "+
			"aggregate each column by itself", a.op, def.of.text, a.computed.name)
	}
}

// collations collects the different collations of the texts that a field is made of.
type collations struct {
	members map[*object]map[string]*field
	list    []row.Collation
	seen    []*field
}

func (s *collations) addType(t *row.Type) {
	if t = t.Element(); t.Class == row.String && !slices.Contains(s.list, t.Collation) {
		s.list = append(s.list, t.Collation)
	}
}

func (s *collations) addField(o *object, f *field) {
	if f.isBroken() || slices.Contains(s.seen, f) {
		return
	}
	s.seen = append(s.seen, f)
	switch {
	case f.kind == exprField:
		s.addExpr(o, f.program.program.Tree())
	case f.kind == joinField && f.join.value >= 0:
		s.addType(&f.join.target.slots[f.join.value].typ)
	case f.kind == mergeField && f.merge.slot >= 0:
		s.addType(&f.merge.join.target.slots[f.merge.slot].typ)
	default:
		s.addType(&f.typ)
	}
}

// addExpr adds the columns and fields that an expression of o selects, except in the condition of a ?:. A name that is
// selected from the variable of a loop is sought in the joins that the expression has named.
func (s *collations) addExpr(o *object, tree ast.Expr) {
	inCondition := map[int64]bool{}
	ast.PreOrderVisit(tree, ast.NewExprVisitor(func(e ast.Expr) {
		if call := e.AsCall(); call.FunctionName() == operators.Conditional {
			ast.PreOrderVisit(call.Args()[0], ast.NewExprVisitor(func(part ast.Expr) { inCondition[part.ID()] = true }))
		}
	}))
	var joined []*object
	ast.PostOrderVisit(tree, ast.NewExprVisitor(func(e ast.Expr) {
		if e.Kind() != ast.SelectKind || inCondition[e.ID()] {
			return
		}
		name, owners := e.AsSelect().FieldName(), joined
		switch e.AsSelect().Operand().AsIdent() {
		case "row":
			if i := o.column(name); i >= 0 {
				s.addType(&o.schema.Columns[i].Type)
			}
			return
		case "doc":
			owners = []*object{o}
		}
		for _, owner := range owners {
			f := s.members[owner][name]
			if s.addField(owner, f); f != nil && f.kind == joinField {
				joined = append(joined, f.join.target)
			}
		}
	}))
}
