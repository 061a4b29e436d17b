package typed

import (
	"regexp"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// addForms gives words the other forms in which a document may have them: joined with their neighbours, or split.
func addForms(text string, words []word, analyzer terms.Analyzer) {
	cover := func(joined terms.Word) {
		form := word{Word: joined, incomplete: words[len(words)-1].incomplete && joined.To == words[len(words)-1].To}
		for i := range words {
			if w := &words[i]; joined.From <= w.From && w.To <= joined.To {
				w.forms = append(w.forms, form.node())
			}
		}
	}
	for joined := range analyzer.Joined(text) {
		cover(joined)
	}
	for i := range words {
		w := &words[i]
		if pieces := piecesOf(w.Spelling, analyzer); pieces != nil {
			w.forms = append(w.forms, match.Term(pieces...))
		}
		if i > 0 && isNumberAndName(text, words[i-1].Word, w.Word) {
			spelling := words[i-1].Spelling + w.Spelling
			cover(terms.Word{Spelling: spelling, Term: analyzer.Term(spelling), From: words[i-1].From, To: w.To})
		}
	}
}

// isNumberAndName reports whether only a space separates a digit from a letter, as in "256 GB" or "AB 1042".
func isNumberAndName(text string, left, right terms.Word) bool {
	last, _ := utf8.DecodeLastRuneInString(left.Spelling)
	first, _ := utf8.DecodeRuneInString(right.Spelling)
	return left.To+1 == right.From && text[left.To] == ' ' &&
		(unicode.IsDigit(last) && unicode.IsLetter(first) || unicode.IsLetter(last) && unicode.IsDigit(first))
}

var piece = regexp.MustCompile(`\d[\d.,]*|\D+`)

// piecesMax keeps hashes from being split.
const piecesMax = 4

// piecesOf returns the terms of the numbers and the letters in a spelling such as "250ml", or nil if it is not split.
func piecesOf(spelling string, analyzer terms.Analyzer) []string {
	pieces := piece.FindAllString(spelling, piecesMax+1)
	if len(pieces) < 2 || len(pieces) > piecesMax {
		return nil
	}
	for i, text := range pieces {
		pieces[i] = analyzer.Term(text)
	}
	return pieces
}
