package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/event"
	"github.com/lanternist/lanternist/projectors/search"
)

// request is a search whose names were found among the columns of the live generation.
type request struct {
	query      search.Query
	text       *textQuery // nil when nothing is searched for
	conditions []condition
	granted    []condition // those of them that the restriction has added
	reindex    *extractor  // see notIndexed; may be nil
	sorts      []sortKey
	facets     []*column
	marked     []column // texts whose matches are highlighted
	from       *cursor  // nil on the first page
	now        time.Time
}

// totalMax is how far matches are counted unless the reader asks for the exact number.
const totalMax = 10_000

// The parts of an answer. Facets follow.
const (
	partLive = iota
	partPage
	partTotal
	partFacets
)

// sql returns the statement of a search. One statement has one snapshot, so that page, total and facets belong
// together. Its rows are described by searchRow.
func (q *request) sql(c *Client, r *record) (string, []any, error) {
	var st statement
	where, err := q.where(&st, r)
	if err != nil {
		return "", nil, err
	}
	base := c.documents(r)
	if q.text != nil && !slices.ContainsFunc(q.conditions, func(c condition) bool { return c.column.Indexed || isTimeType(c.column.Type) }) {
		base = c.undivided(r) // the index of words has all rows
	}
	base.where = strings.Join(append([]string{base.where}, where...), " AND ")
	with := ""
	if q.text != nil {
		// The matches are read and ranked once, and then used by each part.
		with = fmt.Sprintf("WITH m AS MATERIALIZED (SELECT %s, pg_catalog.ts_rank(t.%s, %s) AS _score FROM %s)\n",
			strings.Join(q.used(), ", "), q.text.vector, st.typed(q.text.query, "tsquery"), base.sql())
		base = matches{"m AS t", "true"}
	}
	st.args = append(st.args, r.identity)
	parts := []string{
		fmt.Sprintf("SELECT %d AS part, (%s)::int::bigint AS n, NULL::json AS value, NULL::text AS id, NULL::text[] AS ignored, "+
			"NULL::text[] AS after", partLive, c.stillLive(len(st.args))),
		fmt.Sprintf(`SELECT * FROM (SELECT %d, d._version, d._doc, d._id, d._ignored, p.after FROM (%s) AS p JOIN %s AS d ON d._id = p._id ORDER BY p.n) AS page`,
			partPage, q.page(&st, base), c.table(r.table)),
	}
	if q.from == nil {
		limit := ""
		if !q.query.ExactTotal {
			limit = fmt.Sprintf(" LIMIT %d", totalMax+1)
		}
		parts = append(parts, fmt.Sprintf("SELECT %d, pg_catalog.count(*), NULL, NULL, NULL, NULL FROM (SELECT FROM %s%s) AS counted", partTotal, base.sql(), limit))
	}
	for i, facet := range q.facets {
		parts = append(parts, fmt.Sprintf(`SELECT %d, f.n, NULL, NULL, NULL, ARRAY[%s, f.total::text] FROM
  (SELECT c.value, c.n, pg_catalog.sum(c.n) OVER () AS total FROM (%s) AS c WHERE c.value IS NOT NULL ORDER BY c.n DESC, c.value LIMIT %d) AS f`,
			partFacets+i, sendable("f.value", facet.Type), facetSQL(&st, facet, base), q.query.FacetSize))
	}
	return with + strings.Join(parts, "\nUNION ALL\n"), st.args, nil
}

// matches has the rows that a search selects: a table t and a condition.
type matches struct{ from, where string }

func (m matches) sql() string { return m.from + " WHERE " + m.where }

// facetSQL counts the documents that have each value. An element of a list counts once for each document.
func facetSQL(st *statement, c *column, base matches) string {
	if !c.many() {
		return fmt.Sprintf("SELECT %s AS value, pg_catalog.count(*) AS n FROM %s GROUP BY 1", c.ordered("t."+quote(c.Name)), base.sql())
	}
	from, value := c.each(st)
	if c.Type != sqlText { // the texts of the elements are distinct, but 1.0 is 1
		from, value = fmt.Sprintf("LATERAL (SELECT DISTINCT %s FROM %s) AS u(v)", c.ordered(value), from), "u.v"
	}
	return fmt.Sprintf("SELECT %s AS value, pg_catalog.count(*) AS n FROM %s, %s WHERE %s GROUP BY 1", value, base.from, from, base.where)
}

// where returns the conditions of all parts.
func (q *request) where(st *statement, r *record) (list []string, err error) {
	if q.text != nil {
		list = append(list, "t."+q.text.vector+" @@ "+st.typed(q.text.query, "tsquery"))
	}
	for i := range q.conditions {
		text, err := q.conditions[i].sql(st, r, q.now)
		if err != nil {
			return nil, fmt.Errorf("%w: filter: %w", search.ErrBadQuery, err)
		}
		list = append(list, text)
	}
	same, err := q.sameElement(st, r)
	if err != nil {
		return nil, fmt.Errorf("%w: filter: %w", search.ErrBadQuery, err)
	}
	return append(list, same...), nil
}

