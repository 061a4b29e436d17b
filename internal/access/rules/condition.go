package rules

import (
	"sort"
	"strings"

	"github.com/lanternist/lanternist/internal/base/jsonscan"
)

// Condition requires that a field has one of some values. If the field or an object above it is a list, one element is
// enough. Field and Values are those of a search.Filter with the operator In.
type Condition struct {
	Field  string   // a path
	Values []string // as documents have them, without quotation marks; sorted, distinct, at least one

	quoted bool // documents have the values as strings
}

// Holds reports whether a document meets the condition.
func (c *Condition) Holds(document []byte) bool {
	s := jsonscan.New(document)
	return c.find(&s, c.Field)
}

// find reports whether the next value has one of the condition's values at a path. If not, it moves over the value.
func (c *Condition) find(s *jsonscan.Scanner, path string) bool {
	switch first := s.Peek(); {
	case first == '[':
		for s.Enter(); s.More(); {
			if c.find(s, path) {
				return true
			}
		}
	case first == '{' && path != "":
		name, rest, _ := strings.Cut(path, ".")
		for s.Enter(); s.More(); {
			if string(jsonscan.Unquote(s.Name())) != name {
				s.Value()
			} else if c.find(s, rest) {
				return true
			}
		}
	case path != "" || c.quoted != (first == '"'):
		s.Value()
	case c.quoted:
		return c.has(jsonscan.Unquote(s.Value()))
	default:
		return c.has(s.Value())
	}
	return false
}

func (c *Condition) has(value []byte) bool {
	i := sort.Search(len(c.Values), func(i int) bool { return c.Values[i] >= string(value) })
	return i < len(c.Values) && c.Values[i] == string(value)
}
