package postgres

import (
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/query"
)

// ignoredColumn holds the paths of fields with a value that is stored but not indexed. Readers name it as in
// Elasticsearch.
var ignoredColumn = column{Name: "_ignored", Path: query.IgnoredField, Type: sqlText, List: true}

// searchType returns the type of the column for package query.
func (c *column) searchType() string {
	if c.As != "" {
		return c.As
	}
	switch c.Type {
	case sqlText:
		if c.Text {
			return "text"
		}
		return "keyword"
	case sqlSmallint, sqlInteger:
		return "integer"
	case sqlBigint:
		return "long"
	case sqlFloat, sqlNumeric:
		return "double"
	case sqlBool:
		return "boolean"
	case sqlInet:
		return "ip"
	}
	return "date"
}

// catalog returns the fields of the columns. unindexed has further paths, whose values are only stored.
func (l *layout) catalog(unindexed []string) *query.Catalog {
	types := make([]query.FieldType, 0, len(l.Columns))
	for i := range l.Columns {
		if c := &l.Columns[i]; !c.isKey() {
			types = append(types, query.FieldType{Path: c.Path, Type: c.searchType(), NoWords: !c.Words, NoValues: c.NoValues, Many: c.List, SQL: l.spec(c)})
		}
	}
	for _, path := range unindexed {
		types = append(types, query.FieldType{Path: path, Type: asNone})
	}
	fields := query.CatalogOf(types)
	for _, f := range fields.Fields {
		c := &l.Columns[f.Origin]
		f.Nest, f.DateOnly, f.Contains, f.HasKeys = c.Nest, c.Type == sqlDate, c.Folded > 0, c.HasKeys
	}
	fields.Text, fields.Embedding, fields.Numbers = l.Text, l.Embedding, true
	return fields
}

// columnOf returns the column of a field of the catalog. A path inside a flattened object gets a column of its own.
func (l *layout) columnOf(f *query.Field) *column {
	switch {
	case f.Path == query.IgnoredField:
		return &ignoredColumn
	case f.Path == query.IDField:
		return &column{Name: "_id", Type: sqlText}
	case f.Keys, f.Distinct:
		c := *l.compared(&l.Columns[f.Origin], f.EqualsByKey())
		c.keys, c.distinct = f.Keys, f.Distinct
		return &c
	case f.Keyed:
		inner := l.Columns[f.Origin]
		if inner.Path = f.Path; f.IsJSONNumber() {
			inner.Type = sqlNumeric
		}
		return &inner
	}
	return &l.Columns[f.Origin]
}

func (l *layout) columnsOf(fields []*query.Field) []*column {
	columns := make([]*column, len(fields))
	for i, f := range fields {
		columns[i] = l.columnOf(f)
	}
	return columns
}

// check returns the plan of a query, or its problems. current is the layout that a new generation would get.
func (r *record) check(asked query.Query, current *layout) (*query.Plan, error) {
	named := namedPaths(&asked)
	fields := r.withLabelsOf(current).catalog(slices.DeleteFunc(slices.Clone(named), func(path string) bool {
		return !slices.ContainsFunc(r.Unindexed, func(field string) bool { return path == field || isBelow(path, field) })
	}))
	p, err := fields.Plan(asked)
	if err != nil {
		return nil, err
	}
	for _, path := range named {
		if !isStorable(path) { // a flattened object accepts any path
			return nil, fmt.Errorf("%w: the field %q has a character that Postgres cannot store", query.ErrBadQuery, path)
		}
	}
	return p, nil
}

// namedPaths returns the paths in a query as the reader wrote them.
func namedPaths(asked *query.Query) []string {
	named := slices.Concat(asked.Facets, asked.Stats, asked.Distinct, asked.Grouping.Paths())
	for _, ranges := range asked.Ranges {
		named = append(named, ranges.Field)
	}
	if asked.Boost != "" {
		named = append(named, asked.Boost)
	}
	if asked.Near != nil {
		named = append(named, asked.Near.Field)
	}
	for _, f := range query.Leaves(asked.Filters...) {
		named = append(named, f.Field)
	}
	for _, s := range asked.Sort {
		named = append(named, s.Field)
	}
	return named
}

// isBelow reports whether a path names something inside an object.
func isBelow(path, object string) bool {
	return len(path) > len(object) && path[len(object)] == '.' && strings.HasPrefix(path, object)
}
