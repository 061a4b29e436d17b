package postgres

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// request is a query.Plan, translated to the columns of the live generation.
type request struct {
	plan        *query.Plan
	query       query.Query
	text        *textQuery // nil when nothing is searched for
	conditions  []condition
	granted     []condition // those of them that the restriction has added
	reindex     *extractor  // see notIndexed; may be nil
	sorts       []sortKey
	facets      []*column
	stats       []*column
	ranges      []*column
	grouping    *grouping     // may be nil
	place       *column       // of query.Near
	boost       *column       // may be nil
	sample      *sample       // nil if all matches are ranked
	indexed     *match.Node   // the part of the text that the index is asked for; nil stands for all
	scans       bool          // see scanning
	frequencies frequencies   // see loadFrequencies
	fraction    fraction      // in which the matches are looked for
	estimate    *query.Result // replaces the total, the facets and the ranges; may be nil
	countsAll   bool          // the total does not stop at totalMax
	marked      []column      // texts whose matches are highlighted
	from        *cursor       // nil on the first page
}

// totalMax is how far matches are counted unless the reader asks for the exact number.
const totalMax = 10_000

// The parts of an answer. Facets, statistics and ranges follow.
const (
	partLive = iota
	partPage
	partTotal
	partGroups
	partFacets
)

// scored reports whether a page is ordered by relevance.
func (q *request) scored() bool {
	return slices.ContainsFunc(q.sorts, func(key sortKey) bool { return key.column == nil })
}

// sql returns the statement of a search. One statement has one snapshot, so that page, total and facets belong
// together. Its rows are described by searchRow.
func (q *request) sql(c *Client, r *record) (string, []any, error) {
	var st statement
	with, paged, summed, err := q.sources(&st, c, r)
	if err != nil {
		return "", nil, err
	}
	parts := []string{
		fmt.Sprintf("SELECT %d AS part, (%s)::int::bigint AS n, NULL::json AS value, NULL::text AS id, NULL::text[] AS ignored, "+
			"NULL::text[] AS after", partLive, c.stillLive(r, &st.args)),
		fmt.Sprintf(`SELECT * FROM (SELECT %d, d._version, d._doc, d._id, d._ignored, p.after FROM (%s) AS p JOIN %s AS d ON d._id = p._id ORDER BY p.n) AS page`,
			partPage, q.page(&st, paged), c.table(r.table)),
	}
	if q.from == nil && q.estimate == nil {
		limit := ""
		if !q.countsAll {
			limit = fmt.Sprintf(" LIMIT %d", totalMax+1)
		}
		parts = append(parts, fmt.Sprintf("SELECT %d, pg_catalog.count(*), NULL, NULL, NULL, NULL FROM (SELECT FROM %s%s) AS counted", partTotal, summed.sql(), limit))
	}
	summaries, err := q.summaryParts(&st, summed)
	return with + strings.Join(append(parts, summaries...), "\nUNION ALL\n"), st.args, err
}

// sources returns the rows of the page, those of the total and the summaries, and the WITH clause that both need. The
// matches of a text, or of a filter on JSON, are read once, and then used by each part.
func (q *request) sources(st *statement, c *Client, r *record) (with string, paged, summed matches, err error) {
	base, err := q.matching(st, c, r, q.scored() && q.query.Typed != nil)
	costly := q.text != nil || anyColumn(q.conditions, func(c *column) bool { return c.As == asFlattened })
	if err != nil || !q.scored() && q.fraction == 0 && (!costly || !q.query.HasSummaries()) {
		return "", base, base, err
	}
	m, used := matches{"m AS t", "true"}, strings.Join(q.used(), ", ")
	keep := func(columns string) string {
		return fmt.Sprintf("WITH m AS MATERIALIZED (SELECT %s FROM %s)\n", columns, base.sql())
	}
	switch {
	case !q.scored():
		return keep(used), m, m, nil
	case q.sample == nil:
		return keep(q.usedAndScore(st)), m, m, nil
	}
	contenders, err := q.contenders(st, c, r, base)
	paged = matches{"(" + contenders + " OFFSET 0) AS t", "true"}
	if err == nil && q.sample.dense && (q.from == nil && q.estimate == nil || q.query.HasSummaries()) {
		base, err = q.scanning(st, c, r)
	}
	if q.query.HasSummaries() {
		return keep(used), paged, m, err
	}
	return "", paged, base, err
}

