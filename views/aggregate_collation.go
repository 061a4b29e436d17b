package views

import (
	"github.com/lanternist/lanternist/internal/expr"
	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

// collateInput gives a computed text the collation of the texts that it is made of, as Postgres does. Without such texts, it
// is ordered by its bytes.
func (c *compiler) collateInput(a *aggregate, def *fieldDef) {
	origin := a.computed.origin()
	a.of.Collation = origin.Collation()
	if !a.isExtreme() && !a.distinct {
		return
	}
	if len(origin.Collations()) > 1 {
		c.failf(def.of.line, "%s of %q: %s is made of columns with different collations, so it can only be compared by its bytes; "+
			"aggregate each column by itself", a.op, def.of.text, a.computed.name)
		return
	}
	c.typeInput(a, def, origin)
}

// typeInput gives a computed text the type of its columns if the expression only chooses among them, as
// coalesce(row.priority, 'low') does.
func (c *compiler) typeInput(a *aggregate, def *fieldDef, origin expr.Origin) {
	t, err := origin.ChosenType()
	if t == nil || comparesAsText(*t, a.isExtreme()) {
		return
	}
	if err != nil {
		c.failf(def.of.line, "%s of %q: %v", a.op, def.of.text, err)
		return
	}
	a.of = *t
}

// comparesAsText reports whether a type compares as text does, apart from its collation. With byOrder it checks the
// order, and otherwise the equality.
func comparesAsText(t row.Type, byOrder bool) bool {
	t.Collation = row.Collation{}
	if byOrder {
		order, err := sqlvalue.OrderOf(&t)
		return err == nil && order == sqlvalue.Order{}
	}
	equality, err := sqlvalue.EqualityOf(&t)
	return err == nil && equality == sqlvalue.Same
}
