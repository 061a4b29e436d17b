package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
	"github.com/lanternist/lanternist/internal/text/typed"
)

// visibleWords implements typed.Index for one query.
type visibleWords struct {
	client *Client
	record *record
	*request
}

// confirmedMax is how many candidates of a typo are looked for in the documents.
const confirmedMax = 8

func (v visibleWords) Has(ctx context.Context, nodes []*match.Node) ([]bool, error) {
	queries := make([]string, len(nodes))
	for i, n := range nodes {
		queries[i] = tsquery(n, v.text.scope.Marks())
	}
	return v.exist(ctx, queries)
}

// exist reports for each tsquery whether a visible document matches it. Without MATERIALIZED, Postgres would expect an
// early match, and read the whole table for a word that no document has.
func (v visibleWords) exist(ctx context.Context, queries []string) ([]bool, error) {
	var st statement
	visible, err := v.visible(&st, v.client, v.record)
	if err != nil {
		return nil, err
	}
	sql := fmt.Sprintf(`SELECT EXISTS (WITH m AS MATERIALIZED (SELECT FROM %s AND t.%s @@ w.query) SELECT FROM m)
FROM pg_catalog.unnest(%s) WITH ORDINALITY AS w (query, n) ORDER BY w.n`, visible.sql(), v.text.vector, st.list(queries, "tsquery"))
	rows, err := v.client.pool.Query(ctx, sql, st.args...)
	if err != nil {
		return nil, err
	}
	return pgx.CollectRows(rows, pgx.RowTo[bool])
}

// Candidates selects the spellings with the first letter and nearly the length of a typo, and with few letters that it
// lacks. It counts bytes, because the database may have another encoding than its texts; see encoding.go.
func (v visibleWords) Candidates(ctx context.Context, typos []typed.Typo) ([][]typed.Candidate, error) {
	var st statement
	var spellings, firsts, slack []string
	for _, typo := range typos {
		spellings, firsts = append(spellings, terms.SpellingMark+typo.Spelling), append(firsts, terms.SpellingMark+typo.First())
		slack = append(slack, strconv.Itoa(typo.Mistakes*len(typo.First())))
	}
	with, source := "", v.client.dictionary(v.record)
	if v.text.scope.Private {
		visible, err := v.visibleSpellings(&st, firsts)
		if err != nil {
			return nil, err
		}
		with, source = "WITH visible AS MATERIALIZED ("+visible+")\n", "visible"
	}
	rows, err := v.client.pool.Query(ctx, with+fmt.Sprintf(`SELECT w.n, d.word, d.documents
FROM ROWS FROM (unnest(%s), unnest(%s), unnest(%s)) WITH ORDINALITY AS w (spelling, first, slack, n), LATERAL (
  SELECT word, documents FROM %s WHERE word >= w.first AND word < w.first || %s AND abs(octet_length(word) - octet_length(w.spelling)) <= 3 * w.slack
    AND length(translate(word, w.spelling, '')) <= w.slack OFFSET 0) AS d`,
		st.list(spellings, sqlText), st.list(firsts, sqlText), st.list(slack, sqlInteger), source, st.arg("\U0010FFFF")), st.args...)
	if err != nil {
		return nil, err
	}
	candidates := make([][]typed.Candidate, len(typos))
	var n int
	var c typed.Candidate
	_, err = pgx.ForEachRow(rows, []any{&n, &c.Spelling, &c.Documents}, func() error {
		c.Spelling = strings.TrimPrefix(c.Spelling, terms.SpellingMark)
		candidates[n-1] = append(candidates[n-1], c)
		return nil
	})
	if err != nil || v.text.scope.Private {
		return candidates, err
	}
	return v.confirm(ctx, typos, candidates)
}

// visibleSpellings returns a query that has the columns of a dictionary. It reads the visible documents and fields,
// because whether the dictionary has a new word already depends on the documents of others.
func (v visibleWords) visibleSpellings(st *statement, firsts []string) (string, error) {
	visible, err := v.visible(st, v.client, v.record)
	if err != nil {
		return "", err
	}
	marks := v.text.scope.Marks()
	var beginnings []string
	for _, first := range slices.Compact(slices.Sorted(slices.Values(firsts))) {
		for _, mark := range marks {
			beginnings = append(beginnings, quoteLexeme(mark+first)+":*")
		}
	}
	return fmt.Sprintf(`SELECT substr(u.lexeme, strpos(u.lexeme, %[1]s)) COLLATE "C" AS word, count(*) AS documents
FROM (SELECT unnest(tsvector_to_array(t.%[2]s)) FROM %[3]s AND t.%[2]s @@ %[4]s) AS u (lexeme)
WHERE strpos(u.lexeme, %[1]s) > 0 AND split_part(u.lexeme, %[1]s, 1) = ANY (%[5]s) GROUP BY 1`,
		literal(terms.SpellingMark), v.text.vector, visible.sql(), once(st.typed(strings.Join(beginnings, " | "), "tsquery")), st.list(marks, sqlText)), nil
}

// confirm returns those of the best candidates that a visible document has. The dictionary may be outdated.
func (v visibleWords) confirm(ctx context.Context, typos []typed.Typo, candidates [][]typed.Candidate) ([][]typed.Candidate, error) {
	var queries []string
	for i, typo := range typos {
		best := typo.Best(candidates[i])
		candidates[i] = best[:min(len(best), confirmedMax)]
		for _, c := range candidates[i] {
			queries = append(queries, quoteLexeme(terms.SpellingMark+c.Spelling))
		}
	}
	if len(queries) == 0 {
		return candidates, nil
	}
	found, err := v.exist(ctx, queries)
	if err != nil {
		return nil, err
	}
	confirmed := make([][]typed.Candidate, len(typos))
	for i := range candidates {
		for _, c := range candidates[i] {
			if found[0] {
				confirmed[i] = append(confirmed[i], c)
			}
			found = found[1:]
		}
	}
	return confirmed, nil
}
