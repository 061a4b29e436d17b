package postgres

import (
	"fmt"
	"math"
	"slices"
)

// boostValue returns the value of the boost in the row t. It is 0 unless it is positive and a float64 can hold it.
func (q *request) boostValue(st *statement) string {
	const least = 1e-300 // Postgres refuses to round a numeric to 0
	value := sortKey{column: q.boost}.expression(st)
	if !q.boost.hasNaN() {
		return "greatest(0, " + value + ")::float8"
	}
	return fmt.Sprintf("CASE WHEN %s BETWEEN %v AND %v THEN %[1]s::float8 ELSE 0 END", value, least, math.MaxFloat64)
}

// score returns the expression of the score of the row t.
func (q *request) score(st *statement) string {
	if q.boost == nil {
		return q.relevance(st)
	}
	return fmt.Sprintf("(%s * pg_catalog.ln(2 + %s))::real", q.relevance(st), q.boostValue(st))
}

// hasIndexedBoost reports whether an index has the documents in the order of the boost.
func (q *request) hasIndexedBoost(r *record) bool {
	return q.boost != nil && slices.ContainsFunc(r.Indexes, func(names []string) bool { return names[0] == q.boost.Name })
}

// boostAbove returns the condition for that index. See idsUpTo for its second bound.
func (q *request) boostAbove(least string) string {
	most := fmt.Sprint(int64(math.MaxInt64))
	if q.boost.hasNaN() {
		most = fmt.Sprint(math.MaxFloat64)
	}
	return fmt.Sprintf("t.%s > %s AND t.%[1]s <= %[3]s", quote(q.boost.Name), once(least), once(most))
}