// usedAndScore returns the columns that the parts read, and _score.
func (q *request) usedAndScore(st *statement) string {
	return strings.Join(q.used(), ", ") + ", " + q.score(st) + " AS _score"
}

// matches has the rows that a search selects: a table t and a condition.
type matches struct{ from, where string }

func (m matches) sql() string { return m.from + " WHERE " + m.where }

// and returns the rows that also meet a condition.
func (m matches) and(condition string) matches { return matches{m.from, m.where + " AND " + condition} }

// matching returns the documents that meet all conditions. byIndex hides the words from the planner, which then uses
// their index. For a few rows of a frequent word it would read the table, even if the text as a whole matches none.
func (q *request) matching(st *statement, c *Client, r *record, byIndex bool) (matches, error) {
	base := c.documents(r)
	byBoost := q.scans && q.sample != nil && q.sample.byBoost
	if (q.text != nil || q.fraction > 0) && !byBoost && !anyColumn(q.conditions, func(c *column) bool { return c.Indexed || isTimeType(c.Type) }) {
		base = c.undivided(r) // the index of words has all rows
	}
	list := []string{base.where}
	switch {
	case q.query.List != nil:
		list = append(list, q.listCondition(st))
	case q.scans:
		list = append(list, "("+q.matchesText(st)+") IS TRUE")
	case q.indexed != nil:
		list = append(list, q.inIndex(st, q.text.vector, q.text.tsquery(q.indexed)), "("+q.matchesText(st)+") IS TRUE")
	case q.fraction > 0 && q.text != nil:
		list = append(list, q.inIndex(st, q.text.vector, cmp.Or(q.text.query, matchNone)))
	case q.fraction > 0:
		list = append(list, q.inIndex(st, wordsColumn, matchAll))
	case q.text != nil && byIndex:
		list = append(list, q.matchesText(st))
	case q.text != nil:
		list = append(list, "t."+q.text.vector+" @@ "+st.typed(q.text.query, "tsquery"))
	}
	if near := q.query.Near; near != nil && near.Within > 0 {
		list = append(list, within(st, q.place, near))
	}
	filters, err := q.conditionsSQL(st, r, q.conditions)
	if err != nil {
		return base, err
	}
	base.where = strings.Join(slices.Concat(list, filters), " AND ")
	return base, nil
}

// inIndex returns the condition that a document is in q.fraction, and that a column matches a tsquery.
func (q *request) inIndex(st *statement, vector, tsquery string) string {
	if q.fraction > 0 {
		tsquery = "(" + tsquery + ") & " + quoteLexeme(q.fraction.lexeme())
	}
	return "t." + vector + " @@ " + once(st.typed(tsquery, "tsquery"))
}

// visible returns the documents that the reader may see.
func (q *request) visible(st *statement, c *Client, r *record) (matches, error) {
	base := c.undivided(r)
	if anyColumn(q.granted, func(c *column) bool { return c.Indexed }) {
		base = c.documents(r)
	}
	granted, err := q.conditionsSQL(st, r, q.granted)
	base.where = strings.Join(append(granted, base.where), " AND ")
	return base, err
}

func (q *request) conditionsSQL(st *statement, r *record, conditions []condition) (list []string, err error) {
	for i := range conditions {
		text, err := conditions[i].sql(st, r)
		if err != nil {
			return nil, fmt.Errorf("%w: filter: %w", query.ErrBadQuery, err)
		}
		list = append(list, text)
	}
	return list, nil
}

// used returns the columns that the parts read.
func (q *request) used() []string {
	list := []string{"t._id"}
	columns := slices.Concat(q.facets, q.stats, q.ranges)
	for _, key := range q.sorts {
		columns = append(columns, key.column)
	}
	for _, c := range columns {
		if c != nil {
			list = append(list, c.source())
		}
	}
	if q.grouping != nil {
		list = append(list, q.grouping.sources()...)
	}
	slices.Sort(list)
	return slices.Compact(list)
}
