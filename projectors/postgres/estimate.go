package postgres

import (
	"context"
	"fmt"
	"math"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// estimateMatches returns the number of documents in the dictionary, and about how many of them match the words at most.
func (q *request) estimateMatches(ctx context.Context, c *Client, r *record) (documents, most float64, err error) {
	counts := q.text.ranking.documents
	if counts == nil {
		entries := []string{entryDocuments}
		for leaf := range q.text.match.Leaves() {
			entries = append(entries, leaf.Words[0])
		}
		if counts, err = c.lookUp(ctx, r, entries); err != nil {
			return 0, 0, err
		}
	}
	documents = float64(counts[entryDocuments])
	most = min(documents, mostMatches(q.text.match, counts, documents))
	if most < sampledMin || mostMatches(q.text.match, counts, 0) >= sampledMin {
		return documents, most, nil
	}
	var prefixes []string
	for leaf := range q.text.match.Leaves() {
		if leaf.Kind != match.Prefix {
			continue
		}
		if word := leaf.Words[0]; len(word) <= 2 || strings.ContainsAny(word, "0123456789") {
			return documents, most, nil // the dictionary lacks such spellings
		}
		prefixes = append(prefixes, storable(words.SpellingMark+leaf.Words[0]))
	}
	var begun float64
	err = c.pool.QueryRow(ctx, fmt.Sprintf(`SELECT coalesce(max((SELECT sum(documents) FROM %s WHERE word >= p AND word < p || $2)), 0)::float8
FROM unnest($1::text[]) AS p`, c.dictionary(r)), prefixes, "\U0010FFFF").Scan(&begun)
	return documents, mostMatches(q.text.match, counts, begun), err
}

// mostMatches returns how many documents can match a node of a typed text. begun is that number for each prefix.
func mostMatches(n *match.Node, counts map[string]int64, begun float64) float64 {
	switch {
	case n == nil, n.Kind == match.Part: // a sample only helps to find names, which parts are not
		return 0
	case n.Kind == match.Terms:
		return float64(counts[n.Words[0]])
	case n.Kind == match.Prefix:
		return begun
	}
	least, sum := math.Inf(1), 0.0
	for _, operand := range n.Operands {
		one := mostMatches(operand, counts, begun)
		least, sum = min(least, one), sum+one
	}
	if n.Kind == match.Or {
		return sum
	}
	return least
}
