package postgres

import (
	"fmt"
	"slices"

	"github.com/lanternist/lanternist/views"
	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// searchedColumns returns the indexes of the columns whose words a reader may search, and reports whether those are all.
// restriction may be nil.
func (r *record) searchedColumns(restriction *query.Restriction) (indexes []int, all bool) {
	all = true
	for i := range r.Columns {
		switch c := &r.Columns[i]; {
		case !c.Words:
		case restriction == nil || restriction.Visible(c.Path):
			indexes = append(indexes, i)
		default:
			all = false
		}
	}
	return indexes, all
}

// restrict adds the conditions of the query's restriction, if it has one.
func (q *request) restrict(r *record, granted []query.PlannedFilter) error {
	restriction := q.query.Restriction
	if restriction == nil {
		return nil
	}
	q.granted = r.conditionsOf(granted)
	if anyColumn(q.granted, func(c *column) bool { return c.Narrow || c.As == asFlattened }) {
		return query.ErrNotPrepared
	}
	q.conditions = slices.Concat(q.granted, q.conditions)
	_, all := r.searchedColumns(restriction)
	if r.Text != nil {
		all = match.NewScope(r.Text, restriction.Visible, false).IsWhole()
	}
	if !all && r.HasFieldWords {
		q.reindex = newExtractor(r)
		q.reindex.words = nil
	}
	return nil
}

// notIndexed returns the paths of a document's values that the reader cannot find. A long hidden text can exhaust the
// positions of _words, and _ignored then names the visible fields after it. So the list is made again without _words.
func (q *request) notIndexed(row *searchRow) []string {
	if q.reindex == nil || len(row.ignored) == 0 {
		return row.ignored
	}
	again := q.reindex.extract(&views.Document{Body: row.body}).ignored
	slices.Sort(again)
	return again
}

// refused returns the error of a search with a value that Postgres does not accept, such as one in an edited cursor. A
// restricted reader does not get the server's text, which could quote another row.
func (q *request) refused(err error) error {
	if q.query.Restriction != nil {
		return fmt.Errorf("%w: the search engine has refused a value in q, filter or cursor, or a time zone", query.ErrBadQuery)
	}
	return fmt.Errorf("%w: postgres refused a value: %w", query.ErrBadQuery, err)
}
