package postgres

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lanternist/lanternist/internal/query"
	"github.com/lanternist/lanternist/internal/text/highlight"
	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// matchNone is a tsquery that no document matches.
const matchNone = "!" + matchAll

// termsQuery translates q or text for a generation with a text section. It returns nil if the query has neither.
func (r *record) termsQuery(p *query.Plan) (*textQuery, error) {
	words, scope := p.Words, p.Scope
	switch {
	case words == nil:
		return nil, nil
	case scope.Private && !r.hasFieldWords():
		return nil, query.ErrNotPrepared
	}
	lexemes := 0
	for leaf := range words.Match.Leaves() {
		lexemes += len(leaf.Words) * len(scope.Fields)
	}
	if scope.Private && lexemes > fieldLexemesMax {
		return nil, fmt.Errorf("%w: q or text is too long for the %d fields of this view that have words; shorten it", query.ErrBadQuery, len(scope.Fields))
	}
	q := &textQuery{query: tsquery(words.Match, scope.Marks()), vector: wordsColumn, parts: words.Parts, scope: scope, ranking: rankingOf(words, scope)}
	if !scope.IsWhole() {
		q.vector = fieldWordsColumn
	}
	if p.Query.Highlight {
		q.marker = highlight.NewMarker(words, scope)
	}
	return q, nil
}

// rankingOf returns the score that package match describes.
func rankingOf(words *match.Query, scope match.Scope) *ranking {
	if scope.Private {
		r := &ranking{vector: fieldWordsColumn}
		for _, part := range words.Parts {
			var choices []bonus
			for _, level := range scope.Levels() {
				choices = append(choices, bonus{tsquery(part, level.Marks), float64(level.Weight)})
			}
			r.bonuses = append(r.bonuses, choices)
		}
		for _, spelling := range slices.Sorted(maps.Values(words.Spellings)) {
			tokens := scope.SpelledInFields(spelling)
			for i, token := range tokens {
				tokens[i] = quoteLexeme(token)
			}
			r.bonuses = append(r.bonuses, []bonus{{joinLexemes(tokens, " | "), match.SpellingShare}})
		}
		return r
	}
	r := &ranking{vector: wordsColumn, terms: words.Terms(), shares: words.Shares(), spellings: words.Spellings}
	for _, leaf := range words.Inexact() {
		choices := []bonus{
			{quoteLexeme(terms.WeightMark+leaf.Words[0]) + ":*", match.InexactScore + match.WeightedScore},
			{quoteLexeme(terms.SpellingMark+leaf.Words[0]) + ":*", match.InexactScore},
		}
		r.bonuses = append(r.bonuses, choices)
	}
	return r
}

// tsquery translates a node for the lexemes that begin with one of the marks; see match.Scope.Marks.
func tsquery(n *match.Node, marks []string) string {
	if n == nil {
		return matchNone
	}
	var parts []string
	for _, operand := range n.Operands {
		parts = append(parts, tsquery(operand, marks))
	}
	switch n.Kind {
	case match.All:
		return matchAll
	case match.Not:
		return "!(" + parts[0] + ")"
	case match.And:
		return joinLexemes(parts, " & ")
	case match.Or:
		return joinLexemes(parts, " | ")
	}
	for _, mark := range marks {
		if n.Kind == match.Prefix {
			parts = append(parts, quoteLexeme(mark+terms.SpellingMark+n.Words[0])+":*")
			continue
		}
		phrase := make([]string, len(n.Words))
		for i, term := range n.Words {
			phrase[i] = quoteLexeme(mark + term)
		}
		parts = append(parts, joinLexemes(phrase, " <-> "))
	}
	return joinLexemes(parts, " | ")
}
