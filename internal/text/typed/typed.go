// Package typed turns the text that a person typed into a query: with synonyms, an incomplete last word, and
// corrections of typos. The text has no operators.
package typed

import (
	"errors"
	"fmt"
	"slices"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/internal/text/match"
	"github.com/lanternist/lanternist/internal/text/terms"
)

// Limits of a text. They keep its query within the 1,024 clauses that every Elasticsearch accepts.
const (
	bytesMax = 2 << 10
	wordsMax = 128
	termsMax = 400 // with synonyms
)

// shortWordsMax is the length of the texts whose words also get other forms and prefer their own spelling. Among more
// words, one counts too little to be worth that time.
const shortWordsMax = 8

// Step is what an engine is to do with a text.
type Step uint8

// The steps, in the order in which a search tries them.
const (
	AllWords Step = iota // find the documents that have all words
	Correct              // return only the corrections of the words that no document has
	AnyWord              // find the best documents that have any word
)

// Input is a text with all that decides its query, except the language. That is the one of the searched generation.
type Input struct {
	Text string
	// Prefix reports that the last word may be incomplete, unless white space follows it.
	Prefix   bool
	Synonyms *Synonyms // may be nil
	// Corrections has the spellings that replace mistyped ones.
	Corrections map[string]string
	Step        Step
}

// word is a word of the text.
type word struct {
	terms.Word
	incomplete bool
	forms      []*match.Node // other forms and completions
}

func (in *Input) words(analyzer terms.Analyzer) (list []word) {
	for w := range analyzer.Words(in.Text) {
		if correction, ok := in.Corrections[w.Spelling]; ok {
			w.Spelling, w.Term = correction, analyzer.Term(correction)
		}
		list = append(list, word{Word: w})
	}
	table := in.Synonyms.in(analyzer)
	if last, _ := utf8.DecodeLastRuneInString(in.Text); in.Prefix && len(list) > 0 && !unicode.IsSpace(last) {
		w := &list[len(list)-1]
		w.incomplete, w.forms = true, table.completions(w.Word)
	}
	if len(list) <= shortWordsMax {
		addForms(in.Text, list, analyzer, table)
	}
	return list
}

// node returns the condition of the word in any form. A single letter begins too many words to be a prefix.
func (w word) node() *match.Node {
	own := match.Term(w.Term)
	if w.incomplete && utf8.RuneCountInString(w.Spelling) > 1 {
		own = match.Beginning(w.Spelling, w.Term)
	}
	return match.Join(match.Or, append([]*match.Node{own}, w.forms...)...)
}

// isFirstLetter reports whether a person has only begun to type the word. An ideograph or an emoji is a whole word.
func (w word) isFirstLetter() bool {
	r, size := utf8.DecodeRuneInString(w.Spelling)
	return w.incomplete && size == len(w.Spelling) && (unicode.IsLetter(r) || unicode.IsDigit(r)) && !unicode.Is(unicode.Han, r)
}

// Query returns the query of the text, or an error that names the limit which it exceeds.
func (in *Input) Query(analyzer terms.Analyzer) (*match.Query, error) {
	if len(in.Text) > bytesMax {
		return nil, fmt.Errorf("text has %d bytes, at most %d are read", len(in.Text), bytesMax)
	}
	words := in.words(analyzer)
	if len(words) > wordsMax {
		return nil, fmt.Errorf("text has %d words, at most %d are looked for", len(words), wordsMax)
	}
	parts, lastWords := partsOf(words, in.Synonyms.in(analyzer))
	size := 0
	for leaf := range match.Join(match.Or, parts...).Leaves() {
		size += len(leaf.Words)
	}
	if size > termsMax {
		return nil, errTooManyTerms
	}
	q := &match.Query{Parts: parts, Spellings: spellingsOf(words, analyzer)}
	switch n := len(parts); {
	case in.Step == AnyWord:
		q.Match = match.Join(match.Or, parts...)
	case n > 1 && lastWords == 1 && words[len(words)-1].isFirstLetter():
		q.Match = match.Join(match.And, parts[:n-1]...) // the hits of the earlier words stay until the next letter
	default:
		q.Match = match.Join(match.And, parts...)
	}
	return q, nil
}

// spellingsOf returns match.Query.Spellings.
func spellingsOf(words []word, analyzer terms.Analyzer) map[string]string {
	if analyzer.Language() == "" || len(words) > shortWordsMax {
		return nil
	}
	spellings := map[string]string{}
	for _, w := range words {
		spellings[w.Term] = w.Spelling
	}
	return spellings
}

var errTooManyTerms = errors.New("text has too many words with synonyms; shorten it")

// partsOf returns a node for each word, or for each phrase that has synonyms, and the number of words in the last node.
// It leaves out repeated words.
func partsOf(words []word, table *synonymTable) (parts []*match.Node, lastWords int) {
	var seen []string
	for len(words) > 0 {
		n, alternatives := table.longest(words)
		own := make([]*match.Node, n)
		for i := range own {
			own[i] = words[i].node()
		}
		if key := keyOf(words[:n]); !slices.Contains(seen, key) || words[n-1].incomplete {
			seen = append(seen, key)
			parts = append(parts, match.Join(match.Or, append([]*match.Node{match.Join(match.And, own...)}, alternatives...)...))
		}
		words, lastWords = words[n:], n
	}
	return parts, lastWords
}
