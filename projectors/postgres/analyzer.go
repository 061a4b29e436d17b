package postgres

import (
	"iter"
	"strings"
	"unicode"
	"unicode/utf8"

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
		runEnd := -1 // of the last run of an unspaced script
		for word := range analysis.Words(text) {
			if !analysis.IsUnspaced(word.Text) {
				word.Text = stem.TrimApostrophes(a.language, word.Text)
				if !yield(word) {
					return
				}
				continue
			}
			if word.From == runEnd { // a long run was cut here, and the pair across the cut belongs to it
				_, size := utf8.DecodeLastRuneInString(text[:runEnd])
				word.From -= size
			}
			runEnd = word.To
			if !pairs(text, word.From, word.To, yield) {
				return
			}
		}
	}
}

// pairs visits the overlapping pairs of characters in a run of Thai or a similar script, or its only character. These
// scripts have no spaces between words, so any part of a run must find it. pairs reports false if yield does.
func pairs(text string, from, to int, yield func(analysis.Word) bool) bool {
	for {
		_, first := utf8.DecodeRuneInString(text[from:to])
		_, second := utf8.DecodeRuneInString(text[from+first : to])
		end := from + first + second
		if !yield(analysis.Word{Text: text[from:end], From: from, To: end}) {
			return false
		}
		if end == to {
			return true
		}
		from += first
	}
}

// characters returns the characters of a pair, which are stored too, so that each finds the run. It returns nil for
// any other word.
func (a analyzer) characters(word string) []string {
	if a.format == firstFormat || !analysis.IsUnspaced(word) {
		return nil
	}
	return strings.Split(word, "")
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
