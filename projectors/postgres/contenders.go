package postgres

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/lanternist/lanternist/views/match"
)

// A frequent word has too many matches to score them all. So a search first ranks a sample: the matches among the documents
// with the lowest ids. The page cannot end below the page of the sample, and the index finds the names that score more.
// These and the sample are the contenders. If they do not fill the page, the same statement ranks all matches. So the
// sample decides how long a search takes, but never its result.

// sample describes the matches among the documents with the lowest ids.
type sample struct {
	// score and id are those of the worst document that the page may have. id is "" unless it breaks ties.
	score float64
	id    string
	// popular is a value of the boost that few documents exceed.
	popular float64
	// byBoost reports that the index of the boost has fewer rows above popular than the text has matches.
	byBoost bool
	// dense reports that reading the table finds the counted matches sooner than the index does.
	dense bool
}

const (
	// sampledMin is the number of matches below which it is faster to rank them all.
	sampledMin = 2000
	// denseMin is the least product of the number of matches and their share of all documents for sample.dense. The
	// index collects all matches, but a count stops at totalMax.
	denseMin = 20_000
	// denseShareMin replaces it for summaries, which need all matches. From this share on, most pages have one.
	denseShareMin = 0.125
	// With fewer than denseMatchesMin matches, the index is faster unless most documents match.
	denseMatchesMin = 100_000
	// popularMax keeps sample.popular within a bigint.
	popularMax = 1e15
	// roundingShare exceeds the error of a score, which is a real.
	roundingShare = 1e-6
)

// wanted returns how many documents a page reads.
func (q *request) wanted() int { return q.query.Offset + q.query.Size + 1 }

func (q *request) ranksNames() bool {
	return q.text != nil && q.text.ranking != nil && len(q.text.ranking.names) > 0
}

// canSample reports whether the best names come first. An exact total alone reads all matches anyway. Beside summaries,
// which also do, a sample still saves their scores. An estimate may replace the total.
func (q *request) canSample() bool {
	return q.ranksNames() && q.query.List == nil && (!q.query.ExactTotal || q.query.HasSummaries() || q.query.Approximate) &&
		len(q.sorts) > 0 && q.sorts[0].column == nil && q.sorts[0].descending
}

// takeSample sets q.sample, unless all matches are to be ranked.
func (q *request) takeSample(ctx context.Context, c *Client, r *record) error {
	if !q.canSample() || q.frequencies.likelyMatches(q.text.match) < sampledMin {
		return nil
	}
	documents := q.frequencies.documents()
	size := math.Ceil(math.Sqrt(float64(q.wanted()) * documents)) // about as many other documents then contend
	var st statement
	sql, err := q.sampleSQL(&st, c, r, int(size))
	if err != nil {
		return err
	}
	var s sample
	var found float64
	if err := c.pool.QueryRow(ctx, sql, st.args...).Scan(&found, &s.popular, &s.score, &s.id); err != nil {
		return err
	}
	share := found / size
	if share*documents < sampledMin {
		return nil
	}
	s.dense, s.popular = share*share*documents >= denseMin, min(math.Ceil(s.popular), popularMax)
	s.byBoost = q.hasIndexedBoost(r) && share > 2*max(0.01, 1/found)
	if q.query.HasSummaries() || q.countsAll {
		s.dense = share >= 0.5 || share >= denseShareMin && share*documents >= denseMatchesMin
	}
	if least := q.text.ranking.mostOfWords() * q.factorOf(s.popular) * (1 + 2*roundingShare); s.score < least {
		s.score, s.id = least, "" // only names can be found by their score
	}
	if q.boost != nil || len(q.sorts) > 1 {
		s.id = ""
	}
	q.sample = &s
	return nil
}

// sampleSQL returns the statement that ranks the matches among the first documents.
func (q *request) sampleSQL(st *statement, c *Client, r *record, size int) (string, error) {
	rows, err := q.scanning(st, c, r)
	if err != nil {
		return "", err
	}
	rows = rows.and(idsUpTo(fmt.Sprintf("_id FROM %s ORDER BY _id OFFSET %s LIMIT 1", c.table(r.table), st.typed(fmt.Sprint(size), sqlBigint))))
	value := "0::float8"
	if q.boost != nil {
		value = q.boostValue(st)
	}
	// Only names are scored, because takeSample ignores the lower scores of other matches.
	rank := q.text.ranking
	columns := fmt.Sprintf("%s, CASE WHEN t.%s @@ %s THEN %s ELSE 0 END AS _score",
		strings.Join(q.used(), ", "), rank.vector, once(st.typed(rank.anyName(), "tsquery")), q.score(st))
	return fmt.Sprintf(`WITH m AS MATERIALIZED (SELECT %s, %s AS _boost FROM %s)
SELECT a.n::float8, coalesce(a.popular, 0), coalesce(worst._score, 0)::float8, coalesce(worst._id, '')
FROM (SELECT pg_catalog.count(*), pg_catalog.percentile_disc(0.99) WITHIN GROUP (ORDER BY _boost) FROM m) AS a (n, popular)
LEFT JOIN (SELECT t._score, t._id FROM m AS t WHERE %s ORDER BY 1 DESC, 2 OFFSET %d LIMIT 1) AS worst ON true`,
		columns, value, rows.sql(), q.after(st, q.keys()), q.wanted()-1), nil
}

