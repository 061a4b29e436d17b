package search

import (
	"errors"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/testing/sabotage"
)

// Restriction limits a search to some documents and fields. The result then depends on nothing else: neither its hits,
// scores, order, total, facets and cursor, nor its errors. The caller removes the hidden parts of each Hit.
//
// Such a search opens no point in time. Its order ends with the id, and each page shows the documents as they are now.
type Restriction struct {
	// Conditions select the documents. Each has the operator In. They do not count towards the limits of Query.Filters,
	// and may name hidden fields.
	Conditions []Filter
	// Visible reports whether the query may use the whole value at a path. Any other field is unknown to it.
	Visible func(path string) bool
	// Key identifies the restriction. A cursor is refused under another key.
	Key string
	// SharedStatistics lets scores, corrections and nearest vectors depend on hidden documents, in a view with a text
	// section whose searched fields are all visible.
	SharedStatistics bool
}

// ErrNotPrepared is wrapped if the live generation cannot answer a query under its Restriction. It was built before the
// view had rules, or does not index a field of the conditions exactly.
var ErrNotPrepared = errors.New("the live generation was not built for this restricted search")

// restricted returns the catalog of the visible fields.
func (c *catalog) restricted(visible func(path string) bool) *catalog {
	r := &catalog{fields: map[string]*field{}, objects: map[string]bool{}, whole: c, text: c.text, embedding: c.embedding}
	named := func(path string) bool { return visible(path) || sabotage.Off(sabotage.RuleQuery) }
	for _, path := range c.paths {
		if !named(path) {
			continue
		}
		f := *c.fields[path]
		f.words = f.words && visible(path)
		r.fields[path], r.paths = &f, append(r.paths, path)
		for at := strings.LastIndexByte(path, '.'); at > 0; at = strings.LastIndexByte(path[:at], '.') {
			r.objects[path[:at]] = c.objects[path[:at]]
		}
	}
	for path := range c.objects {
		r.objects[path] = r.objects[path] || named(path)
	}
	// A flattened object is one field, so it is hidden unless all of it is visible.
	r.open = slices.DeleteFunc(slices.Clone(c.open), func(f *field) bool { return !named(f.path) })
	return r
}

// planConditions finds the fields of a restriction's conditions. It leaves out the values that a field cannot hold, so
// a condition may have none.
func (c *catalog) planConditions(conditions []Filter) ([]plannedFilter, error) {
	if sabotage.Off(sabotage.RuleFilter) {
		return nil, nil
	}
	planned := make([]plannedFilter, len(conditions))
	for i, condition := range conditions {
		f := c.fields[condition.Field]
		if f == nil || f.exact == "" || f.nest != "" || f.kind != kindString && f.kind != kindInteger && f.kind != kindBool {
			return nil, ErrNotPrepared
		}
		values := slices.DeleteFunc(append([]string{}, condition.Values...), func(value string) bool { return f.check(value, In) != nil })
		planned[i] = plannedFilter{Filter: Filter{Field: condition.Field, Op: In, Values: values}, field: f}
	}
	return planned, nil
}
