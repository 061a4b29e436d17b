package typed

import (
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/lanternist/lanternist/views/match"
	"github.com/lanternist/lanternist/views/words"
)

// Synonyms has groups of words and phrases that mean the same. It is safe for concurrent use.
type Synonyms struct {
	groups [][]string
	tables sync.Map // of *synonymTable, by language
}

// NewSynonyms returns the synonyms of a view.
func NewSynonyms(groups [][]string) *Synonyms { return &Synonyms{groups: groups} }

// synonymTable has the synonyms as one language analyzes them.
type synonymTable struct {
	alternatives map[string][]*match.Node // by keyOf
	wordsMax     int                      // of an entry
	single       []words.Word             // the entries that are one word
}

// in returns the table of a language. s may be nil.
func (s *Synonyms) in(analyzer words.Analyzer) *synonymTable {
	if s == nil {
		return &synonymTable{}
	}
	key := analyzer.Language()
	table, known := s.tables.Load(key)
	if !known {
		table, _ = s.tables.LoadOrStore(key, newSynonymTable(s.groups, analyzer))
	}
	return table.(*synonymTable)
}

func newSynonymTable(groups [][]string, analyzer words.Analyzer) *synonymTable {
	t := &synonymTable{alternatives: map[string][]*match.Node{}}
	for _, group := range groups {
		var entries [][]string
		var texts []string
		for _, text := range group {
			texts = append(texts, analyzer.Wordings(text)...)
		}
		for _, text := range texts {
			if list := analyzer.Terms(text); len(list) > 0 {
				entries, t.wordsMax = append(entries, list), max(t.wordsMax, len(list))
			}
			if single, ok := oneWord(text, analyzer); ok {
				entries, t.single = append(entries, []string{single.Term}), append(t.single, single)
			}
		}
		for _, entry := range entries {
			t.add(entry, entries)
		}
	}
	return t
}

// oneWord returns the word of an entry, or its joined form if that covers all its words.
func oneWord(text string, analyzer words.Analyzer) (words.Word, bool) {
	split := slices.Collect(analyzer.Words(text))
	if len(split) == 0 {
		return words.Word{}, false
	}
	for joined := range analyzer.Joined(text) {
		if joined.From <= split[0].From && joined.To >= split[len(split)-1].To {
			return joined, true
		}
	}
	return split[0], len(split) == 1
}

// add enters the alternatives of an entry. They are not expanded again, so two groups with a common word stay apart.
func (t *synonymTable) add(entry []string, group [][]string) {
	key := strings.Join(entry, " ")
	for _, other := range group {
		known := func(n *match.Node) bool { return slices.Equal(n.Words, other) }
		if !slices.Equal(other, entry) && !slices.ContainsFunc(t.alternatives[key], known) {
			t.alternatives[key] = append(t.alternatives[key], match.Alternative(other...))
		}
	}
}

// longest returns the number of words in the longest entry that a list begins with, and its alternatives. Without
// such an entry, the number is 1.
func (t *synonymTable) longest(words []word) (int, []*match.Node) {
	for n := min(t.wordsMax, len(words)); n > 0; n-- {
		if alternatives := t.alternatives[keyOf(words[:n])]; alternatives != nil {
			return n, alternatives
		}
	}
	return 1, nil
}

const (
	completedLettersMin = 3
	completionsMax      = 16
	completionShare     = 0.01 // so that documents with the typed letters come first
)

// completions returns the synonyms of the entries that begin with an incomplete word.
func (t *synonymTable) completions(w words.Word) (found []*match.Node) {
	if utf8.RuneCountInString(w.Spelling) < completedLettersMin {
		return nil
	}
	for _, entry := range t.single {
		if len(found) >= completionsMax || entry.Term == w.Term || !strings.HasPrefix(entry.Spelling, w.Spelling) {
			continue
		}
		for _, other := range t.alternatives[entry.Term] {
			found = append(found, &match.Node{Kind: match.Terms, Words: other.Words, Share: completionShare})
		}
	}
	return found[:min(len(found), completionsMax)]
}

func keyOf(words []word) string {
	list := make([]string, len(words))
	for i, w := range words {
		list[i] = w.Term
	}
	return strings.Join(list, " ")
}
