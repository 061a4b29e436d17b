package match

import (
	"slices"
	"strings"

	"github.com/lanternist/lanternist/internal/jsonscan"
	"github.com/lanternist/lanternist/views/words"
)

// Marker highlights the words of a query in the documents of a view with a text section. It is safe for concurrent use.
type Marker struct {
	analyzer words.Analyzer
	fields   []words.Field
	finder   *jsonscan.Paths
	terms    []string
	inexact  []*Node
}

// NewMarker returns a marker of the fields in a scope.
func NewMarker(query *Query, scope Scope) *Marker {
	m := &Marker{analyzer: scope.Settings.Analyzer(), terms: query.Terms(), inexact: query.Inexact()}
	visible := scope.Visible()
	m.fields, m.finder = visible.Fields, jsonscan.NewPaths(visible.Paths())
	return m
}

// Mark returns the fragments of a document by field, or nil if nothing matches.
func (m *Marker) Mark(document []byte) map[string][]string {
	var found Highlights
	m.finder.Each(document, func(field int, value []byte) {
		f := m.fields[field]
		found.Add(f.Path, string(jsonscan.Text(value)), func(text string) []Span { return m.spans(text, f.Parts) })
	})
	return found
}

// spans returns the places of the matching words. byParts reports that a word matches if a part of it does.
func (m *Marker) spans(text string, byParts bool) (found []Span) {
	mark := func(word words.Word, variants []words.Word) {
		hasPart := func(leaf *Node) bool {
			return leaf.Kind == Part && strings.Contains(word.Spelling, leaf.Words[0])
		}
		if m.matches(word) || byParts && slices.ContainsFunc(m.inexact, hasPart) ||
			slices.ContainsFunc(append(variants, m.analyzer.Pieces(word.Spelling)...), m.matches) {
			found = append(found, Span{word.From, word.To})
		}
	}
	for word := range m.analyzer.Words(text) {
		mark(word, m.analyzer.Variants(text[word.From:word.To]).Words(word.Spelling))
	}
	byParts = false // joined forms have no parts
	for word := range m.analyzer.Joined(text) {
		mark(word, nil)
	}
	slices.SortStableFunc(found, func(a, b Span) int { return a.From - b.From })
	return found
}

func (m *Marker) matches(word words.Word) bool {
	wanted := func(term string) bool { return slices.Contains(m.terms, term) }
	if wanted(word.Term) || slices.ContainsFunc(words.Characters(word.Spelling), wanted) {
		return true
	}
	return slices.ContainsFunc(m.inexact, func(leaf *Node) bool {
		if leaf.Kind == Prefix {
			return strings.HasPrefix(word.Spelling, leaf.Words[0])
		}
		return leaf.Kind == Similar && Mistakes(leaf.Words[0], word.Spelling) <= leaf.Distance
	})
}
