package words

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
)

// Forms has the tokens of a word.
type Forms struct {
	Term    string
	Spelled string // SpellingMark and the spelling
	// Prefixes has the PrefixTokens of Spelled. It is nil for a term that borrows the spelling of another word.
	Prefixes []string

	pieces   []*Forms // see Analyzer.Pieces
	variants []*Forms // see Analyzer.Variants
	lastText int      // Reader.texts when the variants were last added
}

func formsOf(w Word) *Forms {
	spelled := SpellingMark + w.Spelling
	return &Forms{Term: w.Term, Spelled: spelled, Prefixes: PrefixTokens(spelled)}
}

// Value has the words of one value of a field. No phrase continues from one value to the next.
type Value struct {
	Field int // index of Settings.Fields
	Words []*Forms
	// Derived is set if Words has other forms of the words in the last value without it, such as their pieces.
	Derived bool

	spelledOut [][]*Forms // Words with conjunctions in place of the ampersands between them
}

// Reader finds the words of documents. It is not safe for concurrent use.
type Reader struct {
	analyzer Analyzer
	paths    *jsonscan.Paths
	known    map[string]*Forms // by the word in lower case; nil for a word without a spelling
	values   []Value
	words    []*Forms // of all values
	texts    int      // counts the texts that add has read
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

// add enters the words of a text as one value, and then the values that are derived from them.
func (r *Reader) add(field int, text string) {
	from := len(r.words)
	var characters []string
	var pairs []*Forms
	var before Word
	var afterAmpersand []int
	j := joiner{analyzer: r.analyzer, text: text, stored: true}
	for word := range r.analyzer.split(text) {
		j.add(word)
		forms := r.addWord(word.Text)
		if forms == nil {
			continue
		}
		if pair := Characters(word.Text); len(pair) > 1 {
			characters = append(characters, pair...)
		}
		if 0 < before.To && before.To < word.From && isAmpersand(text[before.To:word.From]) {
			afterAmpersand = append(afterAmpersand, len(r.words)-from-1)
		}
		now := Word{Spelling: forms.Spelled[len(SpellingMark):], From: word.From, To: word.To}
		if pair := r.analyzer.Pair(before, now); pair != "" { // it adds no spelling
			pairs = append(pairs, &Forms{Term: pair, Spelled: forms.Spelled})
		}
		before = now
	}
	own := r.words[from:]
	if len(own) > 0 {
		r.values = append(r.values, Value{Field: field, Words: own, spelledOut: r.withConjunctions(own, afterAmpersand)})
		// Once is enough, and Postgres has few positions. Without a spelling, no prefix and no typo finds the sign.
		for _, conjunction := range r.analyzer.spelledOut(text, 1) {
			r.derive(field, []*Forms{{Term: r.formsOf(conjunction.Text).Term, Spelled: own[0].Spelled}})
		}
	}
	r.texts++
	for _, forms := range own {
		r.derive(field, forms.pieces)
		if forms.lastText == r.texts { // once is enough, and Postgres has few positions
			continue
		}
		forms.lastText = r.texts
		for i := range forms.variants {
			r.derive(field, forms.variants[i:i+1])
		}
	}
	r.derive(field, pairs)
	r.deriveFrom(field, slices.Compact(characters)...)
	for _, form := range j.end() {
		r.deriveFrom(field, form.Text)
	}
}

// derive adds a derived value, unless it is empty.
func (r *Reader) derive(field int, words []*Forms) {
	if len(words) > 0 {
		r.values = append(r.values, Value{Field: field, Words: words, Derived: true})
	}
}

// deriveFrom is derive for words in lower case.
func (r *Reader) deriveFrom(field int, words ...string) {
	from := len(r.words)
	for _, word := range words {
		r.addWord(word)
	}
	r.derive(field, r.words[from:])
}

// addWord enters a word and returns its forms, or nil if it has no spelling.
func (r *Reader) addWord(word string) *Forms {
	forms := r.formsOf(word)
	if forms != nil {
		r.words = append(r.words, forms)
	}
	return forms
}

// formsOf is addWord without entering the word.
func (r *Reader) formsOf(word string) *Forms {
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
			for _, variant := range r.analyzer.Variants(word).Words(spelling) {
				forms.variants = append(forms.variants, formsOf(variant))
			}
		}
		r.known[word] = forms
	}
	return forms
}
