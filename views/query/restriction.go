package query

import (
	"slices"
	"strings"
)

// Restriction limits a search to some documents and fields. The result then depends on nothing else: neither its hits,
// scores, order, total, facets and cursor, nor its errors. The caller removes the hidden parts of each Hit.
//
// Such a search opens no point in time. Its order ends with the id, and each page shows the documents as they are now.
type Restriction struct {
	// Conditions select the documents. Each has the operator In, or is a Group of such conditions; none is negated. They
	// do not count towards the limits of Query.Filters, and may name hidden fields.
	Conditions []Filter
	// Visible reports whether the query may use the whole value at a path. Any other field is unknown to it.
	Visible func(path string) bool
	// Key identifies the restriction. A cursor is refused under another key.
	Key string
	// SharedStatistics lets scores, corrections and nearest vectors depend on hidden documents, in a view with a text
	// section whose searched fields are all visible.
	SharedStatistics bool
}

// restricted returns the catalog of the visible fields.
func (c *Catalog) restricted(visible func(path string) bool) *Catalog {
	r := &Catalog{Index: NewIndex(), partial: true}
	r.Text, r.Embedding, r.Numbers, r.NumbersObstacle = c.Text, c.Embedding, c.Numbers, c.NumbersObstacle
	for _, path := range c.Paths {
		if !visible(path) {
			continue
		}
		f := *c.Fields[path]
		r.Fields[path], r.Paths = &f, append(r.Paths, path)
		for at := strings.LastIndexByte(path, '.'); at > 0; at = strings.LastIndexByte(path[:at], '.') {
			r.Objects[path[:at]] = c.Objects[path[:at]]
		}
	}
	for path := range c.Objects {
		r.Objects[path] = r.Objects[path] || visible(path)
	}
	// A flattened object is one field, so it is hidden unless all of it is visible.
	r.Open = slices.DeleteFunc(slices.Clone(c.Open), func(f *Field) bool { return !visible(f.Path) })
	return r
}

// planConditions finds the fields of a restriction's conditions. It leaves out the values that a field cannot hold, so
// a condition may have none.
func (c *Catalog) planConditions(conditions []Filter) ([]PlannedFilter, error) {
	planned := make([]PlannedFilter, len(conditions))
	for i, condition := range conditions {
		if condition.Op == Group && !condition.Not {
			planned[i].Filter = condition
			for _, all := range condition.Alternatives {
				inner, err := c.planConditions(all)
				if err != nil {
					return nil, err
				}
				planned[i].Planned = append(planned[i].Planned, inner)
			}
			continue
		}
		f := c.Fields[condition.Field]
		if f == nil || f.Exact == "" || f.Nest != "" || f.Kind != KindString && f.Kind != KindInteger && f.Kind != KindBool {
			return nil, ErrNotPrepared
		}
		values := slices.DeleteFunc(append([]string{}, condition.Values...), func(value string) bool { return f.check(value, In) != nil })
		planned[i] = PlannedFilter{Field: condition.Field, Op: In, Values: values, On: f}
		if planned[i].compareAsSQL() != nil {
			return nil, ErrNotPrepared
		}
	}
	return planned, nil
}