// used returns the columns that the parts read.
func (q *request) used() []string {
	list := []string{"t._id"}
	add := func(c *column) {
		if c == nil {
			return
		}
		name := "t._packed"
		if !c.Packed {
			name = "t." + quote(c.Name)
		}
		if !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	for _, key := range q.sorts {
		add(key.column)
	}
	for _, facet := range q.facets {
		add(facet)
	}
	return list
}

// searchRow is one row of the answer.
type searchRow struct {
	part int
	n    int64 // a count; of a document its version
	// values are written by sendable. They are the sort values of a document, or a value of a facet and the number of
	// all values.
	values []*string

	// Of a document:
	body    []byte
	id      *string
	ignored []string
}

// Searcher answers searches, as package search does.
type Searcher struct{ store *Store }

// Searcher returns the reader that searches documents.
func (s *Store) Searcher() Searcher { return Searcher{s} }

// Get returns the document with the id. It returns false if no document has this id.
func (d Searcher) Get(ctx context.Context, id string) (hit search.Hit, ok bool, err error) {
	err = d.store.read(ctx, "read document", func(ctx context.Context, r *record) error {
		found, _, err := d.store.get(ctx, r, id)
		if err != nil {
			return err
		}
		ok = found.body != nil
		hit = search.Hit{ID: id, Version: event.Offset(found.version), Source: found.body, Ignored: found.ignored, Definition: r.Hash}
		return nil
	})
	return hit, ok, err
}

// Search returns a page of the documents that match a query.
func (d Searcher) Search(ctx context.Context, query search.Query) (result *search.Result, err error) {
	began := time.Now()
	err = d.store.read(ctx, "search", func(ctx context.Context, r *record) error {
		q, err := r.plan(query, &d.store.layout, began)
		if err != nil {
			return err
		}
		if err := q.completeCursor(ctx, d.store.client, r); err != nil {
			return err
		}
		sql, args, err := q.sql(d.store.client, r)
		if err != nil {
			return err
		}
		rows, err := d.store.client.pool.Query(ctx, sql, args...)
		if err != nil {
			return err
		}
		answer, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (one searchRow, err error) {
			err = row.Scan(&one.part, &one.n, &one.body, &one.id, &one.ignored, &one.values)
			return one, err
		})
		if refusesData(err) {
			return q.refused(err)
		}
		if err != nil {
			return err
		}
		result, err = q.result(answer)
		return err
	})
	if err != nil {
		return nil, err
	}
	result.Took = time.Since(began)
	return result, nil
}

// result reads the rows of an answer.
func (q *request) result(rows []searchRow) (*search.Result, error) {
	result := &search.Result{Hits: []search.Hit{}}
	for _, facet := range q.query.Facets {
		result.Facets = append(result.Facets, search.Facet{Field: facet, Buckets: []search.Bucket{}})
	}
	if q.from != nil {
		result.Total, result.Exact = q.from.Total, q.from.Exact
	}
	if q.text != nil {
		result.Notes = append(result.Notes, q.text.notes...)
	}
	var last []*string
	more := false
	for i := range rows {
		row := &rows[i]
		switch row.part {
		case partLive:
			if row.n == 0 {
				return nil, errMoved
			}
		case partPage:
			if len(result.Hits) == q.query.Size {
				more = true
				continue
			}
			hit, after, err := q.hit(row)
			if err != nil {
				return nil, err
			}
			result.Hits, last = append(result.Hits, hit), after
		case partTotal:
			result.Total, result.Exact = row.n, true
			if !q.query.ExactTotal && row.n > totalMax {
				result.Total, result.Exact = totalMax, false
			}
		default:
			if err := addBucket(&result.Facets[row.part-partFacets], q.facets[row.part-partFacets], row); err != nil {
				return nil, err
			}
		}
	}
	if more && last != nil && !q.query.SinglePage {
		next := cursor{After: last, Query: q.fingerprint(), Total: result.Total, Exact: result.Exact, Orders: q.orderings()}
		var err error
		result.Cursor, err = next.encode()
		return result, err
	}
	return result, nil
}

// addBucket reads one value of a facet, and how many values there are in all.
func addBucket(facet *search.Facet, c *column, row *searchRow) error {
	value, err := facetValue(*row.values[0], c.Type)
	if err != nil {
		return fmt.Errorf("read facet: %w", err)
	}
	total, err := strconv.ParseInt(*row.values[1], 10, 64)
	if err != nil {
		return fmt.Errorf("read facet: %w", err)
	}
	facet.Buckets = append(facet.Buckets, search.Bucket{Value: value, Count: row.n})
	if len(facet.Buckets) == 1 {
		facet.Other = total
	}
	facet.Other -= row.n
	return nil
}

// hit reads a document of the page, and its sort values as a cursor has them.
func (q *request) hit(row *searchRow) (hit search.Hit, after []*string, err error) {
	hit = search.Hit{ID: *row.id, Version: event.Offset(row.n), Source: row.body, Ignored: q.notIndexed(row)}
	after = make([]*string, len(row.values))
	for i, key := range q.keys() {
		if row.values[i] == nil {
			continue
		}
		value, err := receive(*row.values[i], key.sqlType())
		if err != nil {
			return hit, nil, fmt.Errorf("read sort value: %w", err)
		}
		if score, ok := value.(float64); ok && key.column == nil {
			hit.Score = &score
		}
		text := inputText(value)
		after[i] = &text
	}
	if q.query.Highlight && q.text != nil {
		hit.Highlight = q.highlights(row.body)
	}
	return hit, after, nil
}
