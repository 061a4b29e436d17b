package postgres

import (
	"fmt"
	"strconv"

	"github.com/lanternist/lanternist/views/query"
)

// listedIDs returns the array of the ids of Query.List.
func (q *request) listedIDs(st *statement) string {
	ids := make([]string, len(q.query.List))
	for i, entry := range q.query.List {
		ids[i] = entry.ID
	}
	return st.list(ids, sqlText)
}

// listCondition returns the condition of Query.List and Query.Union.
func (q *request) listCondition(st *statement) string {
	union := "true"
	if u := q.query.Union; u != nil {
		union = fmt.Sprintf("(%s OR t._id = ANY (%s))", q.matchesText(st), st.list(u.IDs, sqlText))
	}
	if q.query.HasUnlisted() {
		return union
	}
	return fmt.Sprintf("t._id = ANY (%s) AND %s IS TRUE", q.listedIDs(st), union) // IS TRUE avoids the index of words
}

// listScore returns the score of the row t by Query.List and Query.Union.
func (q *request) listScore(st *statement) string {
	scores := make([]string, len(q.query.List))
	for i, entry := range q.query.List {
		scores[i] = strconv.FormatFloat(entry.Score, 'f', 9, 64)
	}
	score := fmt.Sprintf("%s[pg_catalog.array_position(%s, t._id)]", once(st.list(scores, sqlReal)), q.listedIDs(st))
	if !q.query.HasUnlisted() {
		return score
	}
	return fmt.Sprintf("greatest(%s, CASE WHEN %s THEN %s * %v::real END, 0)", score, q.matchesText(st), q.text.ranking.sql(st), query.UnlistedWeight)
}

func (q *request) matchesText(st *statement) string {
	return "t." + q.text.vector + " @@ " + once(st.typed(q.text.query, "tsquery"))
}
