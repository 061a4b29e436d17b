package postgres

import (
	"iter"
	"strings"
	"unicode"

	"github.com/clipperhouse/uax29/v2/words"

	"github.com/lanternist/lanternist/internal/text/analysis"
	"github.com/lanternist/lanternist/internal/text/stem"
)

// analyzer finds the words of a generation's documents, and of its queries. Postgres does not do this, because its
// parser and its locale would find other words in the same text on another server.
type analyzer struct {
	format   int
	language string
	stem     func(word string) string // nil when words are not stemmed
}

func (r *record) analyzer() analyzer {
	return analyzer{format: r.Format, language: r.Language, stem: r.stem}
}

// words returns the words of a text in lower case, not yet stemmed.
func (a analyzer) words(text string) iter.Seq[analysis.Word] {
	return func(yield func(analysis.Word) bool) {
		if a.format == firstFormat {
			firstFormatWords(text, yield)
			return
		}
		for word := range analysis.Paired(text) {
			word.Text = stem.TrimApostrophes(a.language, word.Text)
			if !yield(word) {
				return
			}
		}
	}
}

// characters returns analysis.Characters, which the first format does not store.
func (a analyzer) characters(word string) []string {
	if a.format == firstFormat {
		return nil
	}
	return analysis.Characters(word)
}

// firstFormatWords visits the words that the first format stores: the segments between Unicode's word boundaries that
// have a letter or a digit. Emoji are not among them.
func firstFormatWords(text string, yield func(analysis.Word) bool) {
	isLetterOrDigit := func(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
	for it := words.FromString(text); it.Next(); {
		segment := it.Value()
		if !strings.ContainsFunc(segment, isLetterOrDigit) {
			continue
		}
		if !yield(analysis.Word{Text: strings.ToLower(strings.TrimPrefix(segment, "\x00")), From: it.Start(), To: it.End()}) {
			return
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
func (a analyzer) storesWhole(keyword string) bool {
	return a.format != firstFormat && keyword != "" && len(keyword) <= wordBytesMax && !strings.Contains(keyword, "\x00")
}
