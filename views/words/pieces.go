package words

import (
	"regexp"
	"strings"
)

var piece = regexp.MustCompile(`\d[\d.,]*|\D+`)

// piecesMax keeps hashes from being split.
const piecesMax = 4

// Pieces returns the numbers and the other parts of a spelling such as "250ml", or nil if it is not split. The only
// piece of "c++" is its letter.
func (a Analyzer) Pieces(spelling string) (words []Word) {
	if isSignedLetter(spelling) {
		return []Word{{Spelling: spelling[:1], Term: a.Term(spelling[:1])}}
	}
	if !strings.ContainsAny(spelling, digits) || strings.Trim(spelling, digits) == "" {
		return nil
	}
	pieces := piece.FindAllString(spelling, piecesMax+1)
	if len(pieces) < 2 || len(pieces) > piecesMax {
		return nil
	}
	for _, text := range pieces {
		if text = a.spelling(text); text != "" {
			words = append(words, Word{Spelling: text, Term: a.Term(text)})
		}
	}
	return words
}
