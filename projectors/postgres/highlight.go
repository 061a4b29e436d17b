package postgres

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// matches reports whether a word of a document is one that was searched for.
func (q *textQuery) matches(word string) bool {
	if q.words[q.analyzer.lexeme(word)] {
		return true
	}
	if slices.ContainsFunc(words.Characters(word), func(character string) bool { return q.words[character] }) {
		return true
	}
	return slices.ContainsFunc(q.prefixes, func(prefix string) bool { return strings.HasPrefix(word, prefix) })
}

// spans returns the places of the matches in a text.
func (q *textQuery) spans(text string) (found []match.Span) {
	for word := range q.analyzer.words(text) {
		if q.matches(word.Text) {
			found = append(found, match.Span{From: word.From, To: word.To})
		}
	}
	return found
}
