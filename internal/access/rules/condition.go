package rules

import (
	"sort"

	"github.com/lanternist/lanternist/internal/base/jsonscan"
)

// Condition requires that a field has one of some values. If the field or an object above it is a list, one element is
// enough. Field and Values are those of a search.Filter with the operator In.
type Condition struct {
	Field  string   // a path
	Values []string // as documents have them, without quotation marks; sorted and distinct. If empty, nothing matches

	quoted bool // documents have the values as strings
}

// Holds reports whether a document meets the condition.
func (c *Condition) Holds(document []byte) bool {
	return jsonscan.Any(document, c.Field, func(value []byte) bool {
		return c.quoted == (value[0] == '"') && c.has(jsonscan.Text(value))
	})
}

func (c *Condition) has(value []byte) bool {
	i := sort.Search(len(c.Values), func(i int) bool { return c.Values[i] >= string(value) })
	return i < len(c.Values) && c.Values[i] == string(value)
}
