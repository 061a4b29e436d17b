package postgres

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/jackc/pgx/v5"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/typed"
	"github.com/lanternist/lanternist/views/words"
)

// visibleWords implements typed.Index for one query.
type visibleWords struct {
	client *Client
	record *record
	*request
}

// Count looks for a frequent word in the first rows of the table, and asks the index only if they have too few matches.
// It uses MATERIALIZED, or Postgres would expect early matches, and read the whole table for a word that no document has.
func (v visibleWords) Count(ctx context.Context, nodes []*match.Node, limit int64) ([]int64, error) {
	known, err := v.client.frequenciesOf(ctx, v.record, match.Join(match.Or, nodes...))
	if err != nil {
		return nil, err
	}
	queries, first := make([]string, len(nodes)), make([]string, len(nodes))
	for i, n := range nodes {
		queries[i], first[i] = v.text.tsquery(n), fmt.Sprint(known.rowsToFind(n, limit))
	}
	var st statement
	visible, err := v.visible(&st, v.client, v.record)
	if err != nil {
		return nil, err
	}
	sql := fmt.Sprintf(`SELECT CASE WHEN EXISTS (SELECT FROM (SELECT * FROM %[1]s LIMIT w.rows) AS t WHERE %[2]s OFFSET %[3]d - 1) THEN %[3]d
  ELSE (WITH m AS MATERIALIZED (SELECT FROM %[1]s WHERE %[2]s) SELECT count(*) FROM (SELECT FROM m LIMIT %[3]d) AS counted) END
FROM ROWS FROM (pg_catalog.unnest(%[4]s), pg_catalog.unnest(%[5]s)) WITH ORDINALITY AS w (query, rows, n) ORDER BY w.n`,
		visible.from, visible.and("t."+v.text.vector+" @@ w.query").where, limit, st.list(queries, "tsquery"), st.list(first, sqlBigint))
	rows, _ := v.client.pool.Query(ctx, sql, st.args...) // CollectRows returns the error
	return pgx.CollectRows(rows, pgx.RowTo[int64])
}

// Candidates selects the spellings with a beginning and nearly the length of a typo, and with few letters that it
// lacks. It counts bytes, because the database may have another encoding than its texts; see encoding.go.
func (v visibleWords) Candidates(ctx context.Context, typos []typed.Typo) ([][]typed.Candidate, error) {
	var spellings, rights, slack, incomplete []string
	for _, typo := range typos {
		spellings, rights = append(spellings, words.SpellingMark+typo.Spelling), append(rights, words.SpellingMark+typo.Right())
		_, letterBytes := utf8.DecodeRuneInString(typo.Spelling)
		slack, incomplete = append(slack, strconv.Itoa(typo.Mistakes*letterBytes)), append(incomplete, strconv.FormatBool(typo.Incomplete))
	}
	var st statement
	source, err := v.spellings(&st, beginningsOf(typos))
	if err != nil {
		return nil, err
	}
	sql := fmt.Sprintf(`WITH d AS MATERIALIZED (%s)
SELECT w.n, d.word, d.documents
FROM ROWS FROM (unnest(%s), unnest(%s), unnest(%s), unnest(%s)) WITH ORDINALITY AS w (spelling, beginning, slack, incomplete, n) JOIN d
  ON starts_with(d.word, w.beginning) AND CASE
    WHEN w.incomplete THEN length(translate(left(d.word, length(w.spelling) - w.slack), w.spelling, '')) <= w.slack
    WHEN abs(octet_length(d.word) - octet_length(w.spelling)) <= 3 * w.slack THEN length(translate(d.word, w.spelling, '')) <= w.slack END`,
		source, st.list(spellings, sqlText), st.list(rights, sqlText), st.list(slack, sqlInteger), st.list(incomplete, "boolean"))
	rows, _ := v.client.pool.Query(ctx, sql, st.args...) // ForEachRow returns the error
	candidates := make([][]typed.Candidate, len(typos))
	var n int
	var c typed.Candidate
	_, err = pgx.ForEachRow(rows, []any{&n, &c.Spelling, &c.Documents}, func() error {
		c.Spelling = strings.TrimPrefix(c.Spelling, words.SpellingMark)
		candidates[n-1] = append(candidates[n-1], c)
		return nil
	})
	return candidates, err
}

// beginningsOf returns the beginnings of typos with words.SpellingMark. None of them begins with another.
func beginningsOf(typos []typed.Typo) (list []string) {
	var all []string
	for _, typo := range typos {
		all = append(all, typo.Beginnings...)
	}
	slices.Sort(all)
	for _, beginning := range all {
		if beginning = words.SpellingMark + beginning; len(list) == 0 || !strings.HasPrefix(beginning, list[len(list)-1]) {
			list = append(list, beginning)
		}
	}
	return list
}

// beginningsAtOnce limits the lexemes of one index scan, whose time grows with their square.
const beginningsAtOnce = 64

// spellings returns a query with the columns of a dictionary, and at least the spellings with some beginnings. A private
// search reads the visible documents and fields, because whether the dictionary has a new word already depends on the
// documents of others.
func (v visibleWords) spellings(st *statement, beginnings []string) (string, error) {
	if !v.text.scope.Private {
		return fmt.Sprintf(`SELECT d.* FROM unnest(%s) AS b (first), LATERAL (
  SELECT word, documents FROM %s WHERE word >= b.first AND word < b.first || %s OFFSET 0) AS d`,
			st.list(beginnings, sqlText), v.client.dictionary(v.record), st.arg("\U0010FFFF")), nil
	}
	visible, err := v.visible(st, v.client, v.record)
	if err != nil {
		return "", err
	}
	marks := v.text.scope.Marks()
	var prefixes, queries []string
	for _, mark := range marks {
		for _, beginning := range beginnings {
			prefixes = append(prefixes, quoteLexeme(mark+beginning)+":*")
		}
	}
	for some := range slices.Chunk(prefixes, beginningsAtOnce) {
		queries = append(queries, strings.Join(some, " | "))
	}
	// Each document is read once. Two hash tables of first characters discard most of its words before they are sorted.
	return fmt.Sprintf(`WITH b AS (SELECT unnest(%[6]s) COLLATE "C" AS first)
SELECT word, count(*) AS documents FROM (
  SELECT lexeme, substr(lexeme, strpos(lexeme, %[1]s)) AS word FROM (
    SELECT unnest(tsvector_to_array(%[2]s)) COLLATE "C" FROM %[7]s WHERE _id IN (
      SELECT m._id FROM unnest(%[4]s) AS q (query), LATERAL (SELECT t._id FROM %[3]s AND t.%[2]s @@ q.query OFFSET 0) AS m)
  ) AS u (lexeme) WHERE lexeme LIKE '%%' || %[1]s || '%%' OFFSET 0) AS s
WHERE CASE WHEN left(word, 2) IN (SELECT left(first, 2) FROM b WHERE length(first) < 4) OR left(word, 4) IN (SELECT left(first, 4) FROM b)
  THEN split_part(lexeme, %[1]s, 1) = ANY (%[5]s) END GROUP BY 1`,
		literal(words.SpellingMark), v.text.vector, visible.sql(), st.list(queries, "tsquery"), st.list(marks, sqlText),
		st.list(beginnings, sqlText), v.client.table(v.record.table)), nil
}
