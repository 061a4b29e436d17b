package typed

import (
	"regexp"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// addForms gives words the other forms in which a document may have them: joined with their neighbours, or split.
func addForms(text string, split []word, analyzer words.Analyzer, table *synonymTable) {
	cover := func(joined words.Word) {
		form := word{Word: joined, forms: table.alternatives[joined.Term]}
		form.incomplete = split[len(split)-1].incomplete && joined.To == split[len(split)-1].To
		for i := range split {
			if w := &split[i]; joined.From <= w.From && w.To <= joined.To {
				w.forms = append(w.forms, form.node())
			}
		}
	}
	for joined := range analyzer.Joined(text) {
		cover(joined)
	}
	for i := range split {
		w := &split[i]
		w.forms = append(w.forms, splitForm(*w, analyzer), groupedForm(*w, analyzer))
		if i == 0 || !mayJoin(text, split[i-1].Word, w.Word) {
			continue
		}
		left := &split[i-1]
		spelling := left.Spelling + w.Spelling
		switch term := analyzer.Term(spelling); {
		case term != left.Term:
			cover(words.Word{Spelling: spelling, Term: term, From: left.From, To: w.To})
			w.respaced = append(w.respaced, spelling)
		case utf8.RuneCountInString(w.Spelling) > 1: // an ending; by its term, "vitamin e" would find every vitamin
			joined := &match.Node{Kind: match.Prefix, Words: []string{spelling}}
			left.forms, w.forms = append(left.forms, joined), append(w.forms, joined)
		}
	}
}

// addParts lets words match inside the longer words of the fields that have parts.
func addParts(words []word, analyzer words.Analyzer) {
	for i := range words {
		if part, fields := analyzer.Part(words[i].Spelling); fields != nil {
			words[i].forms = append(words[i].forms, &match.Node{Kind: match.Part, Words: []string{part}, Fields: fields})
		}
	}
}

// mayJoin reports whether only a space separates two words that may be one, as in "tooth brush" or "256 GB". Two numbers
// would become another one.
func mayJoin(text string, left, right words.Word) bool {
	last, _ := utf8.DecodeLastRuneInString(left.Spelling)
	first, _ := utf8.DecodeRuneInString(right.Spelling)
	return left.To+1 == right.From && text[left.To] == ' ' && (unicode.IsLetter(last) || unicode.IsLetter(first))
}

// splitForm returns the phrase of a word's pieces, or nil. The last piece of an incomplete word is treated like a last
// word, unless a single character precedes it: "a4" would find every "a".
func splitForm(w word, analyzer words.Analyzer) *match.Node {
	pieces := analyzer.Pieces(w.Spelling)
	if len(pieces) < 2 {
		return nil
	}
	list := make([]string, len(pieces))
	for i, piece := range pieces {
		list[i] = piece.Term
	}
	last := word{Word: pieces[len(pieces)-1], incomplete: true}
	if !w.incomplete || len(w.Spelling)-len(last.Spelling) < 2 {
		return match.Alternative(list...)
	}
	first := match.Alternative(list[:len(list)-1]...)
	if first.Share = 1 / float64(len(list)); last.isOptional() {
		return match.Join(match.Or, match.Alternative(list...), first)
	}
	return match.Join(match.Or, match.Alternative(list...), match.Join(match.And, first, &match.Node{Kind: match.Prefix, Words: []string{last.Spelling}}))
}

// thousandsAndUnit matches a spelling such as "20000mah".
var thousandsAndUnit = regexp.MustCompile(`^([1-9]\d{0,2})(\d{3})(\pL+)$`)

// groupedForm returns the phrase that finds "20,000 mAh" for such a spelling, or nil. A document also has the number
// without its separator, but not beside the unit.
func groupedForm(w word, analyzer words.Analyzer) *match.Node {
	parts := thousandsAndUnit.FindStringSubmatch(w.Spelling)
	if parts == nil {
		return nil
	}
	return match.Alternative(analyzer.Terms(parts[1] + "," + parts[2] + " " + parts[3])...)
}
