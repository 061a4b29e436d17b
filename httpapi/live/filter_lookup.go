package live

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/query"
)

// FilterOfLookup returns the Filter that selects what a lookup of the view finds. values has one value for each field of the
// lookup, in the form that documents have. The error wraps query.ErrBadQuery.
func FilterOfLookup(view *views.View, lookup views.Lookup, values []string) (*Filter, error) {
	if len(values) != len(lookup.Fields) || slices.Contains(values, "") {
		return nil, fmt.Errorf("%w: want one value that is not empty for each field of the lookup", query.ErrBadQuery)
	}
	f := &Filter{}
	for i, path := range lookup.Fields {
		if !hasField(view.Fields(), path) {
			return nil, fmt.Errorf("%w: a lookup by %q cannot be live, because documents lack that field; add it to the fields of the view", query.ErrBadQuery, path)
		}
		want := values[i]
		passes := func(value []byte) bool { return string(value) == want }
		if !lookup.ComparesText(i) {
			stored := storedPart(lookup, i)
			key := stored(want)
			passes = func(value []byte) bool { return len(value) > 0 && stored(string(value)) == key }
		} else {
			f.addEquality(path, []string{want})
		}
		f.conditions = append(f.conditions, condition{path: path, test: passes})
	}
	return f, nil
}

// storedPart returns a function whose results are equal for the texts that a lookup treats as equal in its i-th field.
func storedPart(lookup views.Lookup, i int) func(text string) string {
	return func(text string) string {
		parts := slices.Repeat([]string{"0"}, len(lookup.Fields))
		parts[i] = text
		return lookup.Value(parts...)
	}
}

func hasField(fields []views.Field, path string) bool {
	return slices.ContainsFunc(fields, func(f views.Field) bool { return f.Path == path || hasField(f.Children, path) })
}
