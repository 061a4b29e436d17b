package postgres

import (
	"iter"
	"strings"

	"github.com/lanternist/lanternist/views/words"
)

// analyzer finds the words of a generation's documents, and of its queries. Postgres does not do this, because its
// parser and its locale would find other words in the same text on another server.
type analyzer struct {
	language string
	stem     func(word string) string // nil when words are not stemmed
}

func (r *record) analyzer() analyzer {
	return analyzer{language: r.Language, stem: r.stem}
}

// words returns the words of a text in lower case, not yet stemmed.
func (a analyzer) words(text string) iter.Seq[words.Segment] {
	return func(yield func(words.Segment) bool) {
		for word := range words.SplitPaired(text) {
			word.Text = words.TrimApostrophes(a.language, word.Text)
			if !yield(word) {
				return
			}
		}
	}
}

// lexeme returns the form in which a word is stored.
func (a analyzer) lexeme(word string) string {
	if a.stem == nil {
		return word
	}
	return a.stem(word)
}

// storesWhole reports whether a keyword without any word, such as "€", is stored as one lexeme.
func storesWhole(keyword string) bool {
	return keyword != "" && len(keyword) <= wordBytesMax && !strings.Contains(keyword, "\x00")
}
