package postgres

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
)

// selectedFirst is how many documents the rarest words of a text should select before the others are left out.
const selectedFirst = 1000

// anyWord answers the step typed.AnyWord. It selects documents by the rarest words, and scores them with all. It adds
// more frequent words while the list is not full.
func (q *request) anyWord(ctx context.Context, c *Client, r *record) (*query.Result, error) {
	parts, counts := q.rarestFirst()
	result := &query.Result{}
	for used, wanted := 0, int64(selectedFirst); used < len(parts) && len(result.Hits) < query.ListSize; wanted *= 2 {
		used = enoughParts(counts, used, wanted)
		hits, err := q.bestMatches(ctx, c, r, match.Join(match.Or, parts[:used]...))
		if err != nil {
			return nil, err
		}
		result.Hits = bestOf(hits)
	}
	if !q.query.Meaning {
		return result, nil
	}
	return result, q.describeVectors(ctx, c, r, result)
}

// rarestFirst returns the parts of the text, and about how many documents have each. Without statistics, all are 0.
func (q *request) rarestFirst() (parts []*match.Node, counts []int64) {
	count := func(part *match.Node) (n int64) {
		for leaf := range part.Leaves() {
			if n += q.frequencies[leaf.Words[0]]; leaf.Kind != match.Terms && leaf.Kind != match.Part && !q.text.scope.Private {
				n += selectedFirst // the dictionary does not count prefixes
			}
		}
		return n
	}
	parts = slices.SortedStableFunc(slices.Values(q.text.parts), func(a, b *match.Node) int { return cmp.Compare(count(a), count(b)) })
	for _, part := range parts {
		counts = append(counts, count(part))
	}
	return parts, counts
}

// enoughParts returns the number of parts that select the wanted number of documents. The result exceeds used.
// It stops before a further part would exceed totalMax, because so many take long to rank.
func enoughParts(counts []int64, used int, wanted int64) int {
	var sum int64
	for n, count := range counts {
		if n > used && (sum >= wanted || sum+count > totalMax) {
			return n
		}
		sum += count
	}
	return len(counts)
}

// bestOf returns the best distinct hits in their order.
func bestOf(hits []query.Hit) []query.Hit {
	slices.SortFunc(hits, func(a, b query.Hit) int { return cmp.Or(cmp.Compare(*b.Score, *a.Score), strings.Compare(a.ID, b.ID)) })
	seen := map[string]bool{}
	hits = slices.DeleteFunc(hits, func(hit query.Hit) bool {
		repeated := seen[hit.ID]
		seen[hit.ID] = true
		return repeated
	})
	return hits[:min(len(hits), query.ListSize)]
}

// bestMatches returns the best of the documents that have some words. It ranks them like a first page.
func (q *request) bestMatches(ctx context.Context, c *Client, r *record, words *match.Node) ([]query.Hit, error) {
	page := *q
	page.text.match, page.text.query = words, q.text.tsquery(words)
	page.sorts, page.query.Offset, page.query.Size = []sortKey{{descending: true}}, 0, query.ListSize
	if err := page.choosePlan(ctx, c, r); err != nil {
		return nil, err
	}
	var st statement
	base, err := page.matching(&st, c, r, true)
	if err != nil {
		return nil, err
	}
	scored, err := page.contenders(&st, c, r, base)
	if err != nil {
		return nil, err
	}
	hits, _, err := c.readList(ctx, c.pool, r, &st, fmt.Sprintf(`SELECT t._id, t._score AS score, 0 AS n FROM (%s) AS t ORDER BY 2 DESC, 1 LIMIT %d`, scored, query.ListSize))
	return hits, err
}

// readList runs a query of ids, scores and a number. It returns errMoved if the generation is no longer live.
func (c *Client) readList(ctx context.Context, from querier, r *record, st *statement, sql string) (hits []query.Hit, n int64, err error) {
	sql = fmt.Sprintf(`SELECT %s, l._id, l.score::float8, coalesce(l.n, 0) FROM (SELECT) AS one LEFT JOIN (%s) AS l ON true`, c.stillLive(r, &st.args), sql)
	rows, _ := from.Query(ctx, sql, st.args...) // ForEachRow returns the error
	var live bool
	var id *string
	var score *float64
	_, err = pgx.ForEachRow(rows, []any{&live, &id, &score, &n}, func() error {
		if !live {
			return errMoved
		}
		if id != nil && score != nil && !math.IsNaN(*score) {
			hits = append(hits, query.Hit{ID: *id, Score: new(*score)})
		}
		return nil
	})
	return hits, n, err
}
