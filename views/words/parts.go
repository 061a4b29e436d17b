package words

import (
	"iter"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// A field that a view lists in contains is also found by parts. The filter ~ compares the results of Fold. A typed text
// looks for parts of words: each ending of a word is a token, so a part is the beginning of such a token.

// Fold returns a text as the filter ~ compares it: like a spelling, but with its spaces and signs. It has no U+0000.
func Fold(text string) string {
	if text = strings.ReplaceAll(text, "\x00", ""); isASCII(text) {
		return strings.ToLower(text)
	}
	return foldScripts(plainForm(unify(text), func(r rune) bool { return unicode.In(r, unicode.Cf, unicode.Variation_Selector) }))
}

// The shortest part that an index finds has three characters, or two in a script such as Japanese.
const (
	partCharactersMin = 3
	partBytesMin      = 6
)

// ShortestParts returns the shortest part that begins at each character of a text, with its offset in bytes. A text has
// all those of any text that it contains.
func ShortestParts(text string) iter.Seq2[int, string] {
	return func(yield func(int, string) bool) {
		for from := range text {
			to := from
			for n := 0; n < partCharactersMin && to-from < partBytesMin; n++ {
				if to == len(text) {
					return
				}
				_, size := utf8.DecodeRuneInString(text[to:])
				to += size
			}
			if !yield(from, text[from:to]) {
				return
			}
		}
	}
}

// PartMark precedes the endings of the words in a field with Field.Parts. They are stored by field, as names are.
const PartMark = "%"

// Part returns what the tokens that contain a spelling begin with, after PartMark. It also returns the indexes of the
// fields with such tokens, or none if the spelling is too short.
func (a Analyzer) Part(spelling string) (part string, fields []int) {
	if len(spelling) < partBytesMin && utf8.RuneCountInString(spelling) < partCharactersMin {
		return "", nil
	}
	return inToken(spelling), a.partFields
}

// PartTokens returns the index and the distinct tokens of each field with Field.Parts, for the result of Reader.Read.
func (s *Settings) PartTokens(values []Value) iter.Seq2[int, []string] {
	return func(yield func(int, []string) bool) {
		for field := range s.Fields {
			if !s.Fields[field].Parts {
				continue
			}
			var tokens []string
			for _, v := range values {
				if v.Field == field && !v.Derived {
					tokens = appendEndings(tokens, v.Words)
				}
			}
			if slices.Sort(tokens); len(tokens) > 0 && !yield(field, slices.Compact(tokens)) {
				return
			}
		}
	}
}

func appendEndings(tokens []string, words []*Forms) []string {
	for _, forms := range words {
		spelling := forms.Spelled[len(SpellingMark):]
		for from := range ShortestParts(spelling) {
			tokens = append(tokens, PartMark+inToken(spelling[from:]))
		}
	}
	return tokens
}
