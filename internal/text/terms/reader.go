package terms

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/base/jsonscan"
	"github.com/lanternist/lanternist/internal/text/analysis"
)

// Forms has the tokens of a word.
type Forms struct {
	Term     string
	Spelled  string // SpellingMark and the spelling
	Weighted string // WeightMark and the spelling

	pieces []*Forms // see Analyzer.Pieces
}

func formsOf(w Word) *Forms {
	return &Forms{Term: w.Term, Spelled: SpellingMark + w.Spelling, Weighted: WeightMark + w.Spelling}
}

// Value has the words of one value of a field. No phrase continues from one value to the next.
type Value struct {
	Field int // index of Settings.Fields
	Words []*Forms
}

// Reader finds the words of documents. It is not safe for concurrent use.
type Reader struct {
	analyzer Analyzer
	paths    *jsonscan.Paths
	known    map[string]*Forms // by the word in lower case; nil for a word without a spelling
	values   []Value
	words    []*Forms // of all values
}

// knownMax is how many words a Reader remembers, because stemming takes longer than all other work.
const knownMax = 20_000

// NewReader returns a reader of the settings' fields.
func NewReader(s *Settings) *Reader {
	return &Reader{analyzer: s.Analyzer(), paths: jsonscan.NewPaths(s.Paths()), known: map[string]*Forms{}}
}

// Read returns the values of a document that have words, in the order of the fields. They are valid until the next call.
func (r *Reader) Read(document []byte) []Value {
	if cap(r.words) > knownMax { // after a huge document
		r.words, r.values = nil, nil
	}
	r.words, r.values = r.words[:0], r.values[:0]
	r.paths.Each(document, func(field int, value []byte) { r.add(field, string(jsonscan.Text(value))) })
	slices.SortStableFunc(r.values, func(a, b Value) int { return a.Field - b.Field })
	return r.values
}

// add enters the words of a text. The characters of its pairs become a second value. So do the pieces of
// each word, and each joined form.
func (r *Reader) add(field int, text string) {
	from := len(r.words)
	var characters, joined []string
	var c compound
	for word := range split(text) {
		r.addWord(word.Text)
		if pair := analysis.Characters(word.Text); len(pair) > 1 {
			characters = append(characters, pair...)
		}
		if ended, ok := c.add(text, word); ok {
			joined = append(joined, ended.Text)
		}
	}
	if ended, ok := c.end(); ok {
		joined = append(joined, ended.Text)
	}
	r.endValue(field, from)
	for _, forms := range r.words[from:] {
		if len(forms.pieces) > 0 {
			r.values = append(r.values, Value{Field: field, Words: forms.pieces})
		}
	}
	from = len(r.words)
	for _, character := range slices.Compact(characters) {
		r.addWord(character)
	}
	r.endValue(field, from)
	for _, form := range joined {
		from = len(r.words)
		r.addWord(form)
		r.endValue(field, from)
	}
}

func (r *Reader) endValue(field, from int) {
	if from < len(r.words) {
		r.values = append(r.values, Value{Field: field, Words: r.words[from:]})
	}
}

func (r *Reader) addWord(word string) {
	forms, known := r.known[word]
	if !known {
		if len(r.known) == knownMax {
			clear(r.known)
		}
		word = strings.Clone(word) // or the map would keep the whole text
		if spelling := r.analyzer.spelling(word); spelling != "" {
			forms = formsOf(Word{Spelling: spelling, Term: r.analyzer.Term(spelling)})
			for _, piece := range r.analyzer.Pieces(spelling) {
				forms.pieces = append(forms.pieces, formsOf(piece))
			}
		}
		r.known[word] = forms
	}
	if forms != nil {
		r.words = append(r.words, forms)
	}
}
