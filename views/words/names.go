package words

import (
	"iter"
	"slices"
	"strconv"
	"strings"
)

// Some fields also have tokens for the order and the number of their words. Only scores use them. They
// need no positions, so an index answers them alone, also for an incomplete word.

// Limits of names.
const (
	nameFieldsMax = 8
	nameValuesMax = 64 // of one field in a document
	nameWordsMax  = 32 // of one value
	nameBytesMax  = 48 // of a word in a token
	// LengthMax is the greatest number of words that has a LengthToken.
	LengthMax = 12
)

// HasNames reports whether the field with index i has the tokens of names. If all weights are equal, any field may be the
// one that names a document.
func (s *Settings) HasNames(i int) bool {
	return i < nameFieldsMax && (s.IsWeighted(i) || !s.IsWeighted(0))
}

// LongToken is the only token of a field that has too many words or values to be a name.
const LongToken = "|long"

// LengthToken returns the token of a field whose values together have n words.
func LengthToken(n int) string { return "|" + strconv.Itoa(n) }

const firstMark = "^"

// FirstToken returns the token of a value that begins with a term or a spelling.
func FirstToken(word string) string { return firstMark + inToken(word) }

// PairToken returns the token of a value in which a term or a spelling follows a term.
func PairToken(term, next string) string { return "~" + inToken(term) + "~" + inToken(next) }

// LastToken returns the token of a value of n words that ends with a term.
func LastToken(n int, term string) string { return "$" + strconv.Itoa(n) + "$" + inToken(term) }

func inToken(word string) string {
	if len(word) <= nameBytesMax {
		return word
	}
	return strings.ToValidUTF8(word[:nameBytesMax], "")
}

// NameTokens returns the index and the tokens of each field with names, for the result of Reader.Read. Tokens may repeat.
func (s *Settings) NameTokens(values []Value) iter.Seq2[int, []string] {
	return func(yield func(int, []string) bool) {
		for rest := values; len(rest) > 0 && s.HasNames(rest[0].Field); {
			field := rest[0].Field
			end := slices.IndexFunc(rest, func(v Value) bool { return v.Field != field })
			if end < 0 {
				end = len(rest)
			}
			if !yield(field, nameTokens(rest[:end])) {
				return
			}
			rest = rest[end:]
		}
	}
}

// nameTokens returns the tokens of the values of one field.
func nameTokens(values []Value) (tokens []string) {
	names, length := 0, 0
	for _, v := range values {
		if v.Derived {
			continue
		}
		n := len(v.Words)
		if names, length = names+1, length+n; names > nameValuesMax || n > nameWordsMax {
			return []string{LongToken}
		}
		tokens = appendOrder(tokens, v.Words)
		for _, words := range v.spelledOut {
			tokens = appendOrder(tokens, words)
		}
	}
	if length <= LengthMax {
		tokens = append(tokens, LengthToken(length))
	}
	return tokens
}

// appendOrder appends the tokens for the order of a value's words.
func appendOrder(tokens []string, words []*Forms) []string {
	for i, forms := range words {
		for _, word := range forms.inNames() {
			if i == 0 {
				tokens = append(tokens, FirstToken(word))
			} else {
				tokens = append(tokens, PairToken(words[i-1].Term, word))
			}
		}
	}
	return append(tokens, LastToken(len(words), words[len(words)-1].Term))
}

// inNames returns the term and the spellings of a word.
func (f *Forms) inNames() []string {
	words := []string{f.Term, f.Spelled[len(SpellingMark):]}
	for _, variant := range f.variants {
		if variant.Spelled != f.Spelled {
			words = append(words, variant.Spelled[len(SpellingMark):])
		}
	}
	return slices.Compact(words)
}
