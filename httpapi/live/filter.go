package live

import (
	"slices"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Filter and Order evaluate the filter, the lookup and the sort of a live query on one document.
//
// The first result of a live query comes from a sink, and its changes pass a Filter. So a Filter selects exactly the
// documents that the sink selects, and CompileFilter refuses a condition for which it cannot promise that. It accepts
// the same conditions for every engine, so a view can move to another one. Package sinktest compares it with the
// engines.
//
// The engines differ for rare values: parts of a millisecond, more than 16 digits, and U+0000. There a Filter follows
// the engine that it was compiled for. It compares a value that Elasticsearch does not index as SQL does, because no
// first result depends on such a value; see search.Store.CheckIndexed.

// Filter is a list of conditions that must all hold. It is immutable. A nil Filter has no conditions.
type Filter struct {
	conditions []condition
	equalities []Equality
}

// condition holds if one value at a path passes a test. With not, it holds if none does. A group has
// alternatives in place of a path and a test.
type condition struct {
	path         string
	not          bool
	test         test
	alternatives []*Filter
}

// holds evaluates the condition without not.
func (c *condition) holds(document []byte) bool {
	if c.test == nil {
		return slices.ContainsFunc(c.alternatives, func(f *Filter) bool { return f.Matches(document) })
	}
	return jsonscan.Any(document, c.path, func(value []byte) bool { return c.test(jsonscan.Text(value)) })
}

// test gets a value of a document, without quotation marks.
type test func(value []byte) bool

// Equality states that a field has one of some values.
type Equality struct {
	Field  string   // a path
	Values []string // as EachValue returns them; sorted and distinct
}

// Matches reports whether a whole document meets all conditions. It allocates only for rare values, such as a text with
// an escape sequence, for keys, and for a lookup by a citext or by a numeric without a scale.
func (f *Filter) Matches(document []byte) bool {
	if f == nil {
		return true
	}
	for i := range f.conditions {
		if c := &f.conditions[i]; c.holds(document) == c.not {
			return false
		}
	}
	return true
}

// Equalities returns conditions that every matching document meets. It leaves out fields in which equal values can have
// different texts, such as decimals and times. The result must not be changed.
func (f *Filter) Equalities() []Equality {
	if f == nil {
		return nil
	}
	return f.equalities
}

func (f *Filter) addEquality(path string, values []string) {
	f.equalities = append(f.equalities, Equality{Field: path, Values: slices.Compact(slices.Sorted(slices.Values(values)))})
}

// EachValue calls each for the strings, numbers and booleans at a path, without quotation marks. each must not change or
// keep the value.
func EachValue(document []byte, path string, each func(value []byte)) {
	jsonscan.Any(document, path, func(value []byte) bool {
		each(jsonscan.Text(value))
		return false
	})
}
