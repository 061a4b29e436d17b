package postgres

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/typed"
	"github.com/lanternist/lanternist/views/words"
)

// ranking is a match.Score, or that of a view without a text section.
type ranking struct {
	vector string // the column that the tsqueries are compared with
	names  []rankedName
	terms  []string
	// inScope has for each term the tsquery of the chosen fields. It is nil if all are searched.
	inScope  []string
	labelled bool // positions have labels; see labels.go
	// shares and spellings are those of match.Query; both may be nil.
	shares    map[string]float64
	spellings map[string]string
	// Of each list of bonuses, the first that matches is added.
	bonuses [][]bonus

	statistics statistics
}

// rankedName is a name with the translations of its condition and its choices.
type rankedName struct {
	match.Name
	query   string
	bonuses [][]bonus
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
	if q.text == nil || q.query.List != nil && !q.query.HasUnlisted() {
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
	if err := q.loadFrequencies(ctx, c, r, rank.terms...); err != nil {
		return err
	}
	counts := q.frequencies
	all := float64(max(1, counts[entryDocuments]))
	rank.statistics.Length = float32(float64(counts[entryLength]) / all)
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

// relevance returns the expression of the score of the row t, without the boost.
func (q *request) relevance(st *statement) string {
	switch {
	case q.text == nil:
		return "1"
	case q.query.List != nil:
		return q.listScore(st)
	case q.text.ranking == nil:
		return fmt.Sprintf("pg_catalog.ts_rank(t.%s, %s)", q.text.vector, st.typed(q.text.query, "tsquery"))
	}
	return q.text.ranking.sql(st)
}

// once makes Postgres compute a value once, and not for each row. The planner does not see the value.
func once(value string) string { return "(SELECT " + value + ")" }

// sql returns the expression of the score. Each use of a long tsvector would read and decompress it again. ts_delete does
// that once, and removes nothing.
func (r *ranking) sql(st *statement) string {
	score := "0"
	if r.statistics.Rarity != nil {
		score = r.bm25(st)
	}
	score += addedBonuses(st, r.bonuses)
	if len(r.names) > 0 {
		names := make([]string, len(r.names))
		for i, n := range r.names {
			points := fmt.Sprintf("%v::float8%s", n.Points, addedBonuses(st, n.bonuses))
			if n.Points < r.mostOfWords() { // else the words need not be scored
				points = "greatest(" + points + ", " + score + ")"
			}
			names[i] = "CASE WHEN " + hasWords(st, n.query) + " THEN " + points + " END"
		}
		score = "coalesce(greatest(" + strings.Join(names, ", ") + "), " + score + ")"
	}
	return fmt.Sprintf("(SELECT (%s)::real FROM (SELECT pg_catalog.ts_delete(t.%s, %s::text) OFFSET 0) AS v (words))", score, r.vector, matchNone)
}

// hasWords returns the condition that the vector of a ranking matches a tsquery.
func hasWords(st *statement, query string) string {
	return "v.words @@ " + once(st.typed(query, "tsquery"))
}

// addedBonuses returns a summand for each list, with its plus sign.
func addedBonuses(st *statement, lists [][]bonus) string {
	var sum strings.Builder
	for _, choices := range lists {
		sum.WriteString(" + CASE")
		for _, b := range choices {
			fmt.Fprintf(&sum, " WHEN %s THEN %v::float8", hasWords(st, b.query), b.score)
		}
		sum.WriteString(" ELSE 0 END")
	}
	return sum.String()
}

// words returns the expression of _words inside the score.
func (r *ranking) words() string {
	if r.vector == wordsColumn {
		return "v.words"
	}
	return "t." + wordsColumn
}

// mostOfTerm returns the most that BM25 gives the term with index i.
func (r *ranking) mostOfTerm(i int) float64 {
	return float64(r.statistics.Rarity[i]) * (match.K1 + 1) * cmp.Or(r.shares[r.terms[i]], 1)
}

// weight returns the most that the term with index i can add to the score of the row t.
func (r *ranking) weight(st *statement, i int) string {
	weight := once(st.typed(inputText(r.mostOfTerm(i)), sqlFloat))
	if spelling, ok := r.spellings[r.terms[i]]; ok {
		weight += fmt.Sprintf(" * CASE WHEN %s @@ %s THEN %v::float8 ELSE 1 END",
			r.words(), once(st.typed(quoteLexeme(words.SpellingMark+spelling), "tsquery")), 1+match.SpellingShare)
	}
	if r.inScope != nil {
		weight += " * (" + hasWords(st, r.inScope[i]) + ")::int"
	}
	return weight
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
	words := r.words()
	if r.labelled {
		words = "pg_catalog.setweight(" + words + ", 'D')"
	}
	only := func(terms []string) string {
		return "pg_catalog.ts_filter(pg_catalog.setweight(" + words + ", 'A', " + st.list(terms, sqlText) + "), '{a}')"
	}
	if len(r.terms) > fewTerms {
		list := "(ARRAY[" + strings.Join(weights, ", ") + "])"
		if r.spellings == nil && r.inScope == nil { // no weight depends on the row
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