// idsUpTo returns a condition with two hidden bounds. The planner expects few rows between such, and uses the index.
func idsUpTo(last string) string { return "t._id BETWEEN " + once("''") + " AND " + once(last) }

// scanning is matching for rows that are not to be found by the index of words.
func (q *request) scanning(st *statement, c *Client, r *record) (matches, error) {
	other := *q
	other.scans = true
	return other.matching(st, c, r, true)
}

// factorOf returns the factor of a score for a value of the boost.
func (q *request) factorOf(value float64) float64 {
	if q.boost == nil {
		return 1
	}
	return math.Log(2 + value)
}

// contenders returns a query of scored rows, among which are all of the page. all has the matches.
func (q *request) contenders(st *statement, c *Client, r *record, all matches) (string, error) {
	s, columns := q.sample, q.usedAndScore(st)
	if s == nil {
		return "SELECT " + columns + " FROM " + all.sql(), nil
	}
	scanned, err := q.scanning(st, c, r)
	if err != nil {
		return "", err
	}
	score := once(st.typed(inputText(s.score), sqlFloat))
	points, reaches := s.score/q.factorOf(s.popular)*(1-roundingShare), "t._score >= "+score
	rank := q.text.ranking
	var parts []string
	add := func(rows matches) { parts = append(parts, "SELECT * FROM "+rows.sql()) }
	switch {
	case s.id != "": // a later id needs a higher score
		id := st.arg(s.id)
		add(scanned.and(idsUpTo(id)))
		scanned = scanned.and("(t._id > " + id + ") IS TRUE")
		points, reaches = s.score, fmt.Sprintf("%s AND (t._score > %s OR t._id <= %s)", reaches, score, id)
	case q.boost != nil:
		popular := st.typed(fmt.Sprint(int64(s.popular)), sqlBigint)
		isPopular := q.boostValue(st) + " > " + once(popular)
		if s.byBoost {
			add(scanned.and(isPopular).and(q.boostAbove(popular)))
		} else {
			add(all.and(isPopular))
		}
		least := math.Exp(min(s.score/rank.most()*(1-roundingShare), q.factorOf(popularMax))) - 2 // with a lower boost, no name reaches the page
		scanned = scanned.and(fmt.Sprintf("%s BETWEEN %s AND %s", q.boostValue(st), once(st.typed(inputText(least), sqlFloat)), once(popular)))
	}
	add(scanned.and("t." + rank.vector + " @@ " + once(st.typed(q.namesAbove(points), "tsquery"))))
	return fmt.Sprintf(`WITH best AS MATERIALIZED (SELECT * FROM (SELECT %[1]s FROM (%[2]s) AS t OFFSET 0) AS t WHERE %[3]s AND %[4]s)
SELECT * FROM best WHERE %[5]s UNION ALL SELECT %[1]s FROM %[6]s AND NOT %[5]s`,
		columns, strings.Join(parts, " UNION ALL "), reaches, q.after(st, q.keys()),
		fmt.Sprintf("(SELECT pg_catalog.count(*) >= %d FROM best)", q.wanted()), all.sql()), nil
}

// namesAbove returns a tsquery that finds at least the documents whose name scores more than some points.
func (q *request) namesAbove(points float64) string {
	queries, rank := []string{matchNone}, q.text.ranking
	for _, n := range rank.names {
		above := n.Above(points)
		if above == nil {
			continue
		}
		if rank.vector == fieldWordsColumn || labelOf(q.text.scope.Settings, n.Fields[0]) == sharedLabel {
			above = q.frequencies.widened(above, q.frequencies.documents())
		}
		queries = append(queries, q.text.inFields(rank.vector, above, n.Fields))
	}
	return joinLexemes(queries, " | ")
}

// anyName returns the tsquery of the documents that have one of the names.
func (r *ranking) anyName() string {
	var queries []string
	for _, n := range r.names {
		queries = append(queries, n.query)
	}
	return joinLexemes(queries, " | ")
}

// most returns the highest possible score.
func (r *ranking) most() float64 {
	most := r.mostOfWords()
	for _, n := range r.names {
		most = max(most, n.Points+match.Most(n.Choices))
	}
	return most
}

// mostOfWords returns the highest possible score of words.
func (r *ranking) mostOfWords() (most float64) {
	for i := range r.statistics.Rarity {
		most += r.mostOfTerm(i) * (1 + match.SpellingShare)
	}
	for _, choices := range r.bonuses {
		most += choices[0].score
	}
	return most
}
