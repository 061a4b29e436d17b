package views

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"go.yaml.in/yaml/v3"

	"github.com/lanternist/lanternist/internal/expr/sqlvalue"
	"github.com/lanternist/lanternist/row"
)

// valuesSQL is the only value of the setting values.
const valuesSQL = "sql"

// values reads the setting values, and reports whether it is sql.
func (p *parser) values(n *yaml.Node) bool {
	if n.Kind != yaml.ScalarNode || n.Value != valuesSQL {
		p.fail(n, "values must be %s; without the key, texts and enums are ordered by their bytes", valuesSQL)
	}
	return true
}

// SQLValues reports whether the view has "values: sql". Its values are then ordered and compared as in SQL, also where a
// view without it has another documented result.
func (v *View) SQLValues() bool { return v.def.sqlValues }

func (c *compiler) warnf(line int, format string, args ...any) {
	p := Problem{File: c.def.File, Line: line, Text: fmt.Sprintf(format, args...)}
	if !slices.Contains(c.made.warnings, p) {
		c.made.warnings = append(c.made.warnings, p)
	}
}

// unlikeSQL warns of a line that gives another result than SQL, because the view lacks "values: sql".
func (c *compiler) unlikeSQL(line int, format string, args ...any) {
	c.warnf(line, "%s; for the result of SQL, add `values: sql` to the view", fmt.Sprintf(format, args...))
}

// notAsSQL reports a line that cannot give the result of SQL. Releases accepted it, so it is only a warning in a view
// without "values: sql".
func (c *compiler) notAsSQL(line int, format string, args ...any) {
	if c.def.sqlValues {
		c.failf(line, format, args...)
	} else {
		c.warnf(line, format, args...)
	}
}

// dependsOn notes that documents depend on a rule which releases did not apply, or which can change. A generation that was
// built with other rules is built again.
func (c *compiler) dependsOn(rule string) {
	if at, known := slices.BinarySearch(c.made.dependencies, rule); !known {
		c.made.dependencies = slices.Insert(c.made.dependencies, at, rule)
	}
}

// dependsOnCurrency notes that an object reads money which has not the two decimals that releases gave to all of it.
func (c *compiler) dependsOnCurrency(o *object) {
	for _, s := range o.slots {
		if shift := s.typ.Element().Shift; shift != 0 {
			c.dependsOn("money shifted by " + strconv.Itoa(shift))
		}
	}
}

// nextPlace returns a name for the next order, distinct aggregate or expression of the definition. A rule begins with it,
// because one place can lose a rule that another keeps. It cannot use line numbers, which differ in a stored definition.
func (c *compiler) nextPlace() string {
	c.made.places++
	return "#" + strconv.Itoa(c.made.places)
}

// warnOfCollations warns once of each collation that the library sorts differently from Postgres.
func (c *compiler) warnOfCollations(v *View) {
	if !c.def.sqlValues || len(v.dependencies) == 0 {
		return
	}
	var named []row.Collation
	for _, o := range v.objects {
		for _, s := range o.slots {
			collation := s.typ.Element().Collation
			if difference := sqlvalue.KnownDifference(collation); difference != "" && !slices.Contains(named, collation) {
				named = append(named, collation)
				c.warnf(cmp.Or(s.line, o.line), "the order of %q can differ from that of its collation %s: %s", s.name, collation.Locale, difference)
			}
		}
	}
}

// orderOf returns the order of a type in this view. If it has none, orderOf reports that and returns false. what begins
// the messages.
func (c *compiler) orderOf(t *row.Type, line int, what string) (sqlvalue.Order, bool) {
	place, released := c.nextPlace(), sqlvalue.ByteOrderOf(t)
	order, err := sqlvalue.OrderOf(t)
	if c.def.precedent.Release != 0 {
		order = order.ByStrxfrm()
	}
	switch {
	case err == nil && order == released:
		return order, true
	case !c.def.sqlValues && hasByteOrder(t):
		if err != nil {
			c.warnf(line, "%s: values are ordered by their bytes, because %v", what, err)
		} else {
			c.unlikeSQL(line, "%s: %s", what, byteOrderDifference(t))
		}
		return released, true
	case err != nil:
		c.failf(line, "%s: %v", what, err)
		return released, false
	}
	c.dependsOn(place + " order " + order.Name())
	return order, true
}

// hasByteOrder reports whether a view without "values: sql" orders a type by its bytes, although Postgres may not.
// Releases did not recognize a domain over time with time zone, and so accepted it.
func hasByteOrder(t *row.Type) bool {
	return t.Class == row.String || t.Class == row.Enum || t.Class == row.Time && t.Base != ""
}

// byteOrderDifference returns the text of the warning for a type that the view sorts by bytes.
func byteOrderDifference(t *row.Type) string {
	switch {
	case t.Class == row.Enum:
		return "an enum is ordered by its labels, not in its declared order"
	case sqlvalue.IsCaseless(t):
		return "citext is ordered by its bytes, so upper case comes first"
	case t.Collation.Locale != "":
		return "texts are ordered by their bytes, not by the collation " + t.Collation.Locale
	}
	return "values of " + t.Name + " are ordered by their bytes"
}
