package terms

import (
	"regexp"
	"strings"
)

var piece = regexp.MustCompile(`\d[\d.,]*|\D+`)

// piecesMax keeps hashes from being split.
const piecesMax = 4

// Pieces returns the numbers and the other parts of a spelling such as "250ml", or nil if it is not split.
func (a Analyzer) Pieces(spelling string) (words []Word) {
	const digits = "0123456789"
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
