package postgres

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/highlight"
)

// ignoredColumn holds the paths of fields with a value that is stored but not indexed. Readers name it as in
// Elasticsearch.
var ignoredColumn = column{Name: "_ignored", Path: "_ignored", Type: sqlText, List: true}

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
				return nil, fmt.Errorf("%w: the field %q has a character that Postgres cannot store", query.ErrBadQuery, path)
			}
			inner := *c
			inner.Path = path
			return &inner, nil
		}
	}
	return nil, fmt.Errorf("%w: the view has no field %q", query.ErrBadQuery, path)
}

// isBelow reports whether a path names something inside an object.
func isBelow(path, object string) bool {
	return len(path) > len(object) && path[len(object)] == '.' && strings.HasPrefix(path, object)
}

// check returns a query with its defaults, or all its problems. current is the layout that a new generation would get.
func (r *record) check(asked query.Query, current *layout) (query.Query, error) {
	named := slices.Concat(asked.Facets, asked.Stats)
	for _, ranges := range asked.Ranges {
		named = append(named, ranges.Field)
	}
	if asked.Near != nil {
		named = append(named, asked.Near.Field)
	}
	for _, f := range asked.Filters {
		named = append(named, f.Field)
	}
	for _, s := range asked.Sort {
		named = append(named, s.Field)
	}
	unindexed := r.Unindexed
	if r.Format < rankedFormat && r.Hash == current.definition {
		unindexed = current.Unindexed
		for _, path := range named {
			_, stored := r.column(path)
			if _, wanted := current.column(path); stored != nil && wanted == nil {
				return asked, fmt.Errorf("%w: %q is not indexed, because an earlier version has built the view; %s", query.ErrBadQuery, path, hintRebuild)
			}
		}
	}
	types := make([]query.FieldType, len(r.Columns))
	for i := range r.Columns {
		c := &r.Columns[i]
		types[i] = query.FieldType{Path: c.Path, Type: c.searchType(), NoWords: !c.Words, NoValues: c.NoValues, Many: c.List}
	}
	for _, path := range named {
		if slices.ContainsFunc(unindexed, func(field string) bool { return path == field || isBelow(path, field) }) {
			types = append(types, query.FieldType{Path: path, Type: asNone})
		}
	}
	fields := query.CatalogOf(types)
	fields.Text, fields.Embedding = r.Text, r.Embedding
	p, err := fields.Plan(asked)
	if err != nil {
		return asked, err
	}
	return p.Normalized(), nil
}

// plan finds the columns of a query. current is the layout that a new generation would get.
func (r *record) plan(asked query.Query, current *layout, now time.Time) (*request, error) {
	if !r.Searched {
		return nil, fmt.Errorf("%w: the view has no search section", query.ErrNotReady)
	}
	if asked.Restriction != nil && r.Format == firstFormat {
		return nil, query.ErrNotPrepared
	}
	asked, err := r.check(asked, current)
	if err != nil {
		return nil, err
	}
	q := &request{query: asked, now: now}
	if err := q.planText(r); err != nil {
		return nil, err
	}
	for _, f := range asked.Filters {
		c, err := r.column(f.Field)
		if err != nil {
			return nil, err
		}
		q.conditions = append(q.conditions, condition{Filter: f, column: c})
	}
	if err := errors.Join(q.restrict(r), q.planColumns(r), q.planSorts(r)); err != nil {
		return nil, err
	}
	if asked.Cursor != "" {
		return q, q.decodeCursor(asked.Cursor)
	}
	return q, nil
}

// planText translates q or the typed text.
func (q *request) planText(r *record) (err error) {
	if err := refuseInexact(q.query.Text); err != nil {
		return err
	}
	if r.Text != nil {
		q.text, err = r.termsQuery(&q.query)
		return err
	}
	if strings.TrimSpace(q.query.Text) == "" {
		return nil
	}
	if q.query.Highlight {
		q.marked = slices.DeleteFunc(slices.Clone(r.Columns), func(c column) bool { return !c.Text || !c.Words })
	}
	q.text, err = r.textQuery(q.query.Text, q.query.Restriction)
	return err
}

// planColumns finds the columns of facets, statistics, ranges and the place.
func (q *request) planColumns(r *record) (err error) {
	find := func(name string) *column {
		c, missing := r.column(name)
		err = cmp.Or(err, missing)
		return c
	}
	for _, name := range q.query.Facets {
		q.facets = append(q.facets, find(name))
	}
	for _, name := range q.query.Stats {
		q.stats = append(q.stats, find(name))
	}
	for _, ranges := range q.query.Ranges {
		q.ranges = append(q.ranges, find(ranges.Field))
	}
	if q.query.Near != nil {
		q.place = find(q.query.Near.Field)
	}
	return err
}

// planSorts finds the keys of the order.
func (q *request) planSorts(r *record) (err error) {
	if q.query.NoHits {
		return nil
	}
	for _, s := range q.query.Sort {
		key := sortKey{descending: s.Descending}
		if s.Field == "_score" {
			key.descending = !s.Descending // the best come first
			if q.text == nil {
				continue // all are equally good
			}
		} else if s.Field == query.DistanceField && q.place != nil {
			key.column, key.near = q.place, q.query.Near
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
	if q.text.marker != nil {
		return q.text.marker.Mark(source)
	}
	var found highlight.Fields
	scan(source, newFieldTree(q.marked), func(i int, value string, _ bool) { found.Add(q.marked[i].Path, value, q.text.spans) })
	return found
}
