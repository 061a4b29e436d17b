package postgres

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// plan checks a query and translates it. current is the layout that a new generation would get.
func (r *record) plan(asked query.Query, current *layout) (*request, error) {
	if !r.Searched {
		return nil, fmt.Errorf("%w: the view has no search section", query.ErrNotReady)
	}
	p, err := r.check(asked, current)
	if err != nil {
		return nil, err
	}
	q := &request{
		plan: p, query: p.Normalized(), countsAll: asked.ExactTotal,
		facets: r.columnsOf(p.Facets), stats: r.columnsOf(p.Stats), ranges: r.columnsOf(p.Ranges), grouping: r.groupingOf(p),
	}
	if p.Boost != nil {
		q.boost = r.columnOf(p.Boost)
	}
	if p.Place != nil {
		q.place = r.columnOf(p.Place)
	}
	q.conditions = r.conditionsOf(p.Conditions())
	if err := q.translateText(r, p); err != nil {
		return nil, err
	}
	if err := q.restrict(r, p.Granted); err != nil {
		return nil, err
	}
	q.translateSorts(r, p)
	if err := q.selectElements(r, p); err != nil {
		return nil, err
	}
	if asked.Cursor != "" {
		return q, q.decodeCursor(asked.Cursor)
	}
	return q, nil
}

// translateText translates q or the typed text.
func (q *request) translateText(r *record, p *query.Plan) (err error) {
	if leaf := query.FirstInexact(p.Text); leaf != nil {
		return fmt.Errorf(`%w: q: Postgres cannot search for words that are similar to or near %.64q: `+
			`remove the ~, or write \~ for the character itself`, query.ErrBadQuery, leaf.Text)
	}
	if r.Text != nil {
		q.text, err = r.termsQuery(p)
		return err
	}
	if strings.TrimSpace(q.query.Text) == "" {
		return nil
	}
	if q.query.Highlight {
		q.marked = slices.DeleteFunc(slices.Clone(r.Columns), func(c column) bool { return !c.Text || !c.Words })
	}
	q.text, err = r.textQuery(p.Text, q.query.Restriction)
	return err
}

// translateSorts sets the keys of the order. It must follow translateText.
func (q *request) translateSorts(r *record, p *query.Plan) {
	if q.query.NoHits {
		return
	}
	for _, s := range p.Sorts {
		switch {
		case s.On == nil && q.text == nil && q.boost == nil: // all are equally good
		case s.On == nil:
			q.sorts = append(q.sorts, sortKey{descending: !s.Descending}) // the best come first
		case s.On == p.Place:
			q.sorts = append(q.sorts, sortKey{column: q.place, near: q.query.Near})
		default:
			q.sorts = append(q.sorts, sortKey{column: r.compared(r.columnOf(s.On), s.ByKey), descending: s.Descending, labels: s.Labels, sqlOrder: s.Ordering})
		}
	}
	if len(p.Sorts) == 0 && (q.text != nil || q.boost != nil) {
		q.sorts = []sortKey{{descending: true}}
	}
}

// highlights returns fragments of the texts of a document, by field, in which the matches are marked.
func (q *request) highlights(source json.RawMessage) map[string][]string {
	if q.text.marker != nil {
		return q.text.marker.Mark(source)
	}
	var found match.Highlights
	scan(source, newFieldTree(q.marked), func(i int, value string, _ bool) { found.Add(q.marked[i].Path, value, q.text.spans) })
	return found
}
