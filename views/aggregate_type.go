package views

import (
	"fmt"
	"strings"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

var (
	bigintType   = row.Type{OID: 20, Mod: -1, Name: "bigint", Class: row.Int}
	numericType  = row.Type{OID: 1700, Mod: -1, Name: "numeric", Class: row.Numeric}
	realType     = row.Type{OID: 700, Mod: -1, Name: "real", Class: row.Float}
	doubleType   = row.Type{OID: 701, Mod: -1, Name: "double precision", Class: row.Float}
	moneyType    = row.Type{OID: 790, Mod: -1, Name: "money", Class: row.Money}
	intervalType = row.Type{OID: 1186, Mod: -1, Name: "interval", Class: row.Interval}
)

// aggregateType sets the result type that Postgres would use. If the input type is not supported, it reports a problem.
func (c *compiler) aggregateType(a *aggregate, def *fieldDef) bool {
	a.typ = a.of
	switch a.op {
	case "count":
		a.typ = bigintType
		return !a.distinct || c.distinctInputs(a, def)
	case "min", "max":
		return c.orderedInputs(a, def)
	case "value":
		return c.valuePath(a, def)
	case "list":
		a.markListed()
		return !a.distinct || c.distinctInputs(a, def) && c.orderedInputs(a, def)
	}
	var ok bool
	switch a.typ, ok = sumType(&a.of); {
	case !ok:
		c.failf(def.of.line, "%s of %q: %s is not a number", a.op, def.of.text, a.of.Name)
	case a.op == "sum" || a.of.Class == row.Interval:
	case a.of.Class == row.Money:
		c.failf(def.of.line, `avg of %q: Postgres has no average of money; average a computed field, such as {cel: "double(row.COLUMN)"}`, def.of.text)
		return false
	case a.of.Class == row.Float:
		a.typ = doubleType
	default:
		a.typ = numericType
	}
	a.inReals = a.typ == realType && a.isPlain()
	c.noteSumOfDomain(&a.of, a.op)
	return ok
}

// noteSumOfDomain notes a sum or an average whose type depends on the base of a domain.
func (c *compiler) noteSumOfDomain(t *row.Type, op string) {
	if t.Base == realType.Name || t.Base == bigintType.Name && op == "sum" {
		c.dependsOn("sum of a domain over " + t.Base)
	}
}

// sumType returns the type of a sum of values of type t, as Postgres has it; false if they cannot be added.
func sumType(t *row.Type) (row.Type, bool) {
	switch name := t.BaseName(); {
	case t.Class == row.Int && name != bigintType.Name:
		return bigintType, true
	case t.Class == row.Int || t.Class == row.Numeric:
		return numericType, true
	case name == realType.Name:
		return realType, true
	case t.Class == row.Float:
		return doubleType, true
	case t.Class == row.Money:
		sum := moneyType
		sum.Shift = t.Shift
		return sum, true
	}
	return intervalType, t.Class == row.Interval
}

// distinctInputs sets the equality of the inputs, and reports whether they have one.
func (c *compiler) distinctInputs(a *aggregate, def *fieldDef) bool {
	t, place := &a.of, c.nextPlace()
	var err error
	switch a.equality, err = sqlvalue.EqualityOf(t); {
	case err != nil:
		c.failf(def.of.line, "distinct %s of %q: %v", a.op, def.of.text, err)
		return false
	case t.Class == row.String && a.equality != impliedEquality(t):
		c.dependsOn(strings.TrimSpace(fmt.Sprintf("%s distinct %s %s", place, a.equality, a.equality.Rules())))
	}
	return true
}

// impliedEquality returns the equality of a text type that needs no rule in the binding of a view.
func impliedEquality(t *row.Type) sqlvalue.Equality {
	switch {
	case sqlvalue.IsCaseless(t) && t.Base == "":
		return sqlvalue.Lower
	case sqlvalue.IsPadded(t) && (t.Base == "" || t.Mod >= 0):
		return sqlvalue.Trimmed
	}
	return sqlvalue.Same
}

// orderedInputs sets the order of the inputs, and reports whether they have one.
func (c *compiler) orderedInputs(a *aggregate, def *fieldDef) (ok bool) {
	equality, err := sqlvalue.EqualityOf(&a.of)
	a.hasTies = err != nil || equality != sqlvalue.Same
	a.order, ok = c.orderOf(&a.of, def.of.line, fmt.Sprintf("%s of %q", a.op, def.of.text))
	return ok
}

// valuePath reports whether the path of a value leads to at most one row.
func (c *compiler) valuePath(a *aggregate, def *fieldDef) bool {
	for _, j := range a.joins {
		if j.many {
			c.failf(def.of.line, "value of %q: %s can have several rows; write {list: %s} for all of their values, or follow only one joins",
				def.of.text, j.name, def.of.text)
			return false
		}
	}
	return true
}

// markListed sets inList on the first many join of a list. Unless the list is distinct, it sets inOrder on all of them.
func (a *aggregate) markListed() {
	first := true
	for _, j := range a.joins {
		if j.many {
			j.inList, j.inOrder, first = j.inList || first, j.inOrder || !a.distinct, false
		}
	}
}
