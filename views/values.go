package views

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"

	"github.com/lanternist/lanternist/internal/row"
	"github.com/lanternist/lanternist/internal/sqlvalue"
)

func (c *compiler) warnf(line int, format string, args ...any) {
	p := Problem{File: c.def.File, Line: line, Text: fmt.Sprintf(format, args...)}
	if !slices.Contains(c.made.warnings, p) {
		c.made.warnings = append(c.made.warnings, p)
	}
}

// dependsOn notes that documents depend on a rule. A generation that was built with other rules is built again. The texts
// of rules are part of the binding, so they must not change.
func (c *compiler) dependsOn(rule string) {
	if at, known := slices.BinarySearch(c.made.dependencies, rule); !known {
		c.made.dependencies = slices.Insert(c.made.dependencies, at, rule)
	}
}

// dependsOnCurrency notes that an object reads money which does not have two decimals.
func (c *compiler) dependsOnCurrency(o *object) {
	for _, s := range o.slots {
		if shift := s.typ.Element().Shift; shift != 0 {
			c.dependsOn("money shifted by " + strconv.Itoa(shift))
		}
	}
}

// nextPlace returns a name for the next order, distinct aggregate or expression of the definition. Each rule begins
// with this name, because one place can lose a rule that another keeps. Line numbers cannot serve as names, because
// they differ in a stored definition.
func (c *compiler) nextPlace() string {
	c.made.places++
	return "#" + strconv.Itoa(c.made.places)
}

// warnOfCollations warns once of each collation that the library sorts differently from Postgres.
func (c *compiler) warnOfCollations(v *View) {
	if len(v.dependencies) == 0 {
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
	place, plain := c.nextPlace(), sqlvalue.ByteOrderOf(t)
	order, err := sqlvalue.OrderOf(t)
	if err != nil {
		c.failf(line, "%s: %v", what, err)
		return plain, false
	}
	if order != plain {
		c.dependsOn(place + " order " + order.Name())
	}
	return order, true
}
