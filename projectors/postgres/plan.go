package postgres

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/text/highlight"
	"github.com/lanternist/lanternist/projectors/search"
)

// ignoredColumn holds the paths of fields with a value that is stored but not indexed. Readers name it as in
// Elasticsearch.
var ignoredColumn = column{Name: "_ignored", Path: "_ignored", Type: sqlText, List: true}

// searchType returns the type of the column for package search.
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

// column finds the column of a field that a reader names. A text may be named with ".keyword", as in Elasticsearch. A
// path inside a flattened object gets a column of its own.
func (l *layout) column(path string) (*column, error) {
	if path == ignoredColumn.Path {
		return &ignoredColumn, nil
	}
	for i := range l.Columns {
		switch c := &l.Columns[i]; {
		case c.As == asNone:
		case path == c.Path, c.Text && strings.TrimSuffix(path, ".keyword") == c.Path:
			return c, nil
		case c.As == asFlattened && isBelow(path, c.Path):
			if !isStorable(path) {
				return nil, fmt.Errorf("%w: the field %q has a character that Postgres cannot store", search.ErrBadQuery, path)
			}
			inner := *c
			inner.Path = path
			return &inner, nil
		}
	}
	return nil, fmt.Errorf("%w: the view has no field %q", search.ErrBadQuery, path)
}

// isBelow reports whether a path names something inside an object.
func isBelow(path, object string) bool {
	return len(path) > len(object) && path[len(object)] == '.' && strings.HasPrefix(path, object)
}

// check returns a query with its defaults, or all its problems. current is the layout that a new generation would get.
func (r *record) check(query search.Query, current *layout) (search.Query, error) {
	named := slices.Clone(query.Facets)
	for _, f := range query.Filters {
		named = append(named, f.Field)
	}
	for _, s := range query.Sort {
		named = append(named, s.Field)
	}
	unindexed := r.Unindexed
	if r.Format == firstFormat && r.Hash == current.definition {
		unindexed = current.Unindexed
		for _, path := range named {
			_, stored := r.column(path)
			if _, wanted := current.column(path); stored != nil && wanted == nil {
				return query, fmt.Errorf("%w: %q is not indexed, because an earlier version has built the view; %s", search.ErrBadQuery, path, hintRebuild)
			}
		}
	}
	types := make([]search.FieldType, len(r.Columns))
	for i := range r.Columns {
		c := &r.Columns[i]
		types[i] = search.FieldType{Path: c.Path, Type: c.searchType(), NoWords: !c.Words, NoValues: c.NoValues}
	}
	for _, path := range named {
		if slices.ContainsFunc(unindexed, func(field string) bool { return path == field || isBelow(path, field) }) {
			types = append(types, search.FieldType{Path: path, Type: asNone})
		}
	}
	query.Filters = slices.Clone(query.Filters)
	return search.NewFields(types).Check(query)
}

// plan finds the columns of a query. current is the layout that a new generation would get.
func (r *record) plan(query search.Query, current *layout, now time.Time) (*request, error) {
	if !r.Searched {
		return nil, fmt.Errorf("%w: the view has no search section", search.ErrNotReady)
	}
	if query.Restriction != nil && r.Format == firstFormat {
		return nil, search.ErrNotPrepared
	}
	query, err := r.check(query, current)
	if err != nil {
		return nil, err
	}
	q := &request{query: query, now: now}
	if strings.TrimSpace(query.Text) != "" {
		if q.text, err = r.textQuery(query.Text, query.Restriction); err != nil {
			return nil, err
		}
		if query.Highlight {
			q.marked = slices.DeleteFunc(slices.Clone(r.Columns), func(c column) bool { return !c.Text || !c.Words })
		}
	}
	for _, f := range query.Filters {
		c, err := r.column(f.Field)
		if err != nil {
			return nil, err
		}
		q.conditions = append(q.conditions, condition{Filter: f, column: c})
	}
	if err := errors.Join(q.restrict(r), q.planSorts(r)); err != nil {
		return nil, err
	}
	for _, name := range query.Facets {
		c, err := r.column(name)
		if err != nil {
			return nil, err
		}
		q.facets = append(q.facets, c)
	}
	if query.Cursor != "" {
		return q, q.decodeCursor(query.Cursor)
	}
	return q, nil
}

// planSorts finds the keys of the order.
func (q *request) planSorts(r *record) (err error) {
	for _, s := range q.query.Sort {
		key := sortKey{descending: s.Descending}
		if s.Field == "_score" {
			key.descending = !s.Descending // the best come first
			if q.text == nil {
				continue // all are equally good
			}
		} else if key.column, err = r.column(s.Field); err != nil {
			return err
		}
		q.sorts = append(q.sorts, key)
	}
	if len(q.query.Sort) == 0 && q.text != nil {
		q.sorts = []sortKey{{descending: true}}
	}
	return nil
}

// highlights returns fragments of the texts of a document, by field, in which the matches are marked.
func (q *request) highlights(source json.RawMessage) map[string][]string {
	found := map[string][]string{}
	scan(source, newFieldTree(q.marked), func(i int, value string, _ bool) {
		path := q.marked[i].Path
		if more := q.text.fragments(value); len(more) > 0 && len(found[path]) < highlight.FragmentsMax {
			found[path] = append(found[path], more...)
		}
	})
	if len(found) == 0 {
		return nil
	}
	return found
}
