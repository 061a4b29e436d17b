package postgres

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/query"
	"github.com/lanternist/lanternist/views/words"
)

// textQuery is what a reader searches for, translated for one generation.
type textQuery struct {
	query  string // of type tsquery; "" matches nothing
	vector string // the column that it is compared with
	// ranking is nil if ts_rank scores the documents, where statistics would reveal hidden ones.
	ranking *ranking

	// With a text section:

	match  *match.Node
	parts  []*match.Node
	scope  match.Scope
	marker *match.Marker // nil unless highlights are wanted
	// hasPrefixes reports that the generation stores words.PrefixTokens.
	hasPrefixes bool

	// Without one:

	analyzer analyzer
	keywords bool // some of the searched columns are keywords
	// fields has the beginnings of the lexemes of each searched column. For _words, it has one empty text.
	fields  []string
	lexemes int // in query
	// words and prefixes are what highlights mark, as the index has them.
	words    map[string]bool
	prefixes []string
}

// No lexeme has both letters and a space. So matchNone is a tsquery that no document matches, and all match matchAll.
const (
	matchNone = "'no lexeme'"
	matchAll  = "!" + matchNone
)

// textQuery translates q for a generation without a text section. tree and restriction may be nil. Its error wraps
// query.ErrBadQuery or query.ErrNotPrepared.
func (r *record) textQuery(tree *match.Syntax, restriction *query.Restriction) (*textQuery, error) {
	q := &textQuery{analyzer: r.analyzer(), words: map[string]bool{}, vector: wordsColumn, fields: []string{""}}
	searched, all := r.searchedColumns(restriction)
	q.keywords = slices.ContainsFunc(searched, func(i int) bool { return !r.Columns[i].Text })
	if !all {
		if !r.HasFieldWords {
			return nil, query.ErrNotPrepared
		}
		q.vector, q.fields = fieldWordsColumn, nil
		for _, i := range searched {
			q.fields = append(q.fields, words.FieldMark(i))
		}
	}
	if tree != nil {
		q.query = q.translate(tree, true)
	}
	if !all && q.lexemes > fieldLexemesMax {
		return nil, fmt.Errorf("%w: q is too long for the %d fields of this view that have words; shorten it", query.ErrBadQuery, len(q.fields))
	}
	if restriction == nil {
		q.ranking = &ranking{vector: wordsColumn, terms: slices.Sorted(maps.Keys(q.words))}
		for _, prefix := range q.prefixes {
			q.ranking.bonuses = append(q.ranking.bonuses, []bonus{{quoteLexeme(prefix) + ":*", match.InexactScore}})
		}
	}
	return q, nil
}

// translate returns the tsquery of a node, or "" if the node has nothing to look for. wanted is false below a
// negation: highlights leave out the words there.
func (q *textQuery) translate(n *match.Syntax, wanted bool) string {
	switch n.Kind {
	case match.SyntaxAll:
		return matchAll
	case match.SyntaxNot:
		if operand := q.translate(n.Operands[0], !wanted); operand != "" {
			return "!(" + operand + ")"
		}
		return ""
	case match.SyntaxAnd, match.SyntaxOr:
		var parts []string
		for _, operand := range n.Operands {
			if part := q.translate(operand, wanted); part != "" {
				parts = append(parts, part)
			}
		}
		if n.Kind == match.SyntaxOr {
			return joinLexemes(parts, " | ")
		}
		return joinLexemes(parts, " & ")
	}
	return q.leaf(n, wanted)
}

// leaf returns the tsquery of a term, a phrase or a prefix. Of a prefix with several words, the last one is the prefix.
func (q *textQuery) leaf(n *match.Syntax, wanted bool) string {
	words := slices.Collect(q.analyzer.words(n.Text))
	if len(words) == 0 {
		return q.wordless(n)
	}
	lexemes := make([]string, len(words))
	for i, word := range words {
		lexemes[i] = q.analyzer.lexeme(word.Text)
		if wanted {
			q.words[lexemes[i]] = true
		}
	}
	if n.Kind == match.SyntaxPhrase {
		return q.inAnyField("", lexemes...)
	}
	parts := make([]string, len(words))
	for i, word := range words {
		if n.Kind != match.SyntaxPrefix || i < len(words)-1 {
			parts[i] = q.inAnyField("", lexemes[i])
			continue
		}
		if wanted {
			q.prefixes = append(q.prefixes, word.Text)
		}
		parts[i] = q.inAnyField(":*", word.Text)
		if lexemes[i] != word.Text { // "renamed*" must find "renamed", which is stored as "renam"
			parts[i] = "(" + parts[i] + " | " + q.inAnyField("", lexemes[i]) + ")"
		}
	}
	return joinLexemes(parts, " & ")
}

// inAnyField returns the tsquery of lexemes that follow each other in one of the searched fields. suffix is ":*" for a
// prefix.
func (q *textQuery) inAnyField(suffix string, lexemes ...string) string {
	if q.lexemes += len(q.fields) * len(lexemes); q.vector == fieldWordsColumn && q.lexemes > fieldLexemesMax {
		return "" // textQuery refuses the query
	}
	phrases := make([]string, len(q.fields))
	for i, field := range q.fields {
		parts := make([]string, len(lexemes))
		for j, lexeme := range lexemes {
			parts[j] = quoteLexeme(field+lexeme) + suffix
		}
		phrases[i] = joinLexemes(parts, " <-> ")
	}
	return joinLexemes(phrases, " | ")
}

// wordless returns the tsquery of a leaf without a word. As a term or a phrase, it can only be a keyword.
func (q *textQuery) wordless(n *match.Syntax) string {
	switch {
	case !q.keywords && n.Kind != match.SyntaxPrefix:
		return ""
	case !storesWhole(n.Text):
		return "!" + matchAll
	case n.Kind == match.SyntaxPrefix:
		return q.inAnyField(":*", n.Text)
	}
	return q.inAnyField("", n.Text)
}

func joinLexemes(parts []string, operator string) string {
	if len(parts) > 1 {
		return "(" + strings.Join(parts, operator) + ")"
	}
	return strings.Join(parts, "")
}

var lexemeEscapes = strings.NewReplacer(`'`, `''`, `\`, `\\`)

func quoteLexeme(lexeme string) string {
	return "'" + lexemeEscapes.Replace(cut(lexeme, wordBytesMax)) + "'"
}
