package postgres

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/internal/text/typed"
)

// rankedMax is how many matches of a typed text are ranked, unless the reader asks for the exact total.
const rankedMax = totalMax

// ranking is a score: BM25 of some terms, and constants.
type ranking struct {
	vector string // the column with the words
	terms  []string
	// shares and spellings are those of match.Query; both may be nil.
	shares    map[string]float64
	spellings map[string]string
	// Of each list of bonuses, the first that matches is added.
	bonuses [][]bonus

	statistics statistics
	documents  map[string]int64 // by term; nil if the statistics are those of a cursor
}

type bonus struct {
	query string // of type tsquery
	score float64
}

// statistics has what BM25 needs to know about all documents. A cursor carries it, so that the scores of later pages do not
// change with the dictionary.
type statistics struct {
	Rarity []float32 `json:"r"` // the inverse document frequency of each term
	Length float32   `json:"l"` // the average of _length; 0 if it is unknown
}

// loadStatistics reads the statistics from the dictionary, or from the cursor.
func (q *request) loadStatistics(ctx context.Context, c *Client, r *record) error {
	if q.text == nil || q.query.List != nil {
		return nil
	}
	rank := q.text.ranking
	needed := rank != nil && len(rank.terms) > 0 && (q.scored() || q.query.Step() == typed.AnyWord)
	if q.from != nil {
		if given := q.from.Statistics; needed != (given != nil) || needed && len(given.Rarity) != len(rank.terms) {
			return fmt.Errorf("%w: the documents are ranked in another way now", query.ErrCursorExpired)
		} else if needed {
			rank.statistics = *given
		}
		return nil
	}
	if !needed {
		return nil
	}
	counts, err := c.lookUp(ctx, r, append([]string{entryDocuments, entryLength}, rank.terms...))
	if err != nil {
		return err
	}
	all := float64(max(1, counts[entryDocuments]))
	rank.documents, rank.statistics.Length = counts, float32(float64(counts[entryLength])/all)
	for _, term := range rank.terms {
		having := float64(max(1, counts[term]))
		rank.statistics.Rarity = append(rank.statistics.Rarity, float32(math.Log(1+(all-having+0.5)/(having+0.5))))
	}
	return nil
}

// usedStatistics returns the statistics for a cursor, or nil.
func (q *request) usedStatistics() *statistics {
	if q.text == nil || q.text.ranking == nil || q.text.ranking.statistics.Rarity == nil {
		return nil
	}
	return &q.text.ranking.statistics
}

// score returns the expression of the score of the row t.
func (q *request) score(st *statement) string {
	switch {
	case q.query.List != nil:
		ids, scores := make([]string, len(q.query.List)), make([]string, len(q.query.List))
		for i, entry := range q.query.List {
			ids[i], scores[i] = entry.ID, strconv.FormatFloat(entry.Score, 'f', 9, 64)
		}
		return fmt.Sprintf("%s[pg_catalog.array_position(%s, t._id)]", once(st.list(scores, sqlReal)), st.list(ids, sqlText))
	case q.text.ranking == nil:
		return fmt.Sprintf("pg_catalog.ts_rank(t.%s, %s)", q.text.vector, st.typed(q.text.query, "tsquery"))
	}
	return q.text.ranking.sql(st)
}

// once makes Postgres compute a value once, and not for each row. The planner does not see the value.
func once(value string) string { return "(SELECT " + value + ")" }

func (r *ranking) sql(st *statement) string {
	sum := []string{"0"}
	if r.statistics.Rarity != nil {
		sum[0] = r.bm25(st)
	}
	for _, choices := range r.bonuses {
		text := "CASE"
		for _, b := range choices {
			text += fmt.Sprintf(" WHEN t.%s @@ %s THEN %v::float8", r.vector, once(st.typed(b.query, "tsquery")), b.score)
		}
		sum = append(sum, text+" ELSE 0 END")
	}
	return "(" + strings.Join(sum, " + ") + ")::real"
}

// weight returns the most that the term with index i can add to the score of the row t.
func (r *ranking) weight(st *statement, i int) string {
	most := float64(r.statistics.Rarity[i]) * (match.K1 + 1) * cmp.Or(r.shares[r.terms[i]], 1)
	weight := st.typed(inputText(most), sqlFloat)
	spelling, ok := r.spellings[r.terms[i]]
	if !ok {
		return weight
	}
	return fmt.Sprintf("(%s * CASE WHEN t._words @@ %s THEN %v::float8 ELSE 1 END)",
		once(weight), once(st.typed(quoteLexeme(terms.SpellingMark+spelling), "tsquery")), 1+match.SpellingShare)
}

// fewTerms is the number of terms up to which it is faster to look for each one separately.
const fewTerms = 3

// bm25 returns the sum over the terms. setweight and ts_filter find them without unpacking the other words.
func (r *ranking) bm25(st *statement) string {
	weights := make([]string, len(r.terms))
	for i := range weights {
		weights[i] = r.weight(st, i)
	}
	saturation := fmt.Sprint(match.K1) + "::float8"
	if r.statistics.Length > 0 {
		perWord := st.typed(inputText(match.K1*match.B/float64(r.statistics.Length)), sqlFloat)
		saturation = fmt.Sprintf("(%v::float8 + %s * t._length)", match.K1*(1-match.B), once(perWord))
	}
	only := func(terms []string) string {
		return "pg_catalog.ts_filter(pg_catalog.setweight(t._words, 'A', " + st.list(terms, sqlText) + "), '{a}')"
	}
	if len(r.terms) > fewTerms {
		list := "(ARRAY[" + strings.Join(weights, ", ") + "])"
		if r.spellings == nil { // no weight depends on the row
			list = once(list)
		}
		return fmt.Sprintf(`coalesce((SELECT pg_catalog.sum(%s[pg_catalog.array_position(%s, u.lexeme)] * pg_catalog.cardinality(u.positions) /
  (pg_catalog.cardinality(u.positions) + %s)) FROM pg_catalog.unnest(%s) AS u), 0)`,
			list, st.list(r.terms, sqlText), saturation, only(r.terms))
	}
	// unnest takes most of the time. The size of the binary form has the number of positions, too; see appendVector.
	sum := make([]string, len(r.terms))
	for i, term := range r.terms {
		times := fmt.Sprintf("greatest(0, (pg_catalog.octet_length(pg_catalog.tsvectorsend(%s)) - %d) / 2)", only(r.terms[i:i+1]), 4+len(term)+1+2)
		sum[i] = fmt.Sprintf("%s * (1 - %s / (%s + %[2]s))", weights[i], saturation, times)
	}
	return strings.Join(sum, " + ")
}
