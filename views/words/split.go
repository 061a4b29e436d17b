package words

import (
	"iter"
	"strings"
)

// split is SplitPaired, but also splits a word such as "Dr.Martens" at its full stops, colons and underscores. A
// number such as 3.14 stays whole, and so does "C++".
func (a Analyzer) split(text string) iter.Seq[Segment] {
	return func(visit func(Segment) bool) {
		yield := func(word Segment) bool {
			word.Text = unify(word.Text) // here, so that all digits are joined and grouped alike
			return word.Text == "" || visit(word)
		}
		for word := range SplitPaired(text) {
			from := word.From
			for at := from; at < word.To; at++ {
				if !separates(text, at) {
					continue
				}
				if from < at && !yield(Segment{Text: strings.ToLower(text[from:at]), From: from, To: at}) {
					return
				}
				from = at + 1
			}
			if from > word.From {
				word.Text, word.From = strings.ToLower(text[from:word.To]), from
			}
			if signed, ok := withSigns(text, word); ok && isSignedLetter(signed.Text) {
				word = signed
			}
			if !yield(word) {
				return
			}
		}
	}
}

// separates reports whether a byte inside a word separates two parts of it.
func separates(text string, at int) bool {
	return text[at] == '_' || text[at] == ':' || text[at] == '.' && (at == 0 || text[at-1] < '0' || text[at-1] > '9')
}
