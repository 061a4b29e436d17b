package typed

import (
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// addVariants gives a word the forms that follow from how it is written in the text; see words.Variants.
func (w *word) addVariants(text string, analyzer words.Analyzer, table *synonymTable, words int) {
	variants := analyzer.Variants(text[w.From:w.To])
	for _, same := range variants.Same[:min(len(variants.Same), max(2, termsMax/words-1))] { // a long text must fit
		lacksEnd := slices.Contains(variants.Bases, same) && !strings.HasSuffix(w.Spelling, same.Spelling)
		form := word{Word: same, incomplete: w.incomplete && same.Spelling != w.Spelling && !lacksEnd}
		if lacksEnd { // so that the typed word comes first
			w.forms = append(w.forms, scaled(form.node(), rarerShare))
		} else {
			w.forms = append(w.forms, form.node())
		}
	}
	for _, base := range variants.Bases {
		for _, synonym := range table.alternatives[base.Term] {
			w.forms = append(w.forms, scaled(synonym, rarerShare))
		}
	}
	if w.incomplete && variants.Keys != "" {
		w.forms = append(w.forms, &match.Node{Kind: match.Prefix, Words: []string{variants.Keys}})
	}
}

// isSyllable reports whether the word is one Korean syllable, which has several letters.
func (w word) isSyllable() bool {
	r, size := utf8.DecodeRuneInString(w.Spelling)
	return size == len(w.Spelling) && r >= '가' && r <= '힣'
}

// pairedWordsMax is the length of the texts whose ideographs count as pairs. Two of them make a usual word.
const pairedWordsMax = 2 * shortWordsMax

// pairsOf returns for each word the node of its pair with the word before, or nil. One more nil follows.
func pairsOf(words []word, analyzer words.Analyzer) []*match.Node {
	pairs := make([]*match.Node, len(words)+1)
	for i := 1; i < len(words) && len(words) <= pairedWordsMax; i++ {
		if term := analyzer.Pair(words[i-1].Word, words[i].Word); term != "" {
			pairs[i] = match.Term(term)
		}
	}
	return pairs
}

// allOf returns the condition that a document has all words. An ideograph must be beside one of its typed neighbours,
// and not beside both, because the text does not show where its words end.
func (in *Input) allOf(words []word, analyzer words.Analyzer) *match.Node {
	words, pairs := slices.Clone(words), pairsOf(words, analyzer)
	for i := range words {
		words[i].pairs = match.Join(match.Or, pairs[i], pairs[i+1])
	}
	_, needed := partsOf(words, in.Synonyms.in(analyzer))
	return match.Join(match.And, needed...)
}

// extras returns the parts that only count for the score: pairs of ideographs, and words with their accents or signs.
func (in *Input) extras(words []word, analyzer words.Analyzer) []*match.Node {
	extras := slices.DeleteFunc(pairsOf(words, analyzer), func(pair *match.Node) bool { return pair == nil })
	if len(words) > shortWordsMax {
		return extras
	}
	for _, w := range words {
		for _, term := range analyzer.Variants(in.Text[w.From:w.To]).Accented {
			extras = append(extras, match.Term(term))
		}
	}
	for joined := range analyzer.Joined(in.Text) {
		if strings.ContainsAny(joined.Spelling, "+#") {
			extras = append(extras, match.Term(joined.Term))
		}
	}
	return extras
}
