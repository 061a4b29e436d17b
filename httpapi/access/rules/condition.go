package rules

import (
	"slices"
	"sort"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/internal/sqlvalue"
	"github.com/lanternist/lanternist/views"
)

// Condition requires that a field has one of some values. If the field or an object above it is a list, one element is
// enough. Field and Values are those of a search.Filter with the operator In.
//
// A condition with Any has neither a field nor values, so it matches nothing for code that ignores Any.
type Condition struct {
	Field  string   // a path
	Values []string // as documents have them, without quotation marks; sorted and distinct. If empty, nothing matches
	// Any lists alternatives. A document must meet all conditions of one alternative. Each of these conditions has
	// Values, and its own Any is nil.
	Any [][]Condition

	quoted bool // documents have the values as strings

	equality sqlvalue.Equality
	forms    []string // Values in the form that equality gives them; sorted
}

// newCondition returns a condition without values.
func newCondition(served *views.View, field string) Condition {
	t := served.RuleType(field)
	return Condition{Field: field, quoted: isQuoted(t), equality: views.RuleEquality(t)}
}

// ComparesText reports whether a document that meets the condition has one of Values, and not only an equal value.
func (c *Condition) ComparesText() bool { return c.Any == nil && c.equality == sqlvalue.Same }

// setValues sets Values. It leaves out those that equal the empty text, and returns an error if none remains.
func (c *Condition) setValues(values []string) error {
	if c.ComparesText() {
		c.Values, c.forms = values, values
		return nil
	}
	for _, value := range values {
		if form := c.equality.Append(nil, []byte(value)); len(form) > 0 {
			c.Values, c.forms = append(c.Values, value), append(c.forms, string(form))
		}
	}
	if slices.Sort(c.forms); len(c.forms) == 0 {
		return errEmpty
	}
	return nil
}

// Holds reports whether a document meets the condition.
func (c *Condition) Holds(document []byte) bool {
	if c.Any != nil {
		return slices.ContainsFunc(c.Any, func(alternative []Condition) bool { return allHold(alternative, document) })
	}
	return jsonscan.Any(document, c.Field, func(value []byte) bool {
		return c.quoted == (value[0] == '"') && c.has(jsonscan.Text(value))
	})
}

func allHold(conditions []Condition, document []byte) bool {
	for i := range conditions {
		if !conditions[i].Holds(document) {
			return false
		}
	}
	return true
}

func (c *Condition) has(value []byte) bool {
	if !c.ComparesText() {
		value = c.equality.Append(nil, value)
	}
	i := sort.Search(len(c.forms), func(i int) bool { return c.forms[i] >= string(value) })
	return i < len(c.forms) && c.forms[i] == string(value)
}
