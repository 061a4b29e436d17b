package postgres

import (
	"fmt"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// termsQuery translates q or text for a generation with a text section. It returns nil if the query has neither.
func (r *record) termsQuery(p *query.Plan) (*textQuery, error) {
	words, scope := p.Words, p.Scope
	switch {
	case words == nil:
		return nil, nil
	case scope.Private && !r.HasFieldWords:
		return nil, query.ErrNotPrepared
	}
	lexemes := 0
	for leaf := range words.Match.Leaves() {
		lexemes += len(leaf.Words) * len(scope.Fields)
	}
	if (scope.Private || !scope.IsWhole()) && lexemes > fieldLexemesMax {
		return nil, fmt.Errorf("%w: q or text is too long for the %d fields of this view that have words; shorten it", query.ErrBadQuery, len(scope.Fields))
	}
	q := &textQuery{vector: wordsColumn, match: words.Match, parts: words.Parts, scope: scope, hasPrefixes: r.Format >= prefixesFormat}
	if !scope.IsWhole() && scope.Private {
		q.vector = fieldWordsColumn
	}
	q.query, q.ranking = q.tsquery(words.Match), q.rankingOf(p.Score())
	if p.Query.Highlight {
		q.marker = match.NewMarker(words, scope)
	}
	return q, nil
}

// rankingOf translates a score.
func (q *textQuery) rankingOf(score *match.Score) *ranking {
	r := &ranking{vector: q.vector, terms: score.Terms, shares: score.Shares, spellings: score.Spellings, labelled: true}
	if q.scope.Private {
		r.vector = fieldWordsColumn
	}
	r.bonuses = q.bonusesOf(r.vector, score.Choices)
	for _, n := range score.Names {
		r.names = append(r.names, rankedName{n, q.inFields(r.vector, n.If, n.Fields), q.bonusesOf(r.vector, n.Choices)})
	}
	if !q.scope.IsWhole() {
		for _, term := range r.terms {
			r.inScope = append(r.inScope, q.tsquery(match.Term(term)))
		}
	}
	return r
}

func (q *textQuery) bonusesOf(vector string, choices []match.Choice) [][]bonus {
	lists := make([][]bonus, len(choices))
	for i, choice := range choices {
		for _, b := range choice {
			lists[i] = append(lists[i], bonus{q.inFields(vector, b.If, b.Fields), b.Points})
		}
	}
	return lists
}

// tsquery translates a node for the fields of the scope, in the column q.vector.
func (q *textQuery) tsquery(n *match.Node) string { return q.inFields(q.vector, n, q.scope.Chosen()) }

// inFields translates a node for some fields in a column. nil stands for all fields.
func (q *textQuery) inFields(vector string, n *match.Node, fields []int) string {
	if n == nil {
		return matchNone
	}
	var parts []string
	for _, operand := range n.Operands {
		parts = append(parts, q.inFields(vector, operand, fields))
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
	if n.Kind == match.Part {
		if fields = n.PartFields(fields); len(fields) == 0 {
			return matchNone
		}
	}
	if fields == nil {
		return q.lexemesOf(n, "", "")
	}
	labels := ""
	for _, field := range fields {
		switch own := labelOf(q.scope.Settings, field); {
		case vector == fieldWordsColumn:
			parts = append(parts, q.lexemesOf(n, words.FieldMark(field), ""))
		case own == sharedLabel || n.Kind == match.Token || n.Kind == match.TokenPrefix || n.Kind == match.Part:
			parts = append(parts, q.lexemesOf(n, ownMark(field), ""))
		default:
			labels += own.letter()
		}
	}
	if labels != "" {
		parts = append(parts, q.lexemesOf(n, "", labels))
	}
	return joinLexemes(parts, " | ")
}

// lexemesOf translates a leaf for the lexemes with a mark and one of some labels. Both may be "".
func (q *textQuery) lexemesOf(n *match.Node, mark, labels string) string {
	suffix := ""
	if n.Kind == match.Prefix || n.Kind == match.TokenPrefix || n.Kind == match.Part {
		if token, whole := words.PrefixToken(n.Mark() + n.Words[0]); whole && q.hasPrefixes && labels == "" {
			return quoteLexeme(mark + token)
		}
		suffix = ":*"
	} else if labels != "" {
		suffix = ":"
	}
	phrase := make([]string, len(n.Words))
	for i, word := range n.Words {
		phrase[i] = quoteLexeme(mark+n.Mark()+word) + suffix + labels
	}
	return joinLexemes(phrase, " <-> ")
}
