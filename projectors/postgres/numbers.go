package postgres

import (
	"fmt"

	"github.com/lanternist/lanternist/views/query"
)

// _packed also has the JSON numbers at each path of a flattened object. Its texts cannot tell 9 from "9",
// and the document would have to be parsed for each row. A flattened column of the type numeric reads them.

// numbersMark begins the keys of such numbers. Paths with fewer dots belong to keys.go and contains.go.
const numbersMark = "....."

// holdsWithNumbers is holds for a condition that has numbers.
func (c *condition) holdsWithNumbers(s *statement, r *record) (string, error) {
	if c.Op == query.In || c.column.Nest == "" {
		return c.textsOrNumbers(s, "t._packed", func(one *condition) (string, error) { return one.holds(s) })
	}
	text, err := c.inElement(s, r, "n.v")
	return fmt.Sprintf("EXISTS (SELECT FROM %s WHERE %s)", packedElements(s, c.column.Nest), text), err
}

// textsOrNumbers combines the conditions on both; see query.PlannedFilter.Numbers. object is _packed or an element in it,
// and holds returns a condition on that.
func (c *condition) textsOrNumbers(s *statement, object string, holds func(*condition) (string, error)) (string, error) {
	texts, err := holds(&condition{Filter: c.Filter, column: c.column, numericTexts: true})
	if err != nil {
		return "", err
	}
	numbers, err := holds(c.numbers)
	if c.Op == query.In {
		return "(" + texts + " OR " + numbers + ")", err
	}
	return fmt.Sprintf("CASE WHEN %s ? %s THEN %s ELSE %s END", object, s.arg(c.numbers.column.packedKey()), numbers, texts), err
}
