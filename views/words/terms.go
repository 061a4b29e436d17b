// Package words splits texts into words, and analyzes the documents and queries of views with a text section. Every
// engine stores what it returns, so all find and rank the same words.
//
// A word has a spelling, in lower case and without accents, and a term, which is the stem of the spelling. Both are
// stored in indexes, so a change of the rules needs a new format of these indexes.
package words

import (
	"cmp"
	"iter"
	"slices"
	"strconv"
	"strings"
)

// Settings is the part of a text section that decides what is stored. Generations store it as JSON.
type Settings struct {
	// Format is the number of the rules by which the generation stores its tokens. 0 stands for 1.
	Format int `json:"format,omitempty"`
	// Language has a stemmer. If it is "", a term equals its spelling.
	Language string `json:"language,omitempty"`
	// Fields are in descending order of their weights, so that a long text cannot use up the positions of a title.
	Fields []Field `json:"fields"`
}

// Format is the number of the rules of this package. A generation with another one is rebuilt.
const Format = 3

// Field is a searched field.
type Field struct {
	Path   string `json:"path"`
	Weight int    `json:"weight"` // how often each of its terms is counted, from 1 to WeightMax
	// Parts reports that a typed text also finds parts of its words; see parts.go.
	Parts bool `json:"parts,omitempty"`
}

// WeightMax is the highest weight of a field.
const WeightMax = 5

// Paths returns the paths of the fields, in their order.
func (s *Settings) Paths() []string {
	paths := make([]string, len(s.Fields))
	for i, f := range s.Fields {
		paths[i] = f.Path
	}
	return paths
}

// Beside terms, an index has tokens that begin with one of these marks. No term begins so.
const (
	// SpellingMark precedes each spelling of a document.
	SpellingMark = "="
	// WeightMark precedes the copies of tokens that only some fields have.
	WeightMark = "+"
)

// FieldMark precedes the terms and spellings of the field with index i, in the index for readers that must not see
// all fields.
func FieldMark(i int) string { return strconv.Itoa(i) + ":" }

// IsWeighted reports whether the field with index i weighs more than another field.
func (s *Settings) IsWeighted(i int) bool {
	return s.Fields[i].Weight > s.Fields[len(s.Fields)-1].Weight
}

// Word is a word with its place in a text.
type Word struct {
	Spelling, Term string
	From, To       int // in bytes
}

// Analyzer finds the words of texts in one language. It is safe for concurrent use.
type Analyzer struct {
	language string
	stem     func(word string) string // nil without a language

	partFields []int // the indexes of the fields with Field.Parts
}

// Analyzer returns the analyzer of the settings' language.
func (s *Settings) Analyzer() Analyzer {
	stemmer, _ := Stemmer(s.Language) // views and sinks refuse an unknown language
	a := Analyzer{language: s.Language, stem: stemmer}
	for i, f := range s.Fields {
		if f.Parts {
			a.partFields = append(a.partFields, i)
		}
	}
	return a
}

// Language returns Settings.Language.
func (a Analyzer) Language() string { return a.language }

// Words returns the words of a text, from left to right.
func (a Analyzer) Words(text string) iter.Seq[Word] {
	return func(yield func(Word) bool) {
		for word := range a.split(text) {
			if !a.visit(word, yield) {
				return
			}
		}
	}
}

// visit passes a word to yield, unless it has no spelling. It reports false if yield does.
func (a Analyzer) visit(word Segment, yield func(Word) bool) bool {
	spelling := a.spelling(word.Text)
	return spelling == "" || yield(Word{Spelling: spelling, Term: a.Term(spelling), From: word.From, To: word.To})
}

// Terms returns the terms of a text.
func (a Analyzer) Terms(text string) (list []string) {
	for word := range a.Words(text) {
		list = append(list, word.Term)
	}
	return slices.Clip(list)
}

// Term returns the term of a spelling.
func (a Analyzer) Term(spelling string) string {
	if a.stem == nil {
		return spelling
	}
	return cmp.Or(foldAll(a.stem(a.withAccents(spelling))), spelling)
}

// spelling returns the spelling of a word in lower case. It is "" if the word has only invisible characters.
func (a Analyzer) spelling(word string) string {
	if IsUnspaced(word) {
		return word
	}
	word = strings.ReplaceAll(foldAll(word), ",", ".") // only a number has a comma
	return shorten(TrimApostrophes(a.language, word))
}
