// Package typed turns the text that a person typed into a query: with synonyms, an incomplete last word,
// corrections of typos, and words that are left out. The text has no operators.
package typed

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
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

// The steps.
const (
	AllWords Step = iota // find the documents that have all words which the reading needs
	Correct              // return only the reading
	AnyWord              // find the best documents that have any word
)

// Input is a text with all that decides its query, except the language. That is the one of the searched generation.
type Input struct {
	Text string
	// Prefix reports that the last word may be incomplete, unless white space follows it.
	Prefix   bool
	Synonyms *Synonyms // may be nil
	Reading  Reading
	// Found reports that a document is known to match the text as typed. It saves the step Correct some work.
	Found bool
	Step  Step
}

// word is a word of the text.
type word struct {
	words.Word
	incomplete bool
	forms      []*match.Node // other forms and completions
	respaced   []string      // the spellings of the forms that differ only by a space
	pairs      *match.Node   // requires a typed neighbour beside this ideograph; see Input.allOf
}

// typedWords returns the words without corrections and other forms.
func (in *Input) typedWords(analyzer words.Analyzer) (list []word) {
	for w := range analyzer.Words(in.Text) {
		list = append(list, word{Word: w})
	}
	if last, _ := utf8.DecodeLastRuneInString(in.Text); in.Prefix && len(list) > 0 && !unicode.IsSpace(last) {
		list[len(list)-1].incomplete = true
	}
	return list
}

func (in *Input) words(analyzer words.Analyzer) []word {
	list, table := in.typedWords(analyzer), in.Synonyms.in(analyzer)
	for i := range list {
		w := &list[i]
		w.addVariants(in.Text, analyzer, table, len(list))
		if d, ok := in.Reading.doubtAt(i); ok {
			w.correct(d, analyzer, table)
		}
		if w.incomplete {
			w.forms = append(w.forms, table.completions(w.Word)...)
		}
	}
	if len(list) > 0 && len(list) <= shortWordsMax {
		addForms(in.Text, list, analyzer, table)
		addParts(list, analyzer)
	}
	return list
}

// node returns the condition of the word in any form.
func (w word) node() *match.Node {
	own := match.Term(w.Term)
	if w.isFirstLetter() || w.incomplete && (utf8.RuneCountInString(w.Spelling) > 1 || w.isSyllable()) {
		own = match.Beginning(w.Spelling, w.Term)
	}
	return match.Join(match.Or, append([]*match.Node{match.Join(match.And, own, w.pairs)}, w.forms...)...)
}

// isFirstLetter reports whether a person has only begun to type the word. An ideograph or an emoji is a whole word.
func (w word) isFirstLetter() bool {
	r, size := utf8.DecodeRuneInString(w.Spelling)
	return w.incomplete && size == len(w.Spelling) && (unicode.IsLetter(r) || unicode.IsDigit(r)) && !unicode.Is(unicode.Han, r) && !w.isSyllable()
}

// isOptional reports whether a match may lack the word if others precede it. A digit is needed, because it is often
// complete, as in "nova 7".
func (w word) isOptional() bool {
	return w.isFirstLetter() && !strings.ContainsFunc(w.Spelling, unicode.IsDigit)
}

// Query returns the query of the text, or an error that names the limit which it exceeds.
func (in *Input) Query(analyzer words.Analyzer) (*match.Query, error) {
	if len(in.Text) > bytesMax {
		return nil, fmt.Errorf("text has %d bytes, at most %d are read", len(in.Text), bytesMax)
	}
	words := in.words(analyzer)
	if len(words) > wordsMax {
		return nil, fmt.Errorf("text has %d words, at most %d are looked for", len(words), wordsMax)
	}
	parts, needed := partsOf(words, in.Synonyms.in(analyzer))
	q := &match.Query{Parts: parts, Spellings: spellingsOf(words, analyzer)}
	switch {
	case in.Step == AnyWord:
		q.Match = match.Join(match.Or, needed...)
	case in.Reading.IsPartial():
		q.Match = match.Join(match.Or, nodesOf(in.Reading.Groups, needed)...)
		if len(words) <= keywordsMax { // no match has the other parts, unlike the frequent words of a sentence
			q.Parts = append(partsAt(slices.Concat(in.Reading.Groups...), needed), parts[len(needed):]...)
		}
	default:
		q.Match = in.allOf(words, analyzer)
	}
	if max(sizeOf(parts...), sizeOf(q.Match)) > termsMax {
		return nil, errTooManyTerms
	}
	extras := in.extras(words, analyzer)
	q.Parts, q.Extras = slices.Concat(q.Parts, extras), len(extras)
	return q, nil
}

// sizeOf returns the number of words in some nodes.
func sizeOf(nodes ...*match.Node) (size int) {
	for leaf := range match.Join(match.Or, nodes...).Leaves() {
		size += len(leaf.Words)
	}
	return size
}

// spellingsOf returns match.Query.Spellings.
func spellingsOf(words []word, analyzer words.Analyzer) map[string]string {
	if analyzer.Language() == "" || len(words) > shortWordsMax {
		return nil
	}
	spellings := map[string]string{}
	for _, w := range words {
		for _, spelling := range w.respaced {
			spellings[analyzer.Term(spelling)] = spelling
		}
	}
	for _, w := range words {
		spellings[w.Term] = w.Spelling
	}
	return spellings
}

var errTooManyTerms = errors.New("text has too many words with synonyms; shorten it")

func (in *Input) parts(analyzer words.Analyzer) (parts, needed []*match.Node) {
	return partsOf(in.words(analyzer), in.Synonyms.in(analyzer))
}

// partsOf returns a node for each word, or for each phrase that has synonyms. It leaves out repeated words. needed lacks
// a single letter after other words, which only counts for the score.
func partsOf(words []word, table *synonymTable) (parts, needed []*match.Node) {
	var seen []string
	for len(words) > 0 {
		n, alternatives := table.longest(words)
		own := make([]*match.Node, n)
		for i := range own {
			own[i] = words[i].node()
		}
		if key := keyOf(words[:n]); !slices.Contains(seen, key) || words[n-1].incomplete {
			seen = append(seen, key)
			forms := []*match.Node{match.Join(match.And, own...)}
			for _, synonym := range alternatives {
				forms = append(forms, scaled(synonym, rarerShare)) // so that the typed word comes first
			}
			parts = append(parts, match.Join(match.Or, forms...))
		}
		if len(parts) == 1 || !words[0].isOptional() {
			needed = parts
		}
		words = words[n:]
	}
	return parts, needed
}
